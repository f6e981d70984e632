import type { Database } from "../../core/tree/database.ts";
import type { TreeSnapshotSource } from "../../core/tree/snapshot-source.ts";
import type { JuteWriter } from "../../protocol/jute-writer.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { SnapshotSource, ZxidDigest } from "../../storage/snapshot/snapshot-port.ts";

/** The machine that serves a database. While it does, the tree holds only committed txns. */
export interface DatabaseServer {
  readonly database: Database;
}

/** The tree is no longer served, so the unfinished snapshot must be discarded. */
export class SnapshotAbandonedError extends Error {
  override readonly name = "SnapshotAbandoned";
}

/**
 * A snapshot source that throws {@link SnapshotAbandonedError} once `server` stops serving. A member that loses its leader
 * applies the rest of its log, and the next leader may truncate those txns. A snapshot that held some of them under an
 * earlier zxid would survive the truncation (as in ZOOKEEPER-4837).
 */
export class ServedSnapshot implements SnapshotSource {
  readonly zxid: Zxid;
  readonly #source: TreeSnapshotSource;
  readonly #server: DatabaseServer;
  readonly #served: () => DatabaseServer | undefined;

  constructor(server: DatabaseServer, served: () => DatabaseServer | undefined) {
    this.#server = server;
    this.#served = served;
    this.#source = server.database.snapshotSource();
    this.zxid = this.#source.zxid;
  }

  writeNext(out: JuteWriter, bytesMax: number): boolean {
    return this.#checked().writeNext(out, bytesMax);
  }

  digest(): ZxidDigest | undefined {
    return this.#checked().digest();
  }

  lastProcessedZxid(): Zxid {
    return this.#checked().lastProcessedZxid();
  }

  #checked(): TreeSnapshotSource {
    if (this.#served() === this.#server) return this.#source;
    this.#source.abandon();
    throw new SnapshotAbandonedError("the tree is not served any more");
  }
}
