# Alert rules for Menagerie. They expect the scrape job "zookeeper": see docs/guides/monitoring.md.
groups:
  - name: menagerie
    rules:
      - alert: MenagerieServerDown
        expr: up{job="zookeeper"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Start the server. If it has ended by itself, the last line of its log says why.

      # A pod without an address is not a target, so it has no `up` at all.
      - alert: MenagerieNoServers
        expr: absent(up{job="zookeeper"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus finds no server of {{ $labels.job }}"
          description: Check that the servers or their pods exist, and that Prometheus discovers them.

      - alert: MenagerieNoQuorum
        expr: menagerie_writable == 0 unless on (job, instance) menagerie_safety_state
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no quorum and accepts no writes"
          description: Check that a majority of the servers runs, and that they can reach each other.

      - alert: MenagerieHalted
        expr: menagerie_safety_state{state="halted"} == 1
        labels: { severity: critical }
        annotations:
          summary: "Server {{ $labels.server }} has halted {{ $labels.instance }} to protect data"
          description: "{{ $labels.next_step }}"

      - alert: MenagerieServerStaysOut
        expr: menagerie_safety_state{state="staying-out"} == 1
        labels: { severity: critical }
        annotations:
          summary: "Server {{ $labels.server }} ({{ $labels.instance }}) stays out of the ensemble: {{ $labels.reason }}"
          description: "{{ $labels.next_step }}"

      - alert: MenagerieDoubtfulTxns
        expr: set_aside_doubtful > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has set aside txns that may have been acknowledged"
          description: >-
            Read the txns with menagerie log --set-aside. Repeat the writes that matter, or return to that history with
            menagerie recover. Then run menagerie recover --acknowledge. See docs/guides/recovery.md.

      - alert: MenagerieFollowerMissing
        expr: synced_followers < quorum_size - 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The leader {{ $labels.instance }} has only {{ $value }} followers"
          description: The ensemble now survives one failure less. Bring the missing server back.

      - alert: MenagerieFrequentElections
        expr: increase(election_time_count[15m]) >= 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} took part in 3 or more elections in 15 minutes"
          description: The dashboard and the log give the reason for each. Look for pauses and network faults.

      - alert: MenagerieDigestMismatch
        expr: digest_mismatches_count > 0
        labels: { severity: critical }
        annotations:
          summary: "The data of {{ $labels.instance }} differs from what its transactions should have made"
          description: Stop this server and copy its data directory. Then see docs/guides/troubleshooting.md. An Apache follower or observer is healthy if writes do not raise the count.

      - alert: MenagerieDiskNearlyFull
        expr: menagerie_disk_free_bytes < clamp_max(menagerie_disk_size_bytes / 5, 10 * 2 ^ 30)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B free in {{ $labels.directory }}"
          description: The server exits when this disk is full. Purge old snapshots and logs, or add space.

      - alert: MenagerieSlowDisk
        expr: >-
          increase((menagerie_fsync_seconds_count
          - ignoring (le) menagerie_fsync_seconds_bucket{le="0.5"})[5m:]) > 0
        labels: { severity: warning }
        annotations:
          summary: "An fsync on {{ $labels.instance }} took more than half a second"
          description: Every write waits for this disk. Give dataLogDir a disk that nothing else uses.

      - alert: MenageriePaused
        expr: >-
          increase((menagerie_event_loop_lag_seconds_count
          - ignoring (le) menagerie_event_loop_lag_seconds_bucket{le="0.5"})[5m:]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} did not run for more than half a second"
          description: Look for swapping, a CPU limit of its container, or a paused virtual machine.

      - alert: MenagerieRequestsPilingUp
        expr: outstanding_requests > 500
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} requests are waiting on {{ $labels.instance }}"
          description: Check the disks. If they are fast, use the cons command to find the busiest client.

      - alert: MenagerieFewFileDescriptors
        expr: open_file_descriptor_count / max_file_descriptor_count > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 80 % of its file descriptors"
          description: Raise the limit (LimitNOFILE in systemd), or find the client that leaks connections.

      - alert: MenagerieConnectionsRejected
        expr: increase(connection_rejected[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} rejects connections"
          description: The log names the client. Fix the client, or raise maxClientCnxns.

      - alert: MenagerieSessionsExpiring
        expr: increase(stale_sessions_expired[10m]) >= 10
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} expired 10 or more sessions in 10 minutes"
          description: These clients lost their locks. Look for pauses of the clients and network faults.

      - alert: MenagerieQuotaAlmostUsed
        expr: >-
          quota_count_usage_per_namespace / quota_count_limit_per_namespace > 0.9
          or quota_bytes_usage_per_namespace / quota_bytes_limit_per_namespace > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "/{{ $labels.key }} uses more than 90 % of its quota"
          description: Delete znodes that are no longer needed, or raise the quota with setquota.

      - alert: MenagerieTreeMemoryLow
        expr: tree_memory_bytes / (tree_memory_limit_bytes > 0) > 0.8
        labels: { severity: warning }
        annotations:
          summary: "The tree on {{ $labels.instance }} takes more than 80 % of its memory limit"
          description: At the limit, writes that grow the tree fail. Delete znodes, or give all members more memory.

      - alert: MenagerieTreeFull
        expr: increase(tree_memory_rejected_writes[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} rejects writes because the tree has reached its memory limit"
          description: New data is rejected with APIERROR. Delete znodes, or give all members more memory.

      - alert: MenagerieBackupFailing
        expr: backup_failures > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The scheduled backups of {{ $labels.instance }} fail"
          description: The server's log gives the reason. It tries again every five minutes.

      # 3600 is backup.interval in seconds. Only the leader takes backups, and a restart resets the time to 0.
      - alert: MenagerieBackupOverdue
        expr: time() - max by (job) (backup_last_success_time) > 3 * 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "No server of {{ $labels.job }} has stored a backup for three intervals"
          description: Check that the ensemble has a leader, and read that server's log.

      - alert: MenagerieSequenceCounterNearEnd
        expr: menagerie_high_sequence_counter > 2000000000
        labels: { severity: warning }
        annotations:
          summary: "A sequence counter on {{ $labels.instance }} is close to its end, 2147483647"
          description: Locks and queues below that znode fail at the end. Find it with menagerie doctor, and recreate it.
