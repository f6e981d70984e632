import { quorumLoginMissing, quorumLoginOptional } from "../detectors/login.ts";
import { peerIdentity } from "../detectors/tls.ts";
import { type Difference, whenRejected, whenSet } from "../difference.ts";

/** The differences between servers. */
export const ENSEMBLE_ROWS: readonly Difference[] = [
  {
    case: "the server id of an authenticated peer",
    apache: "any id",
    menagerie:
      "only an id whose host matches its certificate, or its principal if the service principal has `_HOST`",
    why: "a credential for one machine must not cast the votes of the others",
    check: peerIdentity,
  },
  {
    case: "the service and the realm in a peer's Kerberos principal",
    apache: "any",
    menagerie: "only those of this server's own principals",
    why: "another service on a member's host, or another realm, must not join the ensemble",
    check: whenSet("peer-identity", /^quorum\.auth\.kerberos\.servicePrincipal=./i),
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
    why: "no login is required yet",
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
    case: "an observer with `observerMasterPort` cannot connect to any follower",
    apache: "keeps retrying the followers, and does not serve",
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
    case: "a leader with `readonlymode.enabled` loses its quorum",
    apache: "steps down within a tick, and then waits the whole delay before it serves reads",
    menagerie:
      "counts the delay from the loss, but first tries an election for at least 0.4 s; it keeps its clients connected only until then",
    why: "a member that has taken over from a stopping leader would otherwise serve reads a tick later than Apache's follower",
    check: whenSet("read-only-mode", /^readonlymode\.enabled=true$/i),
  },
  {
    case: "weights that can never form a quorum",
    apache: "never elects a leader",
    menagerie: "refuses to start",
    check: whenRejected("no-quorum-possible", "no-quorum"),
  },
  {
    case: "a reconfig moves a client port to a port that is in use",
    apache: "closes the old port",
    menagerie: "keeps serving on the old port",
    why: "the server would otherwise have no client port",
    check: whenSet("reconfig", /^reconfigEnabled=true$/i),
  },
];
