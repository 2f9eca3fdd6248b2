# The tests that alerts.sh runs. A series has one value for each minute.
rule_files: [cluster.yaml, chart.yaml]
tests:
- name: the second incident fires an alert, but only for this cluster
  interval: 1m
  input_series:
  - {series: 'kvorum_repair_incidents{namespace="shop",service="kv-metrics",pod="kv-0"}', values: 0 1x9 2x9}
  - {series: 'kvorum_repair_incidents{namespace="shop",service="other-metrics",pod="other-0"}', values: 2x20}
  promql_expr_test:
  - {expr: 'ALERTS{alertname=~"KvorumRepair.*"}', eval_time: 10m, exp_samples: []}
  - expr: sum by (alertname, pod) (ALERTS{alertname=~"KvorumRepair.*",alertstate="firing"})
    eval_time: 11m
    exp_samples: [{labels: '{alertname="KvorumRepairsRepeat",pod="kv-0"}', value: 1}]
- name: only a repair that takes five minutes fires an alert
  interval: 1m
  input_series:
  - {series: 'kvorum_unrepaired_files{namespace="shop",service="kv-metrics",pod="kv-0"}', values: 1 1 1 0 1 1 1}
  - {series: 'kvorum_unrepaired_files{namespace="shop",service="kv-metrics",pod="kv-1"}', values: 1 2 2 1 1 1 1}
  promql_expr_test:
  - expr: sum by (alertname, pod) (ALERTS{alertname=~"KvorumRepair.*",alertstate="firing"})
    eval_time: 6m
    exp_samples: [{labels: '{alertname="KvorumRepairStuck",pod="kv-1"}', value: 1}]
- name: a duty that hangs or keeps failing fires an alert, but a short outage does not
  interval: 1m
  input_series:
  - {series: 'kvorum_duty_overdue_seconds{namespace="shop",service="kv-metrics",duty="compaction"}', values: 0+60x32}
  - {series: 'kvorum_duty_failures_total{namespace="shop",service="kv-metrics",duty="lease-expiry"}', values: 0+100x32}
  - {series: 'kvorum_duty_failures_total{namespace="shop",service="kv-metrics",duty="set-aside"}', values: 0x24 60x7}
  promql_expr_test:
  - expr: sum by (duty) (ALERTS{alertname="KvorumDutyFailing",alertstate="firing"})
    eval_time: 32m
    exp_samples: [{labels: '{duty="compaction"}', value: 1}, {labels: '{duty="lease-expiry"}', value: 1}]
- name: the alert for the duties of agents ignores members
  interval: 1m
  input_series:
  - {series: 'kvorum_agent_upstream_connected{instance="agent"}', values: 0x32}
  - {series: 'kvorum_duty_overdue_seconds{instance="agent",duty="local-tokens"}', values: 0+60x32}
  - {series: 'kvorum_duty_failures_total{instance="agent",duty="control-socket"}', values: 0+12x32}
  - {series: 'kvorum_duty_overdue_seconds{instance="member",duty="compaction"}', values: 0+60x32}
  promql_expr_test:
  - expr: sum by (duty) (ALERTS{alertname="KvorumAgentDutyFailing",alertstate="firing"})
    eval_time: 32m
    exp_samples: [{labels: '{duty="local-tokens"}', value: 1}, {labels: '{duty="control-socket"}', value: 1}]
- name: a clock that is more than a second behind fires an alert
  interval: 1m
  input_series:
  - {series: 'kvorum_peer_clock_offset_seconds{namespace="shop",service="kv-metrics",pod="kv-0"}', values: 0.5x6}
  - {series: 'kvorum_peer_clock_offset_seconds{namespace="shop",service="kv-metrics",pod="kv-1"}', values: -2x6}
  promql_expr_test:
  - expr: sum by (pod) (ALERTS{alertname="KvorumClockOffset",alertstate="firing"})
    eval_time: 6m
    exp_samples: [{labels: '{pod="kv-1"}', value: 1}]
- name: a member without disk space fires an alert
  interval: 1m
  input_series:
  - {series: 'kvorum_space_exhausted{namespace="shop",service="kv-metrics",pod="kv-0"}', values: 0 0 1}
  - {series: 'kvorum_space_exhausted{namespace="shop",service="kv-metrics",pod="kv-1"}', values: 0 1 1}
  promql_expr_test:
  - expr: sum by (pod) (ALERTS{alertname="KvorumMemberOutOfSpace",alertstate="firing"})
    eval_time: 2m
    exp_samples: [{labels: '{pod="kv-1"}', value: 1}]
- name: the operator's condition fires an alert when it stays false
  interval: 1m
  input_series:
  - {series: 'kvorum_operator_cluster_condition{namespace="shop",cluster="kv",condition="DataIntact"}', values: 0x6}
  - {series: 'kvorum_operator_cluster_condition{namespace="shop",cluster="other",condition="DataIntact"}', values: 1 1 1 1 1 0 0}
  promql_expr_test:
  - expr: sum by (alertname, cluster) (ALERTS{alertname=~"KvorumCluster.*",alertstate="firing"})
    eval_time: 6m
    exp_samples: [{labels: '{alertname="KvorumClusterDataDamaged",cluster="kv"}', value: 1}]
- name: a deleted volume fires an alert at once, until its member is replaced
  interval: 1m
  input_series:
  - {series: 'kvorum_operator_cluster_condition{namespace="shop",cluster="kv",condition="VolumesIntact"}', values: 1 0 1}
  promql_expr_test:
  - expr: sum by (alertname, severity) (ALERTS{alertname=~"KvorumCluster.*",alertstate="firing"})
    eval_time: 1m
    exp_samples: [{labels: '{alertname="KvorumClusterVolumeLoss",severity="critical"}', value: 1}]
  - expr: ALERTS{alertname=~"KvorumCluster.*"}
    eval_time: 2m
    exp_samples: []
