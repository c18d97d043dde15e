# With the host's network and /dev/shm. Use it where pods may use the host's network. It works with both of
# corosync's transports. One pod on each corosync node shows that node's quorum to the cluster's tools:
#   kubectl get pods -l app=quorum -o wide        READY 1/1: the node was quorate at its last report
# A node that is also cut off from the API server cannot report the failure, so its pod stays ready until Kubernetes
# marks the node as unreachable.
# The probe is a readiness probe. A liveness probe would restart the pod, which cannot bring quorum back and adds load
# where the cluster is in trouble.
# hostUsers: false cannot be added: Kubernetes refuses that together with hostNetwork. A namespace with pod security
# needs pod-security.kubernetes.io/enforce: privileged, for the host's network and /dev/shm.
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
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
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
      volumes:
        - name: shm
          hostPath: {path: /dev/shm, type: Directory}
