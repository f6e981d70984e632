import { quorumLoginMissing, quorumLoginOptional } from "../detectors/login.ts";
import { peerIdentity } from "../detectors/tls.ts";
import { type Difference, whenRejected, whenSet } from "../difference.ts";

/** The differences between servers. */
export const ENSEMBLE_ROWS: readonly Difference[] = [
  {
    case: "a member loses its leader",
    apache: "closes all client connections, ends its local sessions, and rejects new clients",
    menagerie:
      "[keeps its clients](guides/maintenance.md#leader-changes) for up to 2 s, and answers them under the next leader. `leaderChange.holdTime=0` restores Apache's behaviour",
    why: "applications give up locks and leadership when a connection closes",
    check: "failure",
  },
  {
    case: "the leader freezes, loses power or is cut off",
    apache: "elects another after `syncLimit`",
    menagerie:
      "[elects another](guides/maintenance.md#leader-changes) once a quorum has not heard from it for 1.2 s. `leaderChange.detectionTime=0` restores Apache's behaviour",
    why: "writes resume sooner, and the shortest sessions stay connected",
    check: "failure",
  },
  {
    case: "a client's server stops or dies",
    apache: "the client sees a connection loss",
    menagerie:
      "our client and the proxy [move the session](guides/client.md#when-a-server-stops-or-dies) unnoticed. Its createSession txn has the cxid -900",
    why: "a restart then costs no failed call, lock or watch event",
    check: "failure",
  },
  {
    case: "a session reconnects to a member",
    apache: "consumes no zxid",
    menagerie: "commits a multi that only checks `/`, unless `leaderChange.holdTime=0`",
    why: "this prevents the previous server from submitting the session's old writes to a new leader",
    check: "requests",
  },
  {
    case: "ACK of NEWLEADER",
    apache:
      "3.8, and 3.9 before 3.9.4: currentEpoch and the ACK may come before the log is on disk (ZOOKEEPER-3911, -4643, -4646, -4785)",
    menagerie: "writes the log, fsyncs it, stores currentEpoch, then sends the ACK",
    why: "any other order can lose acknowledged writes",
    check: "always",
  },
  {
    case: "a voter holds transactions that it knows to be committed and that the leader lacks, because other members lost data",
    apache: "truncates them, or serves different data under the same zxids",
    menagerie:
      "keeps them, and [all Menagerie members halt](guides/recovery.md#the-safety-halt) while it runs",
    why: "no acknowledged write is discarded without an operator",
    check: "failure",
  },
  {
    case: "a member holds transactions that the leader lacks, and that may or may not have been acknowledged",
    apache: "truncates them",
    menagerie:
      "sets them aside, joins, and [reports them](guides/recovery.md) until an operator acknowledges it",
    why: "they may be the only copy",
    check: "failure",
  },
  {
    case: "a voter has a higher epoch than another voter, but lacks that voter's committed transactions",
    apache: "it wins the election, and the transactions are truncated",
    menagerie: "it votes with a lower epoch, so the other voter wins",
    why: "less data must not win over more",
    check: "failure",
  },
  {
    case: "a quorum can form only with a member whose data directory was emptied",
    apache: "serves at once",
    menagerie:
      "that member waits up to a second after it has found the others, in case an absent voter is starting",
    why: "one of them may have transactions that the others lack",
    check: "failure",
  },
  {
    case: "a follower reconnects before the commit of a transaction that it has acknowledged",
    apache:
      "the leader still counts that ACK, but makes the follower truncate the transaction and log it again",
    menagerie:
      "a leader discards the ACK. A follower of an Apache leader keeps the transaction, and joins after the commit ([details](internals/repair.md#an-apache-leader-counts-old-acks))",
    why: "a crash after the truncation would leave a committed transaction on less than a quorum",
    check: "failure",
  },
  {
    case: "a `sync` reaches a leader that has not yet noticed the loss of its quorum",
    apache: "is answered, so the next read can be stale",
    menagerie: "waits until a quorum has [confirmed the leader](guides/client.md#linearizable-reads)",
    why: "a read after `sync` must be linearizable",
    check: "failure",
  },
  {
    case: "a server is stopped with SIGTERM",
    apache: "drops the requests in flight; for a leader, an election follows",
    menagerie:
      "answers them, and [a leader transfers leadership](guides/maintenance.md#transfer-leadership) first",
    why: "a planned stop leaves no write with an unknown outcome",
    check: "always",
  },
  {
    case: "which ACK counts for NEWLEADER",
    apache: "the first one",
    menagerie: "only the ACK for zxid (epoch, 0) (ZOOKEEPER-4685)",
    why: "an early ACK of a proposal does not acknowledge NEWLEADER",
    check: "failure",
  },
  {
    case: "the server id of an authenticated peer",
    apache: "any id",
    menagerie:
      "only an id whose host matches its certificate, or its principal if the service principal has `_HOST`",
    why: "a credential for one machine must not cast the votes of the others",
    check: peerIdentity,
  },
  {
    case: "a failed quorum login without `serverRequireSasl`",
    apache: "keeps the connection, which the peer then closes",
    menagerie: "closes it",
    why: "the peer never uses it",
    check: quorumLoginOptional,
  },
  {
    case: "`quorum.auth.enableSasl` alone, without its JAAS section",
    apache: "fails to start",
    menagerie: "a warning",
    why: "no login is required yet, and 0.1.0 started with this setting",
    check: quorumLoginMissing,
  },
  {
    case: "`sslQuorum` without a key store",
    apache: "starts, and every handshake fails",
    menagerie: "refuses to start",
    why: "the server could never join",
    check: whenRejected("quorum-key-missing", "quorum-key-missing"),
  },
  {
    case: "the oracle permits a server to lead alone, but the server is empty or known to be behind",
    apache: "it leads",
    menagerie: "it logs the reason and waits",
    why: "acknowledged writes would be lost",
    check: whenSet("oracle", /^oraclePath=./i),
  },
  {
    case: "the oracle permits a server to lead alone just after it starts or loses its peer",
    apache: "it leads almost at once",
    menagerie: "it waits `syncLimit` ticks after starting, or one tick after losing its peer",
    why: "the other server may have newer data",
    check: whenSet("oracle", /^oraclePath=./i),
  },
  {
    case: "epochs with an oracle",
    apache: "consecutive",
    menagerie: "odd for the lower id, even for the higher",
    why: "two lone leaders must not use the same zxids",
    check: whenSet("oracle", /^oraclePath=./i),
  },
  {
    case: "in-memory state when a server changes role",
    apache: "is trusted as it is",
    menagerie: "is reconciled with the disk, or else reloaded from it (ZOOKEEPER-2845, -3642, -5094)",
    why: "a server's vote must reflect its log",
    check: "failure",
  },
  {
    case: "a server becomes leader",
    apache: "takes a snapshot, uncommitted transactions included (ZOOKEEPER-4837, -1549)",
    menagerie: "takes no snapshot",
    why: "a snapshot must not bring back transactions that are truncated later",
    check: "always",
  },
  {
    case: "zxid of a new leader in `srvr`, `zabstate`",
    apache: "epoch << 32",
    menagerie: "the zxid of the last transaction",
    why: "no transaction has the zxid epoch << 32",
    check: "always",
  },
  {
    case: "a learner has transactions that were never committed",
    apache:
      "sends TRUNC, which fails to remove them if the learner received the target zxid in a snapshot (F64); or sends SNAP, which leaves them in the log to be replayed at the next start",
    menagerie:
      "sends a Menagerie learner TRUNC, which it applies exactly. Sends an Apache learner SNAP at (epoch, 0), above all such transactions, and uses TRUNC only within the current epoch ([0040](internals/decisions/0040-truncation-or-snapshot.md))",
    why: "uncommitted transactions must stay removed, even after a restart (F28)",
    check: "failure",
  },
  {
    case: "a transaction is missing from a learner's sync",
    apache: "logs a warning (before 3.9.4)",
    menagerie: "closes the connection",
    why: "a log must have no gaps",
    check: "failure",
  },
  {
    case: "NEWLEADER in a SNAP sync",
    apache: "sent when the snapshot begins",
    menagerie: "sent after the whole tree has been serialized (ZOOKEEPER-3104)",
    why: "NEWLEADER must cover every transaction that the fuzzy snapshot may contain",
    check: "always",
  },
  {
    case: "PROTOCOL_VERSION of LEADERINFO and FOLLOWERINFO",
    apache: "0x10000",
    menagerie: "0x10001",
    why: "Menagerie servers recognize each other by it; Apache treats both values alike",
    check: "always",
  },
  {
    case: "the zxids of an epoch are exhausted",
    apache: "holds an election, which disconnects all clients",
    menagerie:
      "starts the next epoch over the open connections; holds an election only if there is an Apache learner",
    why: "clients stay connected",
    check: "failure",
  },
  {
    case: "a voter has accepted a higher epoch than the leader's",
    apache: "the voter cannot join until the next election",
    menagerie:
      "if all servers run Menagerie, the leader moves to a higher epoch once the voter has found that it can join",
    why: "the voter would otherwise stay out, and the ensemble would tolerate one failure less",
    check: "failure",
  },
  {
    case: "a learner that has accepted an epoch more than 65,536 above the leader's",
    apache: "a new leader accepts it and chooses an even higher epoch",
    menagerie:
      "the leader refuses it and logs why ([0041](internals/decisions/0041-limit-on-epoch-increases.md))",
    why: "one packet could exhaust all epochs",
    check: "failure",
  },
  {
    case: "two servers with the same id",
    apache: "both are accepted as learners, and count as one",
    menagerie:
      "the first stays connected as long as it responds; the second is rejected, and the log shows both addresses",
    why: "otherwise they would keep displacing each other",
    check: "peers",
  },
  {
    case: "ephemerals whose sessions do not exist",
    apache: "each server removes them locally at startup",
    menagerie: "the leader closes their sessions with transactions",
    why: "all servers must make the same change",
    check: "data",
  },
  {
    case: "clients of a member that is cut off, or whose leader stalls",
    apache: "are answered until `syncLimit` passes, even after their sessions have expired",
    menagerie:
      "are [disconnected](internals/session-leases.md) before their sessions can expire; learners send extra PING and REVALIDATE packets for this",
    why: "otherwise two clients can hold one lock",
    check: "failure",
  },
  {
    case: "sessions after the leader has stalled",
    apache: "expire if their pings were still queued",
    menagerie: "the leader checks with its learners before it expires them",
    check: "failure",
  },
  {
    case: "reply to REVALIDATE",
    apache: "sent immediately",
    menagerie:
      "sent after all earlier proposals; a learner also matches a transaction to a client's request only if the transaction was proposed after that request",
    why: "a process that resumes a session numbers its requests from 1 again, and could receive replies meant for the previous process",
    check: "failure",
  },
  {
    case: "a proposed configuration whose transaction is not in the log (an interrupted sync, a TRUNC, an old `.next` file, a setData on `/zookeeper/config`)",
    apache: "is treated as pending, and a server that becomes leader completes it",
    menagerie: "is ignored",
    why: "that reconfig never took effect",
    check: "failure",
  },
  {
    case: "an observer with `observerMasterPort` cannot connect to any follower",
    apache: "keeps retrying the followers, and stays out of service",
    menagerie: "falls back to the leader after at most half of its connect timeout",
    why: "a leader that forms a quorum by itself has no followers, and one more learner costs less than an unavailable observer",
    check: whenSet("observer-master", /^observerMasterPort=\d/i),
  },
  {
    case: "an observer with `observer.syncEnabled=false` that a pending reconfig makes a voter",
    apache: "acknowledges NEWLEADER without its data on disk",
    menagerie: "writes a snapshot first",
    why: "its acknowledgement counts towards the quorum",
    check: whenSet("observer-without-log", /^(observer\.)?syncEnabled=false$/i),
  },
  {
    case: "upgrade of a local session to a global one",
    apache: "the leader lets its own client use the session before the upgrade is committed",
    menagerie: "the client continues once the upgrade is committed",
    why: "if the leader fails before the commit, the session is lost",
    check: whenSet("session-upgrade", /^localSessionsUpgradingEnabled=true$/i),
  },
  {
    case: "a client has seen a zxid on a read-only server that was never committed",
    apache: "every server except the leader refuses the client until the new epoch has a transaction",
    menagerie:
      "accepts the client, because a transaction of an earlier epoch that a synced server lacks will never be committed",
    why: "if all clients were in this state, none could make the write that lets them connect",
    check: whenSet("read-only-mode", /^readonlymode\.enabled=true$/i),
  },
  {
    case: "election messages from a server's previous state",
    apache: "sent again on a new connection",
    menagerie: "discarded",
    why: "they mislead servers that have restarted",
    check: "failure",
  },
  {
    case: "a server looks for the leader before one is elected",
    apache:
      "the server retries after a backoff that doubles up to 60 s (`fastleader.maxNotificationInterval`)",
    menagerie: "the same, and the servers that it queried notify it as soon as a leader is serving",
    why: "an observer learns an election's result only by polling, so it could join up to a minute late",
    check: "failure",
  },
  {
    case: "a voter's election port is unreachable",
    apache: "retries after the same backoff",
    menagerie: "retries that voter every second; the backoff still applies to the others",
    why: "a recovered server or network is detected quickly",
    check: "failure",
  },
  {
    case: "a peer that speaks TLS or SASL to a plain quorum or election port",
    apache: "a decoding error, or no response until `initLimit`",
    menagerie: "closes the connection immediately and logs the setting to check",
    why: "otherwise each side waits for the other",
    check: "peers",
  },
  {
    case: "learners older than 3.4 (no Zab 1.0), learners without an id",
    apache: "accepted",
    menagerie: "rejected",
    why: "their synchronisation can lose writes",
    check: "peers",
  },
  {
    case: "a server that is not in the configuration, without `reconfigEnabled`",
    apache: "accepted",
    menagerie:
      "accepted as a non-voter. It is rejected by an observer master, and if its verified quorum certificate matches no host in a `server.N` line; in those cases, add it to the other servers' configuration first",
    why: "it would receive all data",
    check: "peers",
  },
  {
    case: "data written by a standalone server, whose transactions the leader does not have",
    apache: "replaced",
    menagerie: "kept: the server does not join, and logs the operator's options",
    why: "data is never discarded without the operator's consent",
    check: "peers",
  },
  {
    case: "a server has another ensemble's data",
    apache:
      "its data is replaced or mixed with the leader's. With a higher epoch, it cannot join and wins the next election",
    menagerie:
      "it [stays out](guides/recovery.md#a-member-stays-out) with its files untouched, and votes only with servers that have the same data",
    why: "either side may have the real data",
    check: "peers",
  },
  {
    case: "weights that can never form a quorum",
    apache: "never elects a leader",
    menagerie: "refuses to start",
    check: whenRejected("no-quorum-possible", "no-quorum"),
  },
  {
    case: "create2 inside a multi, in the log and in proposals",
    apache: "3.10: as create2; before: as create",
    menagerie: "as create",
    why: "every release can apply a create",
    check: "requests",
  },
  {
    case: "a learner stops reading from its connection",
    apache: "its queue grows without limit",
    menagerie:
      "closes the connection when 256 MiB are queued; see [limits](internals/zab.md#limits-between-servers)",
    why: "memory use must be bounded",
    check: "failure",
  },
  {
    case: "a write to the transaction log fails",
    apache: "some releases keep running (ZOOKEEPER-4882)",
    menagerie: "logs the error and exits",
    why: "the server can no longer acknowledge writes",
    check: "failure",
  },
  {
    case: "`synced_followers` of `mntr`",
    apache: "includes learners that are still syncing",
    menagerie: "counts only voters that are in sync",
    why: "alerts depend on this number",
    check: "always",
  },
  {
    case: "a member's AdminServer port is in use",
    apache: "logs a warning and keeps running",
    menagerie: "the same",
    check: "failure",
  },
  {
    case: "a reconfig moves a client port to a port that is in use",
    apache: "closes the old port",
    menagerie: "keeps serving on the old port",
    why: "the server would otherwise have no client port",
    check: whenSet("reconfig", /^reconfigEnabled=true$/i),
  },
];
