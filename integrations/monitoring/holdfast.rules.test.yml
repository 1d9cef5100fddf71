# promtool test rules integrations/monitoring/holdfast.rules.test.yml
#
# Each case lists all alerts that fire, so it also fails on one too many.
rule_files: [holdfast.rules.yml]
evaluation_interval: 1m
tests:
  - name: a problem that two members report is one alert, and pools stay apart
    interval: 1m
    input_series:
      - {series: 'holdfast_problem{job="j",pool="p",instance="a",kind="host-lost",subject="c"}', values: 1 1 stale}
      - {series: 'holdfast_problem{job="j",pool="p",instance="b",kind="host-lost",subject="c"}', values: 1 1 stale}
      - {series: 'holdfast_problem{job="j",pool="q",instance="x",kind="host-lost",subject="c"}', values: 1 1 stale}
    promql_expr_test:
      - expr: count by (alertname, pool) (ALERTS)
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="HoldfastProblem",pool="p"}', value: 1}
          - {labels: '{alertname="HoldfastProblem",pool="q"}', value: 1}
      - {expr: ALERTS, eval_time: 3m, exp_samples: []}

  - name: each kind of problem has its alert
    interval: 1m
    input_series:
      - {series: 'holdfast_problem{kind="host-fenced",subject="a"}', values: "1"}
      - {series: 'holdfast_problem{kind="host-storage-lost",subject="b"}', values: "1"}
      - {series: 'holdfast_problem{kind="manager-silent",subject="c"}', values: "1"}
      - {series: 'holdfast_problem{kind="vm-down",subject="d"}', values: "1"}
      - {series: 'holdfast_problem{kind="vm-twice",subject="e"}', values: "1"}
      - {series: 'holdfast_problem{kind="vm-at-risk",subject="f"}', values: "1"}
      - {series: 'holdfast_problem{kind="fence-agent-lied",subject="g"}', values: "1"}
      - {series: 'holdfast_problem{kind="vm-cut-off",subject="h"}', values: "1"}
      - {series: 'holdfast_problem{kind="rule-broken",subject="i"}', values: "1"}
      - {series: 'holdfast_problem{kind="statefile-lost"}', values: "1"}
      - {series: 'holdfast_problem{kind="cannot-fail-over"}', values: "1"}
      - {series: 'holdfast_problem{kind="over-committed"}', values: "1"}
    promql_expr_test:
      - expr: count by (alertname, subject) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples:
          - {labels: '{alertname="HoldfastProblem",subject="a"}', value: 1}
          - {labels: '{alertname="HoldfastProblem",subject="b"}', value: 1}
          - {labels: '{alertname="HoldfastProblem",subject="c"}', value: 1}
          - {labels: '{alertname="HoldfastProblem",subject="d"}', value: 1}
          - {labels: '{alertname="HoldfastProblem",subject="e"}', value: 1}
          - {labels: '{alertname="HoldfastRisk",subject="f"}', value: 1}
          - {labels: '{alertname="HoldfastProblem",subject="g"}', value: 1}
          - {labels: '{alertname="HoldfastProblem",subject="h"}', value: 1}
          - {labels: '{alertname="HoldfastRisk",subject="i"}', value: 1}
          - {labels: '{alertname="HoldfastProblem"}', value: 2}
          - {labels: '{alertname="HoldfastRisk"}', value: 1}

  - name: a failure that lasts fires, and a short one or a healthy host does not
    interval: 1m
    input_series:
      - {series: 'holdfast_daemon_up{instance="bad"}', values: 0+0x20}
      - {series: 'holdfast_daemon_up{instance="good"}', values: 1x18 0 0}
      - {series: 'holdfast_manager_up{instance="bad"}', values: 0+0x20}
      - {series: 'holdfast_manager_up{instance="good"}', values: 1x18 0 0}
      - {series: 'holdfast_metrics_timestamp_seconds{instance="bad"}', values: 0+0x20}
      - {series: 'holdfast_metrics_timestamp_seconds{instance="good"}', values: 0+60x20}
      - {series: 'holdfast_fence_agent_failing{instance="bad",host="x"}', values: 1x20}
      - {series: 'holdfast_receiver_failing{instance="bad",receiver="r"}', values: 1x20}
      - {series: 'holdfast_receiver_failing{instance="good",receiver="r"}', values: 0+0x17 1x2}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HoldfastDaemonDown",instance="bad"}', value: 1}
          - {labels: '{alertname="HoldfastManagerDown",instance="bad"}', value: 1}
          - {labels: '{alertname="HoldfastMetricsStale",instance="bad"}', value: 1}
          - {labels: '{alertname="HoldfastFenceAgentFailing",instance="bad"}', value: 1}
          - {labels: '{alertname="HoldfastReceiverFailing",instance="bad"}', value: 1}

  - name: the same latencies are too much for the profile fast, and fine for a slower one
    interval: 1m
    input_series:
      - {series: 'holdfast_timing_seconds{instance="fast",time="grace"}', values: 4x30}
      - {series: 'holdfast_timing_seconds{instance="fast",time="storage-timeout"}', values: 2x30}
      - {series: 'holdfast_timing_seconds{instance="fast",time="network-timeout"}', values: 2x30}
      - {series: 'holdfast_timing_seconds{instance="slow",time="grace"}', values: 30x30}
      - {series: 'holdfast_timing_seconds{instance="slow",time="storage-timeout"}', values: 15x30}
      - {series: 'holdfast_timing_seconds{instance="slow",time="network-timeout"}', values: 15x30}
      - {series: 'holdfast_lease_lowest_seconds{instance="fast"}', values: 1x30}
      - {series: 'holdfast_lease_lowest_seconds{instance="slow"}', values: 27x30}
      - {series: 'holdfast_statefile_round_duration_seconds_bucket{instance="fast",le="1.0"}', values: 0+60x30}
      - {series: 'holdfast_statefile_round_duration_seconds_bucket{instance="fast",le="+Inf"}', values: 0+60x30}
      - {series: 'holdfast_statefile_round_duration_seconds_bucket{instance="slow",le="1.0"}', values: 0+60x30}
      - {series: 'holdfast_statefile_round_duration_seconds_bucket{instance="slow",le="+Inf"}', values: 0+60x30}
      - {series: 'holdfast_heartbeat_delay_seconds_bucket{instance="fast",network="a",le="1.0"}', values: 0+60x30}
      - {series: 'holdfast_heartbeat_delay_seconds_bucket{instance="fast",network="a",le="+Inf"}', values: 0+60x30}
      - {series: 'holdfast_heartbeat_delay_seconds_bucket{instance="fast",network="b",le="1.0"}', values: 0+60x30}
      - {series: 'holdfast_heartbeat_delay_seconds_bucket{instance="fast",network="b",le="+Inf"}', values: 0+60x30}
      - {series: 'holdfast_heartbeat_delay_seconds_bucket{instance="slow",network="a",le="1.0"}', values: 0+60x30}
      - {series: 'holdfast_heartbeat_delay_seconds_bucket{instance="slow",network="a",le="+Inf"}', values: 0+60x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="HoldfastLeaseLow",instance="fast"}', value: 1}
          - {labels: '{alertname="HoldfastStatefileSlow",instance="fast"}', value: 1}
          - {labels: '{alertname="HoldfastHeartbeatsLate",instance="fast"}', value: 2}

  - name: pools that are off, gone or have just recovered; a warning or a short fault is none of these
    interval: 1m
    input_series:
      - {series: 'holdfast_condition{pool="off",instance="a",code="pool-not-active",severity="error"}', values: 1x20}
      - {series: 'holdfast_condition{pool="off",instance="b",code="pool-not-active",severity="error"}', values: 1x20}
      - {series: 'holdfast_condition{pool="fine",instance="a",code="link-down",severity="error"}', values: _x19 1 1}
      - {series: 'holdfast_condition{pool="fine",instance="b",code="softdog",severity="warning"}', values: 1x20}
      - {series: 'holdfast_daemon_up{pool="gone",instance="a"}', values: 1x10 stale}
      - {series: 'holdfast_daemon_up{pool="fine",instance="a"}', values: 1x10 stale}
      - {series: 'holdfast_daemon_up{pool="fine",instance="b"}', values: 1x20}
      - {series: 'holdfast_vm_starts_total{pool="hit",cause="host-lost"}', values: 0+0x15 3x4}
      - {series: 'holdfast_vm_starts_total{pool="fine",cause="host-lost"}', values: 0 3x19}
    promql_expr_test:
      - expr: count by (alertname, pool) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HoldfastProtectionReduced",pool="off"}', value: 1}
          - {labels: '{alertname="HoldfastPoolUnseen",pool="gone"}', value: 1}
          - {labels: '{alertname="HoldfastVMsRestarted",pool="hit"}', value: 1}
