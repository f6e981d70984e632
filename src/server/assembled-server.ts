import type { Database } from "../core/tree/database.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ClientServices } from "./clients/client-services.ts";

/** A standalone server or a member, with its services connected. Nothing runs yet. */
export interface AssembledServer extends ClientServices {
  readonly replica: { start(): void; stop(): void };
  /** Makes everything durable that was appended, then closes the log. */
  readonly closeLog: () => Promise<void>;
  readonly restorer: Restorer;
  /** Undefined on a standalone server. */
  readonly ensemble?: EnsembleLinks;
}

/** Replaces all data of a running server. */
export interface Restorer {
  /** Why a restore is not possible now, or undefined if it is. */
  blocker(): string | undefined;
  /** Makes `database` the server's data. Resolves with the zxid of the restore when that is durable and served. */
  restore(database: Database): Promise<Zxid>;
}

/** The life cycle of a member's connections to the other servers. */
export interface EnsembleLinks {
  /** Opens its ports; called before the replica starts. Rejects with a {@link ServerFailure}. */
  begin(): Promise<void>;
  /** Called when a shutdown begins. */
  beginStop(): void;
  /** Whether requests of clients are waiting for a new leader. */
  holdsClients(): boolean;
  /** Whether this member has no leader, or leads without links to a quorum. */
  lacksQuorum(): boolean;
  /** Transfers the leadership if this member has it. Resolves when that has succeeded or failed. */
  resign(): Promise<void>;
  /** Closes all links and ports. */
  end(): Promise<void>;
}
