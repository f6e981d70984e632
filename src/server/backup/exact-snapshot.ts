import type { Timer } from "../../base/ports.ts";
import { type MemoryClaim, UNLIMITED_MEMORY } from "../../base/working-memory.ts";
import type { TxnObserver } from "../../core/tree/database.ts";
import type { ExactSnapshotSource } from "../../core/tree/exact-snapshot-source.ts";
import type { JuteWriter } from "../../protocol/jute-writer.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { SnapshotSource, ZxidDigest } from "../../storage/snapshot/snapshot-port.ts";
import { type DatabaseServer, SnapshotAbandonedError } from "../disk/served-snapshot.ts";
import type { HostPorts } from "../host-ports.ts";

const CHECK_MS = 500;
/** A reader that takes nothing for this long has gone. */
const IDLE_MS_MAX = 600_000;

/**
 * The data at exactly one zxid, streamed while the server continues serving. Close it after use.
 *
 * An ordinary snapshot is fuzzy: it can hold half of a multi, and only the log makes it consistent. A backup leaves the
 * server without the log.
 */
export class ExactSnapshot implements SnapshotSource {
  readonly zxid: Zxid;
  readonly #digest: ZxidDigest | undefined;
  readonly #served: () => DatabaseServer;
  readonly #timer: Timer;
  readonly #claim: MemoryClaim;
  /** These are dropped at the end, so that a stalled reader cannot keep a tree alive that the server has replaced. */
  #open: { readonly server: DatabaseServer; readonly source: ExactSnapshotSource } | undefined;
  #failure: unknown;
  #idleMs = 0;
  #cancelCheck: () => void;

  constructor(
    served: () => DatabaseServer,
    { timer, workingMemory = UNLIMITED_MEMORY }: Pick<HostPorts, "timer" | "workingMemory">,
  ) {
    const server = served();
    const { tree, sessions, observers } = server.database;
    this.#served = served;
    this.#timer = timer;
    this.#claim = workingMemory.claim("backup", (error) => this.close(error));
    const source = tree.exactSnapshotSource(sessions.values(), (bytes) => this.#claim.grow(bytes));
    this.#open = { server, source };
    this.zxid = source.zxid;
    this.#digest = source.digest();
    observers.add(this.#observe);
    this.#cancelCheck = timer.after(CHECK_MS, this.#check);
  }

  /** The memory of the changed znodes that wait for the reader. */
  get queuedBytes(): number {
    return this.#open?.source.queuedBytes ?? 0;
  }

  /** @throws SnapshotAbandonedError if the server has changed its role, MemoryShortageError */
  writeNext(out: JuteWriter, bytesMax: number): boolean {
    this.#closeIfAbandoned();
    if (this.#open === undefined) throw this.#failure;
    this.#idleMs = 0;
    const isDone = this.#open.source.writeNext(out, bytesMax);
    if (isDone) this.close();
    return isDone;
  }

  digest(): ZxidDigest | undefined {
    return this.#digest;
  }

  lastProcessedZxid(): Zxid {
    return this.zxid;
  }

  /** Frees the snapshot. A later {@link writeNext} throws `failure`. */
  close(failure: unknown = new Error("the snapshot has been closed")): void {
    this.#failure ??= failure;
    this.#open?.source.abandon();
    this.#open?.server.database.observers.delete(this.#observe);
    this.#open = undefined;
    this.#claim.release();
    this.#cancelCheck();
  }

  /** This runs while a txn is applied, where an exception would stop the server. */
  readonly #observe: TxnObserver = (txn, sink) => {
    try {
      return this.#open?.source.beforeTxn(txn, sink) ?? sink;
    } catch (error) {
      this.close(error);
      return sink;
    }
  };

  readonly #check = (): void => {
    this.#cancelCheck = this.#timer.after(CHECK_MS, this.#check);
    this.#idleMs += CHECK_MS;
    if (this.#idleMs >= IDLE_MS_MAX) this.close(new Error(`the snapshot was not read for ${IDLE_MS_MAX} ms`));
    this.#closeIfAbandoned();
  };

  #closeIfAbandoned(): void {
    if (this.#open !== undefined && this.#open.server !== this.#served())
      this.close(new SnapshotAbandonedError("the server changed its role while it wrote the snapshot"));
  }
}
