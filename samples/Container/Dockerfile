# Runs a service in any language on one node at a time. README.md has the commands that build the image.
FROM docker.io/library/debian:stable-slim
COPY quorum service.sh /
# With Pacemaker, add "--leader-source=pacemaker".
# Do not add --restart. The container must end when this node loses leadership, so that processes which "docker exec"
# has started end too. The systemd unit then starts the container again.
ENTRYPOINT ["/quorum","exec","--leader=billing","--stop-grace=80s","--lost-exit-code=75","--"]
CMD ["/service.sh"]
