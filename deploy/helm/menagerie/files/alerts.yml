# Alert rules for Menagerie, generated from its health conditions. See docs/guides/monitoring.md.
# They expect the scrape job "zookeeper". In MenagerieBackupOverdue, 3600 is backup.interval in seconds.
groups:
  - name: menagerie
    rules:
      - alert: MenagerieHalted
        expr: menagerie_safety_state{state="halted"} == 1
        labels:
          severity: critical
        annotations:
          condition: ensemble-halted
          summary: Server {{ $labels.server }} has halted {{ $labels.instance }} to protect data
          description: A voter holds committed txns that the others lack, so no member serves. Delete no files. Compare the members with menagerie recover, and keep the lineage that loses least. To serve meanwhile without the missing txns, stop the server that causes the halt. See docs/guides/recovery.md.
      - alert: MenagerieWaitsForVoter
        expr: menagerie_safety_state{state="waiting"} == 1
        labels:
          severity: critical
        annotations:
          condition: ensemble-waits
          summary: "{{ $labels.instance }} waits for server {{ $labels.server }} to protect data"
          description: The absent voter may have the only copy of acknowledged writes, so no member serves. Delete no files. Start the absent server with its data, or with an empty directory if that data is lost for good. If it runs already, follow the advice in its log. If it cannot run at all, use menagerie recover with --keep and --without. See docs/guides/recovery.md.
      - alert: MenagerieServerStaysOut
        expr: menagerie_safety_state{state="staying-out"} == 1
        labels:
          severity: critical
        annotations:
          condition: server-stays-out
          summary: "Server {{ $labels.server }} ({{ $labels.instance }}) refuses to join the ensemble: {{ $labels.reason }}"
          description: Its data does not belong to the ensemble's lineage. It neither votes nor serves, and keeps its files. Delete no files. Check dataDir, dataLogDir, myid and the server lines of all members, because the serving ones may be the wrong ones. If all are right, compare the members with menagerie recover. See docs/guides/recovery.md.
      - alert: MenagerieDoubtfulTxns
        expr: set_aside_doubtful > 0
        labels:
          severity: critical
        annotations:
          condition: doubtful-txns
          summary: "{{ $labels.instance }}: A member has set aside txns that may have been acknowledged, and no operator has acknowledged that."
          description: The ensemble serves without these txns, and clients may have been told that they succeeded. Read the txns with menagerie log --set-aside. Repeat the writes that matter, or return to that lineage with menagerie recover. Then run menagerie recover --acknowledge. See docs/guides/recovery.md.
      - alert: MenagerieNoQuorum
        expr: menagerie_writable == 0 unless on (job, instance) menagerie_safety_state
        for: 30s
        labels:
          severity: critical
        annotations:
          condition: no-quorum
          summary: "{{ $labels.instance }} has no quorum and accepts no writes"
          description: No client of these servers can write or open a session. Start more of the other servers; more than half of the servers that may vote must reach each other, and their logs show why they cannot. Check their quorum and election ports. If a majority is lost permanently, run menagerie recover.
      - alert: MenagerieServerDown
        expr: up{job="zookeeper"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          condition: server-unreachable
          summary: "{{ $labels.instance }}: A server does not answer as ZooKeeper does."
          description: "It is down or hangs, or the address is not its client port. If it is down, the last line of its log says why: remove the cause, and start it. Otherwise check the address and the network."
      - alert: MenagerieNoServers
        expr: absent(up{job="zookeeper"})
        for: 2m
        labels:
          severity: critical
        annotations:
          condition: server-unreachable
          summary: Prometheus finds no server of {{ $labels.job }}
          description: "It is down or hangs, or the address is not its client port. If it is down, the last line of its log says why: remove the cause, and start it. Otherwise check the address and the network."
      - alert: MenagerieSeveralLeaders
        expr: count by (job) (menagerie_info{role="leader"}) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          condition: several-leaders
          summary: "{{ $labels.job }} has {{ $value }} leaders"
          description: If this lasts longer than syncLimit, they are separate ensembles with separate data. Compare their server lines. Stop the clients and save both trees before you merge the servers with menagerie recover.
      - alert: MenagerieStandaloneAmongMembers
        expr: menagerie_info{role="standalone"} and on (job) count by (job) (znode_count) > 1
        for: 5m
        labels:
          severity: critical
        annotations:
          condition: standalone-among-members
          summary: "{{ $labels.instance }}: One of several servers is standalone."
          description: It replicates nothing. Clients with this list of servers see different trees. If it is meant to be alone, examine it alone. If the others are an ensemble with the right data, back this server up, stop it, give it the ensemble's server lines, and empty it by menagerie recover with --discard.
      - alert: MenagerieVoterUnverified
        expr: unverified_voter == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          condition: voter-unverified
          summary: The missing voter {{ $labels.key }} of {{ $labels.job }} may have writes that the others lack, so keep its disk
          description: The ensemble has elected a leader without that voter, and needed a member that had lost data to do so. Do not empty, replace or remove that voter. Start it with its data, so that it compares its history with the ensemble's. If it cannot start, copy its data directory first. See docs/guides/recovery.md.
      - alert: MenagerieFollowerMissing
        expr: synced_followers < quorum_size - 1
        for: 5m
        labels:
          severity: warning
        annotations:
          condition: voters-missing
          summary: The leader {{ $labels.instance }} has only {{ $value }} followers
          description: The ensemble survives fewer failures than planned, and perhaps none. Bring the missing voters back before you restart any other.
      - alert: MenagerieFollowerWithoutVote
        expr: synced_non_voting_followers > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: follower-without-vote
          summary: "{{ $labels.instance }}: The leader has a follower that is not in the membership."
          description: That server calls itself a follower, but adds nothing to the fault tolerance. Add it with reconfig, or stop it if it was removed.
      - alert: MenagerieServerIdRepeated
        expr: count by (job, server_id) (menagerie_info{role=~"leader|follower|observer"}) > 1
        for: 10m
        labels:
          severity: critical
        annotations:
          condition: server-id-repeated
          summary: Several servers of {{ $labels.job }} have the id {{ $labels.server_id }}
          description: A machine was cloned with its myid, or both addresses lead to the same server. Name each server once. Stop a clone, and give it an id of its own.
      - alert: MenagerieMembershipsDiffer
        expr: count by (job, key) (count by (job, key, value) (menagerie_shared_setting{group="membership"})) > 1
        for: 30m
        labels:
          severity: critical
        annotations:
          condition: memberships-differ
          summary: The servers of {{ $labels.job }} differ in {{ $labels.key }}
          description: "They count quorums differently, so two leaders may be elected at once. Finish the change of membership: give all servers the same lines, and restart them one by one."
      - alert: MenagerieTimeoutsDiffer
        expr: count by (job, key) (count by (job, key, value) (menagerie_shared_setting{group="timeouts"})) > 1
        for: 30m
        labels:
          severity: warning
        annotations:
          condition: timeouts-differ
          summary: The servers of {{ $labels.job }} differ in {{ $labels.key }}
          description: Timeouts change with the leader and with the server of a client, so failures seem random. Use the same values on all members.
      - alert: MenagerieFeaturesDiffer
        expr: count by (job, key) (count by (job, key, value) (menagerie_shared_setting{group="features"})) > 1
        for: 30m
        labels:
          severity: warning
        annotations:
          condition: features-differ
          summary: The servers of {{ $labels.job }} differ in {{ $labels.key }}
          description: One server accepts what another refuses. A follower may be unable to apply the leader's writes. Use the same values on all members, also in their -D flags.
      - alert: MenagerieSettingsDiffer
        expr: count by (job, key) (count by (job, key, value) (menagerie_shared_setting{group="other"})) > 1
        for: 30m
        labels:
          severity: warning
        annotations:
          condition: settings-differ
          summary: The servers of {{ $labels.job }} have different settings, which menagerie doctor lists
          description: Backups, limits or access then depend on which server leads, or on the server of a client. Use the same values on all members, for example with menagerie apply.
      - alert: MenagerieTrustDiffers
        expr: count by (job, key) (count by (job, key, value) (menagerie_shared_setting{group="trust"})) > 1
        for: 30m
        labels:
          severity: warning
        annotations:
          condition: trust-differs
          summary: The servers of {{ $labels.job }} have loaded different contents for {{ $labels.key }}
          description: One server admits a certificate that another rejects, so a revoked client may still connect. If a change of certificates is in progress, let it finish. Otherwise give all members the same files, for example with menagerie apply, and restart a member that does not reload them.
      - alert: MenagerieBackupsNotShared
        expr: max by (job) (backup_newest_series >= 0) != min by (job) (backup_newest_series >= 0)
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: backups-not-shared
          summary: The servers of {{ $labels.job }} do not share the location of their backups
          description: Each host has only the backups that it took as the leader, so a restore can return old data. Mount one share at backup.to on all voters, or use S3. Until then, compare menagerie backup list on all hosts before a restore.
      - alert: MenagerieClocksDiffer
        expr: max by (job) (menagerie_clock_seconds - timestamp(menagerie_clock_seconds) - on (job, instance) scrape_duration_seconds) - min by (job) (menagerie_clock_seconds - timestamp(menagerie_clock_seconds)) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          condition: clocks-differ
          summary: The clocks of the servers of {{ $labels.job }} differ by {{ $value | humanizeDuration }}
          description: TTL znodes, expiring rules, certificates, and the times and retention of history and backups depend on which server leads or is asked. A clock that is ahead deletes data early. Synchronise the clocks of all hosts, for example with chrony or systemd-timesyncd.
      - alert: MenagerieRulesNotEnforced
        expr: (znode_count unless rule_count) and on (job) rule_count > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: rules-not-enforced
          summary: "{{ $labels.instance }}: The ensemble has rules, and an Apache member."
          description: A client evades limits, blocks and restrictions by connecting to that member. Migrate the member, or keep clients away from it.
      - alert: MenagerieRuleDamaged
        expr: rule_damaged_count > 0
        labels:
          severity: warning
        annotations:
          condition: rule-damaged
          summary: "{{ $labels.instance }}: A member cannot read a stored rule."
          description: The rule has no effect there. It is damaged, or a newer release has written it. Find it with menagerie rule list. If a newer release has written it, upgrade that member. Otherwise remove it, and add it again.
      - alert: MenagerieServerBehind
        expr: menagerie_last_zxid < on (job) group_left () max by (job) (min_over_time(menagerie_last_zxid[3m]) and menagerie_last_zxid % 2 ^ 32 > 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          condition: server-behind
          summary: "{{ $labels.instance }} is minutes behind another member"
          description: Its clients read old data and get their watch events late. Check its disk, its CPU and its network to the leader.
      - alert: MenagerieTreesDiffer
        expr: stddev by (job) (znode_count and menagerie_last_zxid == on (job) group_left () max by (job) (menagerie_last_zxid)) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          condition: trees-differ
          summary: Members of {{ $labels.job }} have different numbers of znodes at the same zxid
          description: Their data has diverged, so the answer to a read depends on the server. Export and compare the trees to find the member that is wrong. Stop this member, and compare it with the others by menagerie recover. Use its --discard only while the others serve without this one; see docs/guides/recovery.md.
      - alert: MenagerieFrequentElections
        expr: increase(election_time_count[15m]) >= 3
        labels:
          severity: warning
        annotations:
          condition: roles-changing
          summary: "{{ $labels.instance }} took part in 3 or more elections in 15 minutes"
          description: An election or a restart has just disconnected its clients. If this repeats, look in the logs for slow disk writes, pauses and timeouts.
      - alert: MenagerieDigestMismatch
        expr: digest_mismatches_count > 0
        labels:
          severity: critical
        annotations:
          condition: digest-mismatch
          summary: "{{ $labels.instance }}: A server has counted a digest mismatch since its start."
          description: "Its tree differs from the leader's. If all followers report this, the leader is the one that is wrong. An Apache follower or observer is healthy if a write does not raise its count. If several members report this, back up each and compare the trees first. For the wrong member: Stop this member, and compare it with the others by menagerie recover. Use its --discard only while the others serve without this one; see docs/guides/recovery.md."
      - alert: MenagerieUnrecoverableError
        expr: unrecoverable_error_count > 0
        labels:
          severity: critical
        annotations:
          condition: critical-thread-failed
          summary: "{{ $labels.instance }}: A server has counted an unrecoverable error since its start."
          description: A thread that processes requests has died, most often because of a full disk or heap. Search its log for "Severe unrecoverable error", remove the cause, and restart it.
      - alert: MenagerieZxidNearRollover
        expr: menagerie_last_zxid % 2 ^ 32 > 0.9 * 2 ^ 32 unless on (job) menagerie_info{role=~"leader|standalone"}
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: zxid-near-rollover
          summary: "{{ $labels.instance }}: An Apache leader has used over 90 % of the zxids of its epoch."
          description: When they run out it forces an election, which disconnects all clients. Restart the leader at a time of your choice.
      - alert: MenagerieHeapTooSmall
        expr: approximate_data_size > on (job, instance) jvm_memory_bytes_max{area="heap"} / 3 unless on (job, instance) menagerie_info
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: heap-too-small
          summary: "{{ $labels.instance }}: The paths and data of an Apache server are over a third of its largest heap."
          description: The tree needs much more than that in memory. Garbage collection will cause pauses, and then a crash. Raise ZK_SERVER_HEAP on all members, or delete data.
      - alert: MenagerieRequestsPilingUp
        expr: outstanding_requests > 500 or outstanding_requests > (lowered_request_limit > 0) / 2
        for: 2m
        labels:
          severity: warning
        annotations:
          condition: requests-queued
          summary: "{{ $value }} requests are waiting on {{ $labels.instance }}"
          description: Requests arrive faster than the server answers them. Find the busiest clients with menagerie top, and check the disks and the processor_share of the voters.
      - alert: MenagerieThreadSaturated
        expr: ((main_thread_load >= 0.85 and io_threads == 0) or io_thread_load >= 0.85) and on (instance) idle_processors >= 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          condition: io-threads-recommended
          summary: "{{ $labels.instance }}: A thread that serves TLS clients is 85 % busy, or connections have waited over 2 s, while a processor is idle."
          description: Handshakes and encryption limit the server, although its machine could do more. If most clients use TLS, set ioThreads to a number and restart the server. Threads need a recent Node.js 26.
      - alert: MenagerieSlowDisk
        expr: increase((menagerie_fsync_seconds_count - ignoring (le) menagerie_fsync_seconds_bucket{le="0.5"})[5m:]) > 0
        labels:
          severity: warning
        annotations:
          condition: fsync-slow
          summary: An fsync on {{ $labels.instance }} took more than half a second
          description: Every write waits for the disks of a quorum. Longer stalls cause elections. Give dataLogDir a device of its own, and check the I/O limits of its volume.
      - alert: MenagerieClientsLimited
        expr: rate(client_limit_delays[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: clients-limited
          summary: "{{ $labels.instance }}: A limit has delayed or rejected requests in the last minute. Slow reads and writes are then not reported."
          description: These clients wait by design, and their waiting counts in the server's average latency. Correct the client, or raise its limit. menagerie top shows who is limited.
      - alert: MenagerieWritesSlow
        expr: rate(updatelatency_sum[5m]) / rate(updatelatency_count[5m]) > 500 unless rate(client_limit_delays[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          condition: writes-slow
          summary: "{{ $labels.instance }}: Writes take over 500 ms on average."
          description: Locks and elections of clients are slow, and later reads of the same session wait too. Check the disks of the voters, and the network between this server and the leader.
      - alert: MenagerieReadsSlow
        expr: rate(readlatency_sum[5m]) / rate(readlatency_count[5m]) > 200 unless rate(client_limit_delays[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          condition: reads-slow
          summary: "{{ $labels.instance }}: Reads take over 200 ms on average."
          description: Reads come from memory, so the server lacks CPU, or they wait behind slow writes. Check CPU limits and swapping. Add observers if there are too many readers.
      - alert: MenageriePaused
        expr: increase((menagerie_event_loop_lag_seconds_count - ignoring (le) menagerie_event_loop_lag_seconds_bucket{le="0.5"})[5m:]) > 0
        labels:
          severity: warning
        annotations:
          condition: pause-longer-than-session
          summary: "{{ $labels.instance }} did not run for more than half a second"
          description: Such a pause can expire sessions and drop the server from the quorum. Check its heap, swapping, CPU limits and snapshots of its virtual machine.
      - alert: MenagerieConnectionsRejected
        expr: increase(connection_rejected[5m]) > 0
        labels:
          severity: warning
        annotations:
          condition: connections-rejected
          summary: "{{ $labels.instance }} rejects connections"
          description: Clients run into maxClientCnxns, maxCnxns or the connection throttle. The server's log names the limit. Correct the client, or raise the limit.
      - alert: MenagerieReconnectStorm
        expr: rate(connection_request_count[5m]) > 20
        for: 10m
        labels:
          severity: warning
        annotations:
          condition: reconnect-storm
          summary: "{{ $labels.instance }}: Over 20 clients per second connected and disconnected."
          description: Clients reconnect in a loop, or open a session for each operation. Find them with menagerie top. connection_throttle_tokens protects the server meanwhile.
      - alert: MenagerieSessionsExpiring
        expr: increase(stale_sessions_expired[10m]) >= 10
        labels:
          severity: warning
        annotations:
          condition: sessions-expiring
          summary: "{{ $labels.instance }} expired 10 or more sessions in 10 minutes"
          description: Clients crash, pause or lose the network, and with that their locks and ephemerals. Check those clients for pauses, and their session timeouts.
      - alert: MenagerieLoginsFailing
        expr: delta(auth_failed_count[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: logins-failing
          summary: "{{ $labels.instance }}: Authentications failed."
          description: A client has wrong or expired credentials, or somebody is guessing. Find its address in the server's log.
      - alert: MenagerieClientsOfOtherEnsemble
        expr: rate(ensemble_auth_fail[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: clients-of-other-ensemble
          summary: "{{ $labels.instance }}: Clients asked for another ensemble name."
          description: A connect string or a DNS record of another ensemble leads to this server. Correct that address, or ensembleAuthName.
      - alert: MenagerieHandshakesFailing
        expr: rate((unsuccessful_handshake - abandoned_handshake)[5m:]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: handshakes-failing
          summary: "{{ $labels.instance }}: TLS handshakes failed."
          description: A client has a certificate that is expired or not trusted, or speaks no TLS on the secure port. Find its address and the reason in the server's log.
      - alert: MenagerieRequestsShed
        expr: rate(throttled_ops[5m]) + rate(large_requests_rejected[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          condition: requests-shed
          summary: "{{ $labels.instance }}: A server refused requests because of overload."
          description: Clients get THROTTLEDOP or lose their connection. Find the busiest clients with menagerie top, or raise throttled_op_wait_time or largeRequestMaxBytes.
      - alert: MenagerieWatchesLeaking
        expr: watch_count > clamp_min(2 * znode_count * num_alive_connections, 100000)
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: watches-leaking
          summary: "{{ $labels.instance }}: A server has over 100,000 watches, and more than two for each znode and connection."
          description: Clients watch paths that do not exist. Those watches use memory and slow every reconnect. Make the clients remove watches that they no longer need, or use one recursive watch.
      - alert: MenagerieCertificateExpired
        expr: certificate_expiry_time - time() < 0
        labels:
          severity: critical
        annotations:
          condition: certificate-expired
          summary: "{{ $labels.instance }}: A certificate in a key store has expired."
          description: Open connections go on, but every new handshake fails. Renew it before you restart any server, for example with menagerie certs renew.
      - alert: MenagerieCertificateExpiring
        expr: certificate_expiry_time - time() < 2592000 >= 0 unless certificate_warning_time > time()
        labels:
          severity: warning
        annotations:
          condition: certificate-expiring
          summary: "{{ $labels.instance }}: A certificate in a key store has less than 30 days and a quarter of its lifetime left."
          description: New connections will fail once it expires. Renew it, for example with menagerie certs renew.
      - alert: MenagerieAuthorityExpiring
        expr: authority_expiry_time - time() < 2592000 unless authority_warning_time > time()
        labels:
          severity: warning
        annotations:
          condition: authority-expiring
          summary: "{{ $labels.instance }}: A trusted CA has less than 30 days and a quarter of its lifetime left, or has expired."
          description: Menagerie and Java go on trusting it, but other clients reject all its certificates. Run menagerie apply --replace-cas. Without init, first give all servers the new CA and its revocation list, then new certificates, and then remove the old CA.
      - alert: MenagerieRevocationListExpired
        expr: revocation_list_expiry_time - time() < 0
        labels:
          severity: critical
        annotations:
          condition: revocation-list-expired
          summary: "{{ $labels.instance }}: A revocation list is past its next update."
          description: Every certificate of its CA is rejected in new handshakes. Install a new list from the CA on every server.
      - alert: MenagerieRevocationListExpiring
        expr: revocation_list_expiry_time - time() < 2592000 >= 0 unless revocation_list_warning_time > time()
        labels:
          severity: warning
        annotations:
          condition: revocation-list-expiring
          summary: "{{ $labels.instance }}: A revocation list has less than 30 days and an eighth of its lifetime left."
          description: After that date, every certificate of its CA is rejected. Install a new list from the CA on every server.
      - alert: MenagerieClientCertificateExpiring
        expr: client_certificate_expiry_time - time() < 2592000 unless client_certificate_warning_time > time()
        labels:
          severity: warning
        annotations:
          condition: client-certificate-expiring
          summary: "{{ $labels.instance }}: The certificate of a connected client has less than 30 days and a quarter of its lifetime left, or has expired."
          description: After that date the client cannot reconnect, so it loses its session with its connection. Renew it, for example with menagerie certs renew, and reconnect the client. The server's log has its subject.
      - alert: MenagerieTlsReloadFailing
        expr: tls_reload_failing > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          condition: tls-reload-failing
          summary: "{{ $labels.instance }}: A server cannot load its changed key store, trust store or revocation list."
          description: It uses the earlier files, so renewals and revocations have no effect. It would not start again. Do not restart it. Its log and menagerie check name the file. Replace that, for example with menagerie apply.
      - alert: MenagerieBackupFailing
        expr: backup_failures > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          condition: backup-failing
          summary: "{{ $labels.instance }}: The last scheduled backup has failed."
          description: A restore would lose all writes since the last successful backup. The server's log gives the reason. The server retries within five minutes.
      - alert: MenagerieBackupOverdue
        expr: time() - max by (job) (backup_last_success_time < time() + 86400 or backup_last_success_time * 0) > 3 * 3600
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: backup-overdue
          summary: No server of {{ $labels.job }} has stored a backup for three intervals
          description: Backups hang, fail, or take much longer than backup.interval. Check that backup.to is reachable, and read the log of the server that takes the backups.
      - alert: MenagerieBackupHole
        expr: backup_recent_holes > 0
        labels:
          severity: warning
        annotations:
          condition: backup-hole
          summary: "{{ $labels.instance }}: A hole has arisen in the scheduled backups in the last 24 hours, other than by a restore."
          description: No point in time within the hole can be restored. The log of the backup's source did not reach the previous backup, or that is damaged. menagerie backup list shows the period. Keep logs for longer than backup.interval, for example with history.keep. The warning ends by itself.
      - alert: MenagerieDiskNearlyFull
        expr: (menagerie_disk_free_bytes + menagerie_disk_reclaimable_bytes) < clamp_max(menagerie_disk_size_bytes / 5, 10 * 2 ^ 30) or menagerie_disk_free_bytes + menagerie_disk_reclaimable_bytes < menagerie_disk_needed_bytes
        for: 1m
        labels:
          severity: warning
        annotations:
          condition: server-disk-nearly-full
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B free in {{ $labels.directory }}"
          description: A server stops when it cannot write its log. Run menagerie purge, set autopurge.purgeInterval, or enlarge the disk. Never delete logs by hand.
      - alert: MenagerieFewFileDescriptors
        expr: open_file_descriptor_count / max_file_descriptor_count > 0.85 or (max_file_descriptor_count > 0) - open_file_descriptor_count < 128
        for: 5m
        labels:
          severity: warning
        annotations:
          condition: descriptors-nearly-used
          summary: "{{ $labels.instance }}: A server uses over 85 % of its file descriptors, or has fewer than 128 left."
          description: At the limit it can neither accept a client nor open its next log. Raise the limit (ulimit -n, or LimitNOFILE), or find the leaking client with menagerie top.
      - alert: MenagerieTreeMemoryLow
        expr: tree_memory_bytes / (tree_memory_limit_bytes > 0) > 0.8
        labels:
          severity: warning
        annotations:
          condition: tree-memory-low
          summary: "{{ $labels.instance }}: The tree of a Menagerie server takes over 80 % of its memory limit."
          description: At the limit, writes that grow the tree fail with APIERROR, except for small ephemerals. Find what fills the tree with menagerie du, or give all members more memory and raise treeMemoryLimit if it is set.
      - alert: MenagerieTreeFull
        expr: increase(tree_memory_rejected_writes[5m]) > 0
        labels:
          severity: critical
        annotations:
          condition: tree-memory-low
          summary: "{{ $labels.instance }} rejects writes because the tree has reached its memory limit"
          description: At the limit, writes that grow the tree fail with APIERROR, except for small ephemerals. Find what fills the tree with menagerie du, or give all members more memory and raise treeMemoryLimit if it is set.
      - alert: MenagerieProcessMemoryLow
        expr: memory_shortage > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          condition: process-memory-low
          summary: "{{ $labels.instance }}: A Menagerie server uses over 85 % of its memory or heap after a garbage collection."
          description: Backups and history queries fail. With further growth, the server disconnects the largest clients. Give the server more memory, or find the clients with the most watches with menagerie sessions.
      - alert: MenagerieConnectionsWaiting
        expr: recent_connection_wait_ms > 2000
        labels:
          severity: warning
        annotations:
          condition: connections-waiting
          summary: "{{ $labels.instance }}: In the last minute, a new connection has waited over 2 s for a Menagerie server to start its handshake."
          description: More clients reconnect at once than the server can admit in time. With a few more, sessions expire. Give the servers more processor time, spread the clients over more members or observers, or lengthen the sessions.
      - alert: MenagerieChildListNearLimit
        expr: child_list_limit_percent > 80
        for: 5m
        labels:
          severity: warning
        annotations:
          condition: children-near-limit
          summary: "{{ $labels.instance }}: The list of a znode's children is above 80 % of jute.maxbuffer."
          description: Beyond the limit, Java clients cannot list the children, not even to delete them. Locate them with menagerie du. Delete unused ones with menagerie find, or spread them over several parents.
      - alert: MenagerieSequenceCounterNearEnd
        expr: menagerie_high_sequence_counter > 2000000000
        labels:
          severity: warning
        annotations:
          condition: sequence-near-overflow
          summary: "{{ $labels.instance }}: The child counter of a znode is above 2,000,000,000, or has overflowed."
          description: After 2,147,483,647, sequential names no longer increase, which breaks locks and queues. Pause its users, delete the parent, and create it again.
      - alert: MenagerieContainerBacklog
        expr: container_backlog > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          condition: container-backlog
          summary: "{{ $labels.instance }}: Deleting the empty containers and expired TTL znodes takes over 10 s, and longer than their check interval."
          description: They accumulate faster than the server deletes them, and fill the tree. Remove or raise znode.container.maxPerMinute on all members. If it is not set, check their disks.
      - alert: MenagerieQuotaAlmostUsed
        expr: quota_count_usage_per_namespace / quota_count_limit_per_namespace > 0.9 or quota_bytes_usage_per_namespace / quota_bytes_limit_per_namespace > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          condition: quota-nearly-used
          summary: /{{ $labels.key }} uses more than 90 % of its quota
          description: Beyond an enforced hard limit, writes fail. Beyond a soft limit, the server only logs warnings. Delete what is not needed, or raise the quota with setquota.
      - alert: MenagerieFullestQuotaAlmostUsed
        expr: fullest_quota_percent > 90
        for: 5m
        labels:
          severity: warning
        annotations:
          condition: quota-nearly-used
          summary: "{{ $labels.instance }}: A subtree uses more than 90 % of its quota."
          description: Beyond an enforced hard limit, writes fail. Beyond a soft limit, the server only logs warnings. Delete what is not needed, or raise the quota with setquota.
      - alert: MenagerieQuotaNotEnforced
        expr: unenforced_quotas > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          condition: quota-not-enforced
          summary: "{{ $labels.instance }}: There is a hard quota, but enforceQuota is off."
          description: The quota refuses nothing. Set enforceQuota=true on all servers.
      - alert: MenagerieFinding
        expr: menagerie_finding
        for: 15m
        labels:
          severity: warning
        annotations:
          condition: "{{ $labels.condition }}"
          summary: "{{ $labels.instance }} reports {{ $labels.condition }}"
          description: "{{ $labels.advice }}"
