# Alerts for Prometheus. They expect a scrape job with the name juno with the nodes of one cluster, all or only your own:
#
#   scrape_configs:
#     - job_name: juno
#       static_configs: [{ targets: ["node0.example:10200", "node1.example:10200"] }]
#     - job_name: juno-gateway
#       authorization: { credentials_file: gateway-token }  # if the gateway asks for one
#       static_configs: [{ targets: ["gateway.example:10300"] }]
groups:
  - name: juno
    rules:
      - alert: JunoNodeDown
        expr: up{job="juno"} == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} does not answer"
      - alert: JunoClusterStopped
        expr: max(juno_has_quorum) == 0 or max(up{job="juno"}) == 0
        for: 30s
        labels:
          severity: page
        annotations:
          summary: "the cluster has stopped: no monitored node reaches a quorum of validators"
      - alert: JunoNoLeader
        expr: max(juno_has_leader) == 0
        for: 30s
        annotations:
          summary: "no node knows a leader: commands are not answered"
      - alert: JunoNoMoreFaults
        expr: max(juno_validators_connected - juno_quorum and juno_is_validator == 1) == 0
        for: 5m
        annotations:
          summary: "the next node that fails stops the cluster"
      - alert: JunoStalled
        expr: max(juno_mailbox_depth{mailbox="consensus waiting room"}) > 0 and max(changes(juno_commit_index[1m])) == 0
        for: 1m
        annotations:
          summary: "commands wait, and none is committed"
      - alert: JunoLiar
        expr: increase(juno_evidence[10m]) > 0
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} has proof that a validator lies: juno status names it"
      - alert: JunoLeft
        expr: juno_left == 1
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} computes another state than the others, and no longer takes part"
      - alert: JunoDisagreement
        expr: juno_disagreement_index > 0
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} and other validators compute different results or states: juno status names the index"
      - alert: JunoSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(juno_log_sync_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} needs more than half a second to write its log"
      - alert: JunoSick
        expr: max_over_time(juno_sick[1m]) == 1
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} is stuck, or one of its stores or listeners fails: /readyz?verbose says more"
      - alert: JunoNoCheckpoints
        expr: juno_checkpoint_index < scalar(max(juno_checkpoint_index)) and changes(juno_checkpoint_index[1h]) == 0
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} misses the checkpoints that others make: check its disk"
      - alert: JunoGatewayDown
        expr: up{job="juno-gateway"} == 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "the gateway {{ $labels.instance }} does not answer"
      - alert: JunoGatewayDegraded
        expr: juno_gateway_health{state="degraded"} == 1
        for: 1m
        annotations:
          summary: "the gateway {{ $labels.instance }} has a problem with its {{ $labels.part }}: /readyz?verbose says more"
      - alert: JunoGatewayErrors
        expr: sum by (instance) (rate(juno_http_requests_total{code=~"5..",route!~".*/readyz"}[5m])) / sum by (instance) (rate(juno_http_requests_total[5m])) > 0.05
        for: 5m
        annotations:
          summary: "the gateway {{ $labels.instance }} fails more than 5 % of its requests"
      - alert: JunoGatewayKeysFull
        expr: juno_gateway_keys_used_ratio > 0.9
        annotations:
          summary: "the gateway {{ $labels.instance }} will soon refuse commands: raise keyBytesMax, or lower keyHours"
      - alert: JunoGatewayGap
        expr: juno_gateway_gap_entries > 0
        for: 5m
        annotations:
          summary: "the gateway {{ $labels.instance }} lacks entries {{ $labels.first }} to {{ $labels.last }}: see juno gateway import"
      - alert: JunoElections
        expr: max(increase(juno_failed_terms_total[15m])) > 3
        annotations:
          summary: "leaders fail again and again"
      - alert: JunoBehind
        expr: juno_behind == 1 or scalar(max(juno_commit_index)) - juno_commit_index > 10000
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} does not keep up with the others"
      - alert: JunoCertificateExpires
        expr: juno_tls_expiry_timestamp_seconds - time() < 30 * 86400
        annotations:
          summary: "a TLS certificate of {{ $labels.instance }} expires within 30 days"
      - alert: JunoClockAhead
        expr: juno_clock_ahead_seconds > 0
        annotations:
          summary: "the clock of {{ $labels.instance }} is far ahead, and is not reported: correct it"
      - alert: JunoQuotaNearlyUsed
        expr: max by (client) (juno_quota_used_bytes / juno_quota_bytes) > 0.8
        annotations:
          summary: "client {{ $labels.client }} has used over 80 % of its quota: see juno quota"
