# Prometheus' alert rules for Holdfast; see monitoring.md. Each alert has a section in the runbook of alerts.md.
#
# If one job scrapes several pools, give the targets of each pool a label `pool`.
groups:
  # Every member reports the pool's problems, so these rules merge the members. The manager has already waited
  # for each problem to last.
  - name: holdfast-pool
    rules:
      - alert: HoldfastProblem
        expr: max by (job, pool, kind, subject) (holdfast_problem{kind!~"vm-at-risk|vm-unverified|rule-broken|over-committed"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.subject }}"
          description: "Run 'holdfast status'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastproblem
      - alert: HoldfastRisk
        expr: max by (job, pool, kind, subject) (holdfast_problem{kind=~"vm-at-risk|vm-unverified|rule-broken|over-committed"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.subject }}"
          description: "Run 'holdfast pool check'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastrisk
      - alert: HoldfastProtectionReduced
        expr: max by (job, pool, code, subject) (holdfast_condition{severity=~"critical|error"}) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.code }} {{ $labels.subject }}"
          description: "Run 'holdfast status'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastprotectionreduced
      - alert: HoldfastVMsRestarted
        expr: max by (job, pool) (increase(holdfast_vm_starts_total{cause="host-lost"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "VMs were restarted after the loss of a host"
          description: "Run 'holdfast history'."
          runbook_url: file:///usr/share/holdfast/alerts.md#holdfastvmsrestarted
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
