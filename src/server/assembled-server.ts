import type { Restorer } from "./backup/restorer.ts";
import type { ClientServices } from "./clients/client-services.ts";
import type { SnapshotWorker } from "./disk/snapshot-worker.ts";

/** A standalone server or a member, with its services connected. Nothing runs yet. */
export interface AssembledServer extends ClientServices {
  readonly replica: { start(): void; stop(): void };
  readonly worker: {
    /** Records that are not durable yet. */
    readonly waiting: number;
    drained(): Promise<void>;
    close(): Promise<void>;
  };
  readonly snapshots: SnapshotWorker;
  readonly restorer: Restorer;
  /** Undefined on a standalone server. */
  readonly ensemble?: EnsembleLinks;
}

/** The life cycle of a member's connections to the other servers. */
export interface EnsembleLinks {
  /** Opens its ports; called before the replica starts. Rejects with a {@link ServerFailure}. */
  begin(): Promise<void>;
  /** Called when a shutdown begins. */
  beginStop(): void;
  /** Whether requests of clients are waiting for a new leader. */
  holdsClients(): boolean;
  /** Hands the leadership over if this member has it. Resolves when that has succeeded or failed. */
  resign(): Promise<void>;
  /** Closes all links and ports. */
  end(): Promise<void>;
}
