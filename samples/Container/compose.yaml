# Runs a container with Docker. It runs on every node, so its image must use the library or quorum exec.
# Start it only through billing.service, and add no "restart:". Docker itself would not stop it before corosync.
services:
  billing:
    image: localhost/billing
    container_name: billing
    # As process 1, a program would ignore each signal for which it has no handler yet.
    init: true
    environment:
      # How long a .NET host waits for its work in a planned stop. quorum exec has --stop-grace for that.
      DOTNET_SHUTDOWNTIMEOUTSECONDS: 80
    # Longer than both. By default, Docker kills the container after 10 s.
    stop_grace_period: 85s
    network_mode: host
    volumes:
      - /dev/shm:/dev/shm
