# With the host's network, beside an application. Use it for a pod that uses the host's network anyway. While the node
# has no quorum, the probe fails and the pod loses its traffic. The application keeps running. To stop it too, make
# quorum exec its first process, as samples/Container does. The rest is as in daemonset-host-network.yaml.
# A node that is also cut off from the API server cannot report the failure, so its pod stays ready until Kubernetes
# marks the node as unreachable.
# Put this spec into the template of your Deployment: kubectl drain refuses a bare Pod. If the application has a port,
# a new pod cannot start beside the old one on the host's network, so the Deployment needs
#   strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
apiVersion: v1
kind: Pod
metadata:
  name: app-with-quorum
spec:
  nodeSelector: {corosync: "true"}
  # Longer than the application's time to stop. By default, Kubernetes kills it after 30 s, even in a drain.
  terminationGracePeriodSeconds: 90
  hostNetwork: true
  dnsPolicy: ClusterFirstWithHostNet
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
      # Readiness, never liveness: see daemonset-host-network.yaml.
      readinessProbe:
        exec: {command: [/quorum, check, --timeout, 2s]}
        periodSeconds: 5
        timeoutSeconds: 3
        failureThreshold: 1
      volumeMounts:
        - {name: shm, mountPath: /dev/shm}
  volumes:
    - name: shm
      hostPath: {path: /dev/shm, type: Directory}
