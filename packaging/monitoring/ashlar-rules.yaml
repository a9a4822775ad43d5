# Alert rules for Prometheus. Add this file to rule_files, and scrape listen.http of every node under the job name ashlar.
# After editing it, validate it with `promtool check rules FILE`.
groups:
  - name: ashlar
    rules:
      - alert: AshlarRequestsRefused
        expr: max by (job) (ashlar_refused_tables{job="ashlar"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} tables are unavailable because too many nodes are down"
          action: "Run `ashlar status` to see which nodes are down. Start them or check their network."

      - alert: AshlarReadsDegraded
        expr: max by (job) (ashlar_degraded_tables{job="ashlar"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Reads of {{ $value }} tables may be stale, and their scans and strict reads fail, because too many replicas are down"
          action: "Run `ashlar status` to see which nodes are down. Start them or check their network."

      # A table that is over its quota also fails with no_space, so that result counts only while some node rejects writes.
      - alert: AshlarRequestsFail
        expr: >-
          sum by (job) (rate(ashlar_request_failures_total{job="ashlar",result!="no_space"}[5m])
          or rate(ashlar_request_failures_total{job="ashlar",result="no_space"}[5m]) and on (job) ashlar_writable{job="ashlar"} == 0)
          / sum by (job) (rate(ashlar_requests_total{job="ashlar"}[5m])) > 0.01
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of requests are failing"
          action: >-
            Break the failures down with sum by (result) (rate(ashlar_request_failures_total[5m])). For unavailable or timed_out, run
            `ashlar status` and start the nodes that are down. For overloaded, add capacity. For no_space, io_error or corrupt,
            check the node's disk and log.

      - alert: AshlarRequestsSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, call, le) (rate(ashlar_request_duration_seconds_bucket{job="ashlar",call=~"get|put|remove|exists"}[5m])))
          > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The p99 latency of {{ $labels.call }} requests is {{ $value | humanizeDuration }}"
          action: >-
            Run `ashlar slow`, which names the disk, link, queue or stalled node that requests wait for. If all nodes
            are busy, add capacity.

      - alert: AshlarNodeDown
        expr: max by (job) (ashlar_nodes{job="ashlar",state="down"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} nodes are marked down by the other nodes"
          action: >-
            Run `ashlar status` to see which nodes are down. Start them, or check their machines and network. If a disk is lost,
            replace the node.

      - alert: AshlarNotScraped
        expr: up{job="ashlar"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          action: >-
            Check that ashlard is running and that `curl http://{{ $labels.instance }}/health` responds. A node that cannot
            listen on listen.http logs a warning at startup.

      # If all nodes are gone, service discovery removes their targets, and no other rule has any series left to fire on.
      - alert: AshlarNoTargets
        expr: absent(up{job="ashlar"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus has no targets in the job ashlar"
          action: >-
            Check that the nodes still exist, as with `kubectl get pods`. If they do, check that service discovery finds them and
            that their job is named ashlar. No other alert of Ashlar can fire until then.

      - alert: AshlarProblem
        expr: sum by (job) (ashlar_problem{job="ashlar"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "`ashlar status` reports a problem on {{ $value }} nodes"
          action: >-
            The query `ashlar_problem == 1` lists the nodes. Run `ashlar --admin HOST:PORT status` against one of them to see the
            problem and how to fix it.

      # The autoscaler also reports why it keeps a machine, which is no reason for an alert while the cluster has enough nodes.
      # The message is looked up separately, because the alert must stay active while its text changes.
      - alert: AshlarCannotGrow
        expr: >-
          max by (job, datacentre) (ashlar_autoscaler_problem_info{job="ashlar"})
          and on (job, datacentre) ashlar_capacity_advice_info{job="ashlar",state=~"short|rising|moving|blocked"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            The autoscaler cannot add the nodes that the cluster needs.
            {{ with printf "ashlar_autoscaler_problem_info{job='ashlar',datacentre=%q}" $labels.datacentre | query -}}
            It reports "{{ . | first | label "message" }}"{{ end }}
          action: >-
            Remove the obstacle that the message names, such as a lack of machines, a quota or the maximum number of nodes. The
            autoscaler tries again by itself. `ashlar status` shows the current message.

      - alert: AshlarDiskNearlyFull
        # Also fires if the disk will be full within six hours at the current rate.
        expr: >-
          ashlar_disk_fullness{job="ashlar"} >= 1
          or (predict_linear(ashlar_disk_free_bytes{job="ashlar"}[1h], 6 * 3600) < ashlar_disk_reserve_bytes{job="ashlar"}
          and ashlar_disk_free_bytes{job="ashlar"} < 0.4 * ashlar_disk_size_bytes{job="ashlar"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full, or will be within hours"
          action: "Free or add disk space, or drop a table. Removing keys does not help, because each removal writes a tombstone."

      # The node has already waited five seconds, so this alert has no waiting period of its own.
      - alert: AshlarDiskHangs
        expr: ashlar_disk_hung{job="ashlar"} == 1
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} does not complete syncs"
          action: >-
            Check the disk and `dmesg` on that machine, and keep the other nodes running. If the disk does not recover, stop the
            node and replace it.

      - alert: AshlarTableNearQuota
        expr: max by (job, table) (ashlar_table_quota_used_bytes{job="ashlar"} / ashlar_table_quota_bytes{job="ashlar"}) >= 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Table {{ $labels.table }} uses at least 90% of its quota"
          action: >-
            A table that reaches its quota rejects writes that add data. Remove keys, or raise the quota with
            `ashlar table alter {{ $labels.table }} --quota-bytes SIZE`.

      - alert: AshlarWritesRefused
        expr: ashlar_writable{job="ashlar"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is rejecting writes"
          action: >-
            Run `ashlar --admin HOST:PORT status` against this node to see why. If its disk is full, free or add space; the
            node then accepts writes again without a restart.

      - alert: AshlarDataDamaged
        expr: ashlar_storage_damaged_files{job="ashlar"} > 0 or increase(ashlar_blocks_discarded_total{job="ashlar"}[1d]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has found corrupt or unreadable blocks"
          action: >-
            Run `ashlar scrub` on this node. The data is repaired from other replicas; if there are none, restore a backup. If it
            happens again, the disk is probably failing: replace the node.

      - alert: AshlarBackupTooOld
        expr: time() - max by (job) (ashlar_last_backup_timestamp_seconds{job="ashlar"} > 0) > 2 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The last backup is {{ $value | humanizeDuration }} old"
          action: >-
            Run `ashlar backup create` manually to see whether it fails, and check the output of the scheduled backup job.

      # Each node reports an upper bound on the lag, so the minimum is the most accurate. It keeps growing if the mirror has died.
      - alert: AshlarMirrorBehind
        expr: min by (job, table) (ashlar_mirror_lag_seconds{job="ashlar"}) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The copy of table {{ $labels.table }} is more than a minute behind its source, or incomplete"
          action: >-
            Check that the mirror is running, and read its last report, as with `journalctl -u ashlar-mirror@{{ $labels.table }}`.
            If the source is lost, fail over with `ashlar table promote {{ $labels.table }}`.

      - alert: AshlarMirrorStopped
        expr: max by (job, table) (ashlar_mirror_stopped{job="ashlar"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "The mirror into table {{ $labels.table }} has stopped, because its source may have lost data"
          action: >-
            Keep this table, which may hold the last copy. Run the mirror's command to see why it has stopped, and choose what to
            rescue with ashlar reconcile.

      - alert: AshlarHintsNearlyFull
        expr: >-
          ashlar_hints_pending_bytes{job="ashlar"} > 0.8 * ashlar_hints_limit_bytes{job="ashlar"}
          or ashlar_partitions_missing_writes{job="ashlar"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is running out of space for hinted handoff"
          action: >-
            Start the nodes that are down, or replace them. Writes without a hint are repaired by anti-entropy, which takes
            longer. If it happens often, raise limits.hint_bytes.

      - alert: AshlarReplicasNotCompared
        expr: ashlar_convergence_age_seconds{job="ashlar"} > ashlar_convergence_target_seconds{job="ashlar"}
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Some partitions on {{ $labels.instance }} have not been verified in sync for {{ $value | humanizeDuration }}"
          action: >-
            Run `ashlar status`. Anti-entropy cannot compare replicas on a node that is down. If all nodes are up, they are too
            busy to keep up with repair: add capacity, or raise repair.convergence_target.

      - alert: AshlarConnectionsRefused
        expr: >-
          sum by (job, instance) (increase(ashlar_connections_refused_total{job="ashlar",port="clients"}[10m])) > 0
          or sum by (job, instance) (increase(ashlar_connections_accept_failed_total{job="ashlar"}[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is rejecting connections"
          action: >-
            Close idle client connections, or raise limits.connections. If the log warns about the open file limit, raise
            LimitNOFILE.
