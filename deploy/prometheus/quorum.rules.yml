# Alerts over the gateways' metrics. Take it where Prometheus scrapes the gateways under the job "quorum":
#   rule_files: [quorum.rules.yml]
#   scrape_configs: [{job_name: quorum, static_configs: [{targets: ["node1:9764", "node2:9764", "node3:9764"]}]}]
groups:
  - name: quorum
    rules:
      # A node that is gone has no state, and neither has another program that answers on the gateway's port. All cases
      # of a node have the same labels, so the 30 s do not start again when one follows the other. The last line is for
      # a Prometheus without the job.
      - alert: QuorumNotKnownOrLost
        expr: >-
          max without (state) (quorum_state{state="quorate"} == 0)
          or (up{job="quorum"} unless on (job, instance) quorum_state{state="quorate"})
          or absent(up{job="quorum"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ or $labels.instance "The job quorum" }} is not quorate, or does not answer'
      # Only gateways with --leader have this metric. Keep "for" longer than a takeover, which grows with the lease
      # duration. If the job has several clusters, add the label that tells them apart to "by".
      - alert: QuorumNobodyLeads
        expr: max by (job, election) (quorum_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No gateway reports that its node leads {{ $labels.election }}"
      # Only an elected leader has these metrics. The second one counts for a gateway that lacks the first. Keep "for"
      # longer than the reboot of a node, so that a rolling restart raises no alert.
      - alert: QuorumLeaderHasNoStandby
        expr: max by (job, election) (quorum_leader_standbys_elsewhere or quorum_leader_standbys) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "No other node would take over from the leader of {{ $labels.election }}"
      # Omit this rule for an election whose program runs only now and then, such as a cron job.
      - alert: QuorumNoProgramLeads
        expr: max by (job, election) (quorum_leader_program) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Pacemaker has chosen a node for {{ $labels.election }}, but no program leads there"
      # The gateway keeps running without an address, a state file or the command of --on-change.
      - alert: QuorumGatewayOutputFailed
        expr: quorum_output_failed == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.output }} of the gateway at {{ $labels.instance }} does not work. Its /status says why"
      # If your targets have a label "cluster", Prometheus calls the gateway's label exported_cluster. If two clusters
      # of a job have the same name, give their targets different values of "cluster".
      - alert: QuorumSettingsDiffer
        expr: >-
          max by (job, cluster, exported_cluster) (quorum_settings_hash)
          != min by (job, cluster, exported_cluster) (quorum_settings_hash)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The nodes of {{ or $labels.exported_cluster $labels.cluster }} run with different settings"
          description: >-
            Their timeouts, node lists, votes or tie breakers differ, so both sides of a partition can have a lease.
            quorum_settings_hash shows which nodes differ. Compare their corosync.conf. A corrected tie breaker also
            needs a restart of corosync.
