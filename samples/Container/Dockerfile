# Runs a service in any language on one node at a time. README.md has the commands that build the image.
FROM docker.io/library/debian:stable-slim
COPY quorum service.sh /
# 15s fits three nodes at corosync's default timing. With Pacemaker, write "--leader-source=pacemaker" in its place.
ENTRYPOINT ["/quorum", "exec", "--restart", "--leader=billing", "--lease-duration=15s", "--stop-grace=80s", "--"]
CMD ["/service.sh"]
