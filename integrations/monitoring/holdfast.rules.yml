# Prometheus' alert rules for Holdfast; see monitoring.md. Each alert has a section in the runbook of alerts.md.
#
# If one job scrapes several pools, give the targets of each pool a label `pool`.
groups:
  # Every member reports the pool's problems, so these rules merge the members. The manager has already waited
  # for each condition to last.
  - name: holdfast-pool
    rules:
      - alert: HoldfastHostLost
        expr: max by (job, pool, subject) (holdfast_problem{kind="host-lost"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} is lost"
          description: "{{ $labels.subject }} is certified dead and has not returned. Run 'holdfast why {{ $labels.subject }}'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfasthostlost
      - alert: HoldfastHostFenced
        expr: max by (job, pool, subject) (holdfast_problem{kind="host-fenced"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} has fenced itself"
          description: "'holdfast why {{ $labels.subject }}' shows its last words."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfasthostfenced
      - alert: HoldfastHostStorageLost
        expr: max by (job, pool, subject) (holdfast_problem{kind="host-storage-lost"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} has lost the statefile"
          description: "It runs on while its peers vouch for it, and it gets no VMs."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfasthoststoragelost
      - alert: HoldfastStatefileLost
        expr: max by (job, pool) (holdfast_problem{kind="statefile-lost"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "No host reaches the statefile"
          description: "No VM is restarted until it is back, and one more fault can reset all hosts."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfaststatefilelost
      - alert: HoldfastCannotFailOver
        expr: max by (job, pool) (holdfast_problem{kind="cannot-fail-over"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "This pool cannot fail over"
          description: "The VMs of a host that fails are not restarted. 'holdfast alerts status' names the cause."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastcannotfailover
      - alert: HoldfastVMDown
        expr: max by (job, pool, subject) (holdfast_problem{kind="machine-down"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} is down"
          description: "It is protected and does not run. Run 'holdfast why {{ $labels.subject }}'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastvmdown
      - alert: HoldfastVMRunsTwice
        expr: max by (job, pool, subject) (holdfast_problem{kind="machine-twice"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} runs on two hosts"
          description: "Two copies destroy its disks. Stop one at once."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastvmrunstwice
      - alert: HoldfastVMAtRisk
        expr: max by (job, pool, subject) (holdfast_problem{kind="machine-at-risk"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.subject }} would not be restarted"
          description: "No other host could start it. Run 'holdfast pool check'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastvmatrisk
      - alert: HoldfastVMCutOff
        expr: max by (job, pool, subject) (holdfast_problem{kind="machine-cut-off"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} has lost its uplink"
          description: "Its network has no cable on its host. Run 'holdfast pool check --vms'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastvmcutoff
      - alert: HoldfastRuleBroken
        expr: max by (job, pool, subject) (holdfast_problem{kind="rule-broken"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "The placement rule {{ $labels.subject }} is broken"
          description: "Run 'holdfast pool rebalance --dry-run'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastrulebroken
      - alert: HoldfastManagerSilent
        expr: max by (job, pool, subject) (holdfast_problem{kind="manager-silent"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} has a silent manager"
          description: "No VM is started or restarted there."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastmanagersilent
      - alert: HoldfastOvercommitted
        expr: max by (job, pool) (holdfast_problem{kind="over-committed"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "The pool is over-committed"
          description: "It cannot tolerate the configured host failures. Run 'holdfast pool status'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastovercommitted
      - alert: HoldfastCriticalCondition
        # The codes that are left out have rules of their own.
        expr: max by (job, pool, subject, code) (holdfast_condition{severity="critical", code!~"vm-.*|statefile-lost|cannot-fail-over|fence-agent-lied"}) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} has the critical condition {{ $labels.code }}"
          description: "A VM could stay down or run twice. Run 'holdfast status'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastcriticalcondition
      - alert: HoldfastFenceAgentLied
        expr: max by (job, pool, subject) (holdfast_problem{kind="fence-agent-lied"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "A fence agent of {{ $labels.subject }} has lied"
          description: "It said off while the host ran. Run 'holdfast fence list'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastfenceagentlied
      - alert: HoldfastVMsRestarted
        expr: max by (job, pool) (increase(holdfast_vm_starts_total{cause="host-lost"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "VMs were restarted after the loss of a host"
          description: "Run 'holdfast history'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastvmsrestarted
      - alert: HoldfastPoolNotActive
        expr: max by (job, pool) (holdfast_pool_state{state="active"}) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "High availability is off"
          description: "No VM is restarted if its host fails."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastpoolnotactive
  # These rules are about the host that reports.
  - name: holdfast-host
    rules:
      - alert: HoldfastDaemonDown
        expr: holdfast_daemon_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "holdfastd does not answer on {{ $labels.instance }}"
          description: "The host is outside the pool, or about to be reset."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastdaemondown
      - alert: HoldfastManagerDown
        expr: holdfast_manager_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "holdfast-manager does not answer on {{ $labels.instance }}"
          description: "The host starts no VM and sends no alert."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastmanagerdown
      - alert: HoldfastMetricsStale
        expr: time() - holdfast_metrics_timestamp_seconds > 180
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The metrics of {{ $labels.instance }} are old"
          description: "The other alerts about this host cannot be trusted."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastmetricsstale
      - alert: HoldfastPoolUnseen
        expr: |
          count by (job, pool) (last_over_time(holdfast_daemon_up[1h]))
          unless count by (job, pool) (holdfast_daemon_up)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No host of the pool reports metrics"
          description: "The whole pool may be down, and then it cannot send alerts itself."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastpoolunseen
      - alert: HoldfastLeaseLow
        expr: holdfast_lease_lowest_seconds < ignoring (time) (holdfast_timing_seconds{time="grace"} / 3)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} came close to fencing itself"
          description: "Its lease was down to {{ $value | humanizeDuration }}."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastleaselow
      - alert: HoldfastStatefileSlow
        expr: |
          histogram_quantile(0.99, rate(holdfast_statefile_round_duration_seconds_bucket[10m]))
          > ignoring (time) (holdfast_timing_seconds{time="storage-timeout"} / 4)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The statefile is slow on {{ $labels.instance }}"
          description: "One round in a hundred takes {{ $value | humanizeDuration }} or more."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfaststatefileslow
      - alert: HoldfastHeartbeatsLate
        expr: |
          histogram_quantile(0.99, rate(holdfast_heartbeat_delay_seconds_bucket[10m]))
          > ignoring (time, network) group_left () (holdfast_timing_seconds{time="network-timeout"} / 4)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Heartbeats reach {{ $labels.instance }} late over {{ $labels.network }}"
          description: "One in a hundred is {{ $value | humanizeDuration }} late or more."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastheartbeatslate
      - alert: HoldfastNetworkDown
        expr: holdfast_network_up == 0 or holdfast_network_hold == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A heartbeat network fails on {{ $labels.instance }}"
          description: "'holdfast status' on that host says what is wrong."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastnetworkdown
      - alert: HoldfastStatefilePathFailed
        expr: holdfast_statefile_path_failed == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A path to the statefile has failed on {{ $labels.instance }}"
          description: "The path is {{ $labels.path }}."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfaststatefilepathfailed
      - alert: HoldfastFenceAgentFailing
        expr: holdfast_fence_agent_failing == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use a fence agent of {{ $labels.host }}"
          description: "A recovery would take longer. Run 'holdfast fence list' there."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastfenceagentfailing
      - alert: HoldfastReceiverFailing
        expr: holdfast_receiver_failing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot send alerts to {{ $labels.receiver }}"
          description: "Run 'holdfast alerts status' on that host."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastreceiverfailing
