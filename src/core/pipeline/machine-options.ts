import type { Instant, Rng } from "../../base/ports.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ReconfigHandler } from "../operations/operation.ts";
import type { SaslLogin } from "../sasl/sasl-login.ts";
import type { Database } from "../tree/database.ts";
import type { WatchManager } from "../watch/watch-manager.ts";
import type { ServerStats } from "./accounting/server-stats.ts";
import type { Request } from "./connections/connection.ts";
import type { LeaseExtension } from "./connections/lease-extension.ts";
import type { Outbox } from "./replies/outbox.ts";
import type { ServerOptions } from "./server-options.ts";
import type { Broadcast } from "./txns/broadcast.ts";

/** The role in which a server serves clients. It selects the stages that a request passes through (`chains.ts`). */
export type ServerRole = "standalone" | "leader" | "follower" | "observer" | "read-only";

/** The arguments of a server machine: its options, its dependencies and the recovered state. */
export interface MachineOptions {
  /** Default: standalone. */
  readonly role?: ServerRole;
  readonly server: ServerOptions;
  /**
   * The database recovered from disk. The machine takes ownership of it. Its digest and extended-type settings must
   * match {@link server}. It sends reports and digest mismatches to the callbacks it was created with. Mismatches are
   * also counted in `ServerStats.counters.digest_mismatches_count`.
   */
  readonly database: Database;
  readonly rng: Rng;
  /** The time at which the machine is created. Session ids and the first timeouts are derived from it. */
  readonly startedAt: Instant;
  /** Existing statistics to keep updating, when this machine replaces an earlier one in the same server. */
  readonly stats?: ServerStats;
  /** A shared outbox, when this machine is part of a larger one (an ensemble member). */
  readonly outbox?: Outbox;
  /** The watches of the clients that this machine takes over from an earlier role. */
  readonly watches?: WatchManager | undefined;
  /** Whether other members may hold the previous connection of a resumed session (`sources/move-record.ts`). */
  readonly recordsMoves?: boolean;
  /** Whether sessions may move to and from this member (decision 51). It needs {@link recordsMoves}. */
  readonly offersMoves?: boolean;
  /** Handles SASL authentication. Without it, clients that attempt SASL continue unauthenticated. */
  readonly sasl?: SaslLogin | undefined;
  /** Ensemble members only: {@link database} contains every txn that was committed in an epoch before this one. */
  readonly completeBeforeEpoch?: number;
  /** Ensemble members only: false turns off the leases and the consent to expiry. */
  readonly hasLeases?: boolean;
  /** Ensemble members only: extends the leases of all sessions. */
  readonly extension?: LeaseExtension;
  /** Leader only: commits the txns. By default a txn is committed as soon as it is on the local disk. */
  readonly broadcast?: Broadcast;
  /** Leader only: holds writes back while the leader moves to a new epoch without an election. */
  readonly epochs?: EpochGuard;
  /** Leader only: handles reconfig requests. */
  readonly reconfigHandler?: ReconfigHandler;
  /** Leader only: reports whether a quorum still follows. */
  readonly quorum?: QuorumAccess;
  /** Leader only: calls `confirmed` when a sync that arrives now may complete. Callbacks run in order. */
  readonly confirmSync?: (confirmed: () => void) => void;
  /** Followers and observers only: the channel to the leader. */
  readonly leader?: LeaderAccess;
}

/** Decides whether the current epoch has a zxid left for another txn. */
export interface EpochGuard {
  /** Whether the txn after `last` must wait for the next epoch. If it must, the epoch change has been started. */
  mustWait(last: Zxid): boolean;
}

/** How a leader's server learns that no other leader can have replaced it. */
export interface QuorumAccess {
  /** Whether a quorum has been heard from at or after `sinceMs`. */
  hasContactSince(sinceMs: number): boolean;
  /** Calls `onContact` as soon as that is true, possibly at once. Callbacks run in the order of the calls. */
  whenContactSince(sinceMs: number, onContact: () => void): void;
}

/** How a learner's server reaches its leader. */
export interface LeaderAccess {
  /** Sends a write or a sync to the leader. The request must own its frame (see `Request.keep`). */
  forward(request: Request): void;
  /** Asks the leader whether a session may be resumed here. The reply is delivered to `ServerMachine.revalidated`. */
  revalidateSession(session: SessionId, timeoutMs: number): void;
  /** Whether the leader has been silent for `ms`, although it may be serving the other members. */
  isCutOffFor?(ms: number): boolean;
  /** For how long the leader has failed to confirm that it hears this member and a quorum. */
  readonly unconfirmedMs?: number;
  /** Reports the active sessions to the leader, and calls `confirmed` when the leader has received the report. */
  confirmSessions(confirmed: () => void): void;
}
