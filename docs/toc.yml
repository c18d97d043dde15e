- name: The client
  items:
  - name: Overview
    href: ../README.md
  - name: Install
    href: install.md
  - name: The connection
    href: connection.md
  - name: Members, votes, keys and links
    href: services.md
  - name: Groups
    href: groups.md
  - name: Errors
    href: errors.md
  - name: Compatibility
    href: compatibility.md
  - name: Benchmarks
    href: benchmarks.md
  - name: The codec
    href: ../src/Quorum.Managed.Protocol/README.md
  - name: The transport
    href: ../src/Quorum.Managed.Ipc/README.md
  - name: Security
    href: ../SECURITY.md
- name: Work that needs quorum or a leader
  items:
  - name: A .NET service
    href: getting-started.md
  - name: The monitor
    href: monitor.md
  - name: One leader
    href: leader.md
  - name: Guarantees
    href: guarantees.md
  - name: Stopping work
    href: stopping-work.md
  - name: Fencing tokens
    href: fencing-tokens.md
  - name: Two nodes
    href: two-nodes.md
  - name: ASP.NET Core and health checks
    href: aspnetcore.md
  - name: Testing
    href: testing.md
  - name: Recipes
    href: recipes.md
  - name: Troubleshooting
    href: troubleshooting.md
  - name: Settings, logs and metrics
    href: settings.md
  - name: Times and pauses
    href: timing.md
  - name: Analyzer warnings
    href: analyzers.md
  - name: Glossary
    href: glossary.md
- name: The programs and the cluster
  items:
  - name: The quorum command
    href: command.md
  - name: JSON of the quorum command
    href: command-json.md
  - name: quorum exec
    href: exec.md
  - name: systemd
    href: systemd.md
  - name: Containers and virtual machines
    href: containers.md
  - name: With Pacemaker
    href: pacemaker.md
  - name: Take a node down
    href: maintenance.md
  - name: Add, remove or replace a node
    href: node-list.md
  - name: quorum-gateway
    href: gateway.md
  - name: Prometheus and Grafana
    href: prometheus.md
  - name: keepalived and the state file
    href: keepalived.md
  - name: libquorum.so.5
    href: from-libquorum.md
  - name: Files to deploy
    href: ../deploy/README.md
- name: For contributors
  items:
  - name: Contributing
    href: ../CONTRIBUTING.md
  - name: Design
    href: design.md
  - name: How the lease works
    href: lease.md
  - name: The tests
    href: ../tests/README.md
