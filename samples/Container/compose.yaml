# Runs a container with Docker. The container runs on every node, so its image must use Quorum.Managed or quorum exec to
# decide which node works.
# Start it only through billing.service, and add no "restart:". Docker itself would not stop it before corosync.
services:
  billing:
    image: localhost/billing
    container_name: billing
    # As process 1, a program would ignore each signal for which it has no handler yet.
    init: true
    environment:
      # How long a .NET host waits for its work in a planned stop. quorum exec has --stop-grace for that.
      # A host without .NET's defaults, such as new HostBuilder(), ignores this variable: set its ShutdownTimeout.
      DOTNET_SHUTDOWNTIMEOUTSECONDS: 80
    # How long Docker waits in a planned stop before it kills the container. It must be longer than --stop-grace, and
    # than the time above plus 5 s for each background service. The default is 10 s.
    stop_grace_period: 90s
    # Without KILL, quorum exec cannot stop a program that has changed its user. Keep it even with "cap_drop: [ALL]",
    # and add your own capabilities to this list.
    cap_add: [KILL]
    # SELinux would block the container's access to corosync. With label=disable, SELinux does not confine the
    # container. Add your own options to this list.
    security_opt: [label=disable]
    network_mode: host
    volumes:
      # Never add :z or :Z. They relabel the host's /dev/shm, which breaks other services of the node.
      - /dev/shm:/dev/shm
      # Never put a volume on a disk that only one node may mount, such as ext4 or XFS on a SAN or on DRBD. Data would
      # be lost, even with an automount or if Pacemaker moves the disk, because this container runs on every node.
      # For such a disk, do not use these files: see "A disk that only one node may mount" in the manual's pacemaker.md.
      # If a volume is on any other mount, such as NFS, edit the line "ExecStartPre=ls" in billing.service.
