"""Builds the samples' images with the real engines. The nodes reach no registry, so they make the base images too."""
import os
import shutil

import builds
import manual
from cluster import BUILT, REPOSITORY, Cluster

PAGE = "docs/containers.md"
DEBIAN = "docker.io/library/debian:stable-slim"

# Copies some of the node's programs and libraries, with the libraries that they need.
BASE = """
    install -d -m 1777 /root/base/tmp; mkdir -p /root/base/{etc,root}; cp /etc/passwd /root/base/etc
    files=$(ls /bin/{sh,bash,sleep,flock,setpriv} /lib/*/lib{stdc++.so.6,ssl.so.3,dl.so.2,pthread.so.0,rt.so.1})
    cp --parents -L $({ echo "$files"; ldd $files | grep -o '/[^ :]*'; } | sort -u) /root/base
    """

# The SDK's public feed is a folder with the other packages that the sample needs.
DOTNET_BASES = r"""
    cd /root/base; ln -s /usr/share/dotnet/dotnet bin
    base() { docker import -c 'ENV APP_UID=1654 DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 PATH=/bin' - "$1"; }
    tar -c . -C / usr/share/dotnet/{dotnet,host,shared/Microsoft.NETCore.App} |
        base mcr.microsoft.com/dotnet/runtime:11.0
    mkdir -p root/.nuget/NuGet
    echo '<configuration><packageSources><add key="nuget.org" value="/public" /></packageSources></configuration>' \
        >root/.nuget/NuGet/NuGet.Config
    tar -c . -C /shared public -C / usr/share/dotnet | base mcr.microsoft.com/dotnet/sdk:11.0
    """


def start_engine(node, engine):
    # The nodes may not change the machine's firewall, and may have no controller for the number of processes.
    node.run("mkdir -p /etc/docker")
    node.write("/etc/docker/daemon.json", '{"iptables": false, "bridge": "none", "ip-forward": false}')
    node.write("/etc/containers/containers.conf", "[containers]\npids_limit = 0\n")
    if engine == "docker":
        node.run("systemctl enable --now containerd docker.socket docker")
    node.run(f"{BASE}\ntar -C /root/base -c . | {engine} import - {DEBIAN}")


def make_dotnet_images():
    """Saves localhost/billing three times: with the sample's program, and with a slow one for each kind of leader."""
    sample = builds.copy_leader_sample()
    slow = (REPOSITORY / "tests/rigs/nodes/SlowLeader.cs").read_text()
    sources = {"sample": (sample / "Program.cs").read_text(), "elected": slow, "pacemaker": builds.with_pacemaker(slow)}
    assert manual.block(PAGE, "COPY nuget.config") == (sample / "Dockerfile").read_text()
    cluster = Cluster(f"test-{os.getpid()}-images")
    try:
        [node] = cluster.boot(1, packages=())
        project = shutil.copytree(sample, cluster.shared / "project")
        # The Dockerfile also needs the ReadyToRun compiler.
        builds.run("dotnet", "restore", project, "--use-current-runtime", "-p:PublishReadyToRun=true",
                   "--packages", builds.PACKAGES, "-nodeReuse:false", timeout=None)
        (cluster.shared / "public").mkdir()
        for package in builds.PACKAGES.glob("*/*/*.nupkg"):
            if not package.name.startswith("quorum."):
                shutil.copy(package, cluster.shared / "public")
        start_engine(node, "docker")
        node.run(DOTNET_BASES)
        for name, source in sources.items():
            (project / "Program.cs").write_text(source)
            # Docker has no bridge here.
            node.run(f"cd /shared/project; {manual.span(PAGE, 'docker build')} --network=none")
            node.run(f"docker save -o /shared/{name}.tar localhost/billing")
            shutil.move(cluster.shared / f"{name}.tar", BUILT)
    finally:
        cluster.machines("down")
