# Alerts for Prometheus. They expect a scrape job with the name juno with the nodes of one cluster, all or only your own:
#
#   scrape_configs:
#     - job_name: juno
#       static_configs: [{ targets: ["node0.example:10200", "node1.example:10200"] }]
#     - job_name: juno-gateway
#       authorization: { credentials_file: gateway-token }  # if the gateway asks for one
#       static_configs: [{ targets: ["gateway.example:10300"] }]
#
# The scrape interval may be up to a minute, which is the default. So a range has to hold two such scrapes, and `for: 75s` keeps
# a single scrape, as during an election or a restart, from firing an alert.
groups:
  - name: juno
    rules:
      - alert: JunoNodeDown
        expr: up{job="juno"} == 0
        for: 75s
        annotations:
          summary: "{{ $labels.instance }} does not answer: start it, or check its [listen] http"
      # A validator without a quorum may have the fault itself. Its word counts only if none has one, and if it reaches anyone at all.
      - alert: JunoPeerUnreachable
        expr: >-
          count by (peer) (juno_peer_connected == 0 and ignoring (peer) (juno_is_validator == 1
          and (juno_has_quorum == 1 or (juno_validators_connected > 1 and on () max(juno_has_quorum and juno_is_validator == 1) == 0))))
        for: 5m
        annotations:
          summary: "{{ $value }} of the validators cannot connect to node {{ $labels.peer }}: start it, or check firewalls, its [listen] peers and their [[peer]]; juno status names broken links"
      - alert: JunoCutOff
        expr: >-
          juno_has_quorum == 0 and juno_is_validator == 1 and juno_ready == 1
          and on () (max(juno_has_quorum and juno_is_validator == 1) == 1 or min(juno_commits_through_peer and juno_is_validator == 1) == 1)
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} has no links to a quorum, while other validators have: check its firewall in both directions, its [listen] peers and its [[peer]] addresses"
      # The second condition also finds a supervisor that stops a node again and again.
      - alert: JunoCrashLoop
        expr: >-
          max without (part, state) (max_over_time(juno_node_health{part="process",state="degraded"}[5m])) == 1
          or resets((process_uptime_seconds and juno_ready == 1)[30m:15s]) >= 4
        annotations:
          summary: "{{ $labels.instance }} restarts again and again: look for the cause in its log, and check the machine's memory"
      - alert: JunoNodeDegraded
        expr: juno_node_health{state="degraded",part!="process"} == 1
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} has a problem with its {{ $labels.part }}: juno status says what to do"
      # Monitored nodes that commit through a peer show that a validator elsewhere has a quorum.
      - alert: JunoClusterStopped
        expr: >-
          ((max(juno_has_quorum) == 0 or max(juno_has_leader and juno_is_validator == 1) == 0)
          unless min(juno_commits_through_peer and juno_is_validator == 1) == 1)
          or max(up{job="juno"}) == 0
          or count(juno_stalled_seconds > 0) > max(juno_validators - juno_quorum)
        for: 75s
        labels:
          severity: page
        annotations:
          summary: "the cluster has stopped: no monitored node has a quorum and a leader, or nothing commits; juno status says why"
      # A standby never knows a leader.
      - alert: JunoNoLeader
        expr: max(juno_has_leader and juno_is_validator == 1) == 0 unless min(juno_commits_through_peer and juno_is_validator == 1) == 1
        for: 75s
        annotations:
          summary: "no monitored node knows a leader: see juno status"
      # A replay of the log ends by itself.
      - alert: JunoNotVoting
        expr: juno_not_voting == 1 and juno_ready == 1
        for: 75s
        annotations:
          summary: "{{ $labels.instance }} runs, but casts no votes: juno status says why, and what ends it"
      # Fires if there is a peer without which no validator would have links to a quorum. Those that lack a quorum now count only if
      # most validators are monitored. A cluster of one or two validators never has one to spare.
      # A validator that casts no votes is subtracted if it has a quorum; otherwise the others' links mostly leave it out already.
      - alert: JunoNoMoreFaults
        expr: >-
          min(max by (peer) ((juno_validators_connected - juno_quorum and juno_is_validator == 1 and juno_validators > juno_quorum
          and (juno_has_quorum == 1 or juno_quorum <= scalar(count(juno_is_validator == 1))))
          - ignoring (peer) group_right juno_peer_connected))
          < scalar(sum(juno_not_voting * juno_has_quorum) or vector(0))
          and max(juno_has_leader and juno_is_validator == 1) == 1
        for: 5m
        annotations:
          summary: "the next node that fails can stop the cluster: juno status names the validators that are down or do not vote, and the broken links"
      # While others have a leader, commands at a node without one say nothing about the cluster.
      - alert: JunoStalled
        expr: >-
          max((juno_mailbox_depth{mailbox="consensus waiting room"} + ignoring (mailbox) juno_last_index - juno_commit_index)
          and juno_has_leader == scalar(max(juno_has_leader))) > 0
          and max(changes(juno_commit_index[150s])) == 0
        for: 75s
        annotations:
          summary: "commands wait, and none is committed: see juno status"
      - alert: JunoLiar
        expr: increase(juno_evidence[10m:15s]) > 0
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} has proof that a validator lies: juno status names it"
      - alert: JunoLeft
        expr: juno_left == 1
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} computes another state than the others, and no longer takes part: juno status says what to do"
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
          summary: "{{ $labels.instance }} needs more than half a second to write its log: check its disk"
      - alert: JunoSick
        expr: max_over_time(juno_sick[75s]) == 1
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} is stuck, or one of its stores or listeners fails: /readyz?verbose says more"
      - alert: JunoNoCheckpoints
        expr: juno_checkpoint_index < scalar(max(juno_checkpoint_index)) and changes(juno_checkpoint_index[1h]) == 0
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} misses the checkpoints that others make: check its disk, and that all nodes have the same checkpointEntries"
      - alert: JunoGatewayDown
        expr: up{job="juno-gateway"} == 0
        for: 75s
        labels:
          severity: page
        annotations:
          summary: "the gateway {{ $labels.instance }} does not answer: start it, or check its address"
      # A cluster without a quorum has its own alert.
      - alert: JunoGatewayCutOff
        expr: >-
          juno_gateway_health{part="validators",state="waiting"} == 1
          unless on () (max(juno_has_quorum) == 0 or max(up{job="juno"}) == 0)
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "the gateway {{ $labels.instance }} reaches too few validators, so its answers may be old: check firewalls, and the [[node]] addresses of its client"
      # For operators who monitor no node. A stopped cluster and a gateway that is cut off have their own alerts.
      - alert: JunoGatewayStalled
        expr: >-
          juno_gateway_stalled_seconds > 0
          unless on (instance) juno_gateway_health{part="validators",state="waiting"} == 1
          unless on () ALERTS{alertname="JunoClusterStopped"}
        for: 2m
        annotations:
          summary: "commands wait at the gateway {{ $labels.instance }}, and it sees no commit: run juno status at a validator"
      - alert: JunoGatewayDegraded
        expr: juno_gateway_health{state="degraded"} == 1
        for: 1m
        annotations:
          summary: "the gateway {{ $labels.instance }} has a problem with its {{ $labels.part }}: /readyz?verbose says more"
      - alert: JunoGatewayErrors
        expr: sum by (instance) (rate(juno_http_requests_total{code=~"5..",route!~".*/readyz"}[5m])) / sum by (instance) (rate(juno_http_requests_total[5m])) > 0.05
        for: 5m
        annotations:
          summary: "the gateway {{ $labels.instance }} fails more than 5 % of its requests: see its log and /readyz?verbose"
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
          summary: "leaders fail again and again: check their logs, their load and the network"
      # Nodes are scraped at different moments, between which a busy cluster commits many entries: hence the offset.
      - alert: JunoBehind
        expr: juno_behind == 1 or scalar(max(juno_commit_index offset 2m)) - juno_commit_index > 10000
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} does not keep up with the others: check its processors, disk and network"
      - alert: JunoCertificateExpires
        expr: juno_tls_expiry_timestamp_seconds - time() < 30 * 86400
        annotations:
          summary: "a TLS certificate of {{ $labels.instance }} expires within 30 days: renew it"
      - alert: JunoClockAhead
        expr: juno_clock_ahead_seconds > 0
        annotations:
          summary: "the clock of {{ $labels.instance }} is far ahead, and is not reported: correct it"
      - alert: JunoQuotaNearlyUsed
        expr: max by (client) (juno_quota_used_bytes / juno_quota_bytes) > 0.8
        annotations:
          summary: "client {{ $labels.client }} has used over 80 % of its quota: see juno quota"
