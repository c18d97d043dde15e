# For "promtool test rules". A series has one value a minute, and "7x20" is 7 for 20 minutes.
rule_files: [../../../deploy/prometheus/quorum.rules.yml]
tests:
  - interval: 1m
    input_series:
      # One node was forgotten. A further change on the other node does not start the 15 minutes again.
      - {series: 'quorum_settings_hash{cluster="forgotten", instance="1"}', values: 4294967295x20}
      - {series: 'quorum_settings_hash{cluster="forgotten", instance="2"}', values: 7x9 4294967294x10}
      - {series: 'quorum_settings_hash{cluster="equal", instance="3"}', values: 1x20}
      - {series: 'quorum_settings_hash{cluster="equal", instance="4"}', values: 1x20}
      # One node is off during a change, and another gets the change ten minutes late.
      - {series: 'quorum_settings_hash{cluster="planned", instance="5"}', values: 2 stale}
      - {series: 'quorum_settings_hash{cluster="planned", instance="6"}', values: 2x9 3x10}
      - {series: 'quorum_settings_hash{cluster="planned", instance="7"}', values: 3x20}
      # The targets of two clusters share a label "cluster", and another job has a cluster of the same name.
      - {series: 'quorum_settings_hash{cluster="site", exported_cluster="a", instance="8"}', values: 4x20}
      - {series: 'quorum_settings_hash{cluster="site", exported_cluster="b", instance="9"}', values: 5x20}
      - {series: 'quorum_settings_hash{job="other", cluster="equal", instance="10"}', values: 6x20}
    promql_expr_test:
      - expr: &firing count by (cluster, severity) (ALERTS{alertname="QuorumSettingsDiffer", alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples: [{labels: '{cluster="forgotten", severity="warning"}', value: 1}]
