# These pods have a network of their own, and mount the directory of corosync's socket files. Use this file where pods
# may not use the host's network. sidecar-socket-directory.yaml says what the node needs for that, and
# daemonset-host-network.yaml explains the rest.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: quorum
  labels: {app: quorum}
spec:
  selector:
    matchLabels: {app: quorum}
  # A node without quorum is not ready, and must not hold up an update of the others.
  updateStrategy:
    rollingUpdate: {maxUnavailable: 100%}
  template:
    metadata:
      labels: {app: quorum}
    spec:
      # The nodes that run corosync: kubectl label node NAME corosync=true
      nodeSelector: {corosync: "true"}
      # Tolerate every taint, because corosync often runs on the nodes of the control plane, which are tainted.
      tolerations: [{operator: Exists}]
      containers:
        - name: quorum
          # Your registry's name of the image that deploy/Containerfile makes.
          image: localhost/quorum:latest
          imagePullPolicy: IfNotPresent
          args: [watch, --json, --wait]
          securityContext:
            # Root without capabilities. For another user add runAsUser: 1000 and runAsGroup: 1000 here, and
            # allow it on the node: docs/install.md.
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
            # SELinux would block access to corosync, but does not confine spc_t. Not tried with SELinux.
            seLinuxOptions: {type: spc_t}
          env:
            - {name: QUORUM_ENDPOINT, value: "unix:/run/corosync-sockets/quorum"}
          readinessProbe:
            exec: {command: [/quorum, check, --timeout, 2s]}
            periodSeconds: 5
            timeoutSeconds: 3
            # One failed check is enough, because a loss of quorum must show at once.
            failureThreshold: 1
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 64Mi}
          volumeMounts:
            - {name: shm, mountPath: /dev/shm}
            - {name: sockets, mountPath: /run/corosync-sockets, readOnly: true}
      volumes:
        - name: shm
          hostPath: {path: /dev/shm, type: Directory}
        - name: sockets
          # This is the folder of the sockets on Debian. On other systems, write /run.
          hostPath: {path: /tmp, type: Directory}
