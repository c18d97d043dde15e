# For "promtool test rules". A series has one value a minute, and "7x20" is 7 for 20 minutes.
rule_files: [../../../deploy/prometheus/quorum.rules.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'quorum_leader_standbys{election="alone", instance="1"}', values: 0x25}
      - {series: 'quorum_leader_standbys{election="alone", instance="2"}', values: 0x25}
      # The only standby runs on the leader's own node.
      - {series: 'quorum_leader_standbys{election="beside", instance="1"}', values: 1x25}
      - {series: 'quorum_leader_standbys_elsewhere{election="beside", instance="1"}', values: 0x25}
      - {series: 'quorum_leader_standbys{election="healthy", instance="1"}', values: 2x25}
      - {series: 'quorum_leader_standbys_elsewhere{election="healthy", instance="1"}', values: 1x25}
      # Two candidates are rebooted in turn, for ten minutes each.
      - {series: 'quorum_leader_standbys{election="rolling", instance="3"}', values: 0x10 1 0x10 1x3}
      - {series: 'quorum_leader_standbys_elsewhere{election="rolling", instance="3"}', values: 0x10 1 0x10 1x3}
      - {series: 'quorum_leader_program{election="idle", instance="1"}', values: 0x25}
      - {series: 'quorum_leader_program{election="restarted", instance="1"}', values: 1x9 0 0 1x13}
    promql_expr_test:
      - expr: &firing count by (alertname, election) (ALERTS{election!="", alertstate="firing"})
        eval_time: 11m
        exp_samples: [&idle {labels: '{alertname="QuorumNoProgramLeads", election="idle"}', value: 1}]
      - expr: *firing
        eval_time: 22m
        exp_samples:
          - *idle
          - {labels: '{alertname="QuorumLeaderHasNoStandby", election="alone"}', value: 1}
          - {labels: '{alertname="QuorumLeaderHasNoStandby", election="beside"}', value: 1}
