# A sidecar that reaches corosync through the directory of its socket files. Use this file for a pod that
# must not share the host's network. It needs /etc/libqb/force-filesystem-sockets on the node and corosync's default
# transport, qb_ipc_type: shm. Debian's corosync puts the sockets into /tmp and hides its /tmp from the host: the node
# also needs PrivateTmp=no for corosync.service (docs/containers.md).
# The directory is mounted, not the files: corosync makes new socket files at each start.
# Put this spec into the template of your Deployment: kubectl drain refuses a bare Pod.
apiVersion: v1
kind: Pod
metadata:
  name: app-with-quorum
spec:
  nodeSelector: {corosync: "true"}
  # Longer than the application's time to stop. By default, Kubernetes kills it after 30 s, even in a drain.
  terminationGracePeriodSeconds: 90
  containers:
    - name: app
      image: localhost/app:latest
      imagePullPolicy: IfNotPresent
      env:
        # How long a .NET host waits for its work in a planned stop. quorum exec has --stop-grace for that.
        - {name: DOTNET_SHUTDOWNTIMEOUTSECONDS, value: "80"}
    - name: quorum
      image: localhost/quorum:latest
      imagePullPolicy: IfNotPresent
      args: [watch, --json, --wait]
      securityContext:
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
        # SELinux would block access to corosync, but does not confine spc_t. Not tried with SELinux.
        seLinuxOptions: {type: spc_t}
      env:
        - {name: QUORUM_ENDPOINT, value: "unix:/run/corosync-sockets/quorum"}
      # Readiness, never liveness: see daemonset-host-network.yaml.
      readinessProbe:
        exec: {command: [/quorum, check, --timeout, 2s]}
        periodSeconds: 5
        timeoutSeconds: 3
        failureThreshold: 1
      volumeMounts:
        - {name: shm, mountPath: /dev/shm}
        - {name: sockets, mountPath: /run/corosync-sockets, readOnly: true}
  volumes:
    - name: shm
      hostPath: {path: /dev/shm, type: Directory}
    - name: sockets
      # This is the folder of the sockets on Debian. On other systems, write /run.
      hostPath: {path: /tmp, type: Directory}
