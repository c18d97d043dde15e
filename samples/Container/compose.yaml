# Runs a container with Docker. It runs on every node, so its image must use the library or quorum exec.
# Start it only through billing.service, and add no "restart:". Docker itself would not stop it before corosync.
services:
  billing:
    # Without it, quorum exec cannot stop a program that has changed its user. It outranks "cap_drop: [ALL]".
    cap_add: [KILL]
    # SELinux would keep the container from corosync. With this line, SELinux does not confine the container.
    security_opt: [label=disable]
# Compose 2.26 and later merge the file's two parts. So your own cap_add or security_opt below adds to the lists above.
---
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
    # Longer than both. By default, Docker kills the container after 10 s.
    stop_grace_period: 85s
    network_mode: host
    volumes:
      # Never add :z or :Z. They relabel the host's /dev/shm, which breaks other services of the node.
      - /dev/shm:/dev/shm
