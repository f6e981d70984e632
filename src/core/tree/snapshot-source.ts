import type { JuteWriter } from "../../protocol/jute-writer.ts";
import { vector } from "../../protocol/record.ts";
import { ACL } from "../../protocol/records/data.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { AclCache, AclMapRow } from "./acl-cache.ts";
import type { ZxidDigest } from "./tree-types.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";
import { ZnodeEncoder } from "./znode-encoder.ts";
import type { ZnodeReader } from "./znode-reader.ts";
import type { RemovalObserver, ZnodeStore } from "./znode-store.ts";

export interface SnapshotDeps {
  readonly reader: ZnodeReader;
  readonly store: ZnodeStore;
  readonly acls: AclCache;
  readonly sessions: Iterable<{ readonly id: SessionId; readonly timeoutMs: number }>;
  readonly zxid: Zxid;
  lastProcessedZxid(): Zxid;
  /** Returns the tree's current digest, or undefined if digests are off. */
  digest(): ZxidDigest | undefined;
}

const ACLS = vector(ACL);
/** Znodes are encoded in batches of this size, which stay in the processor's cache until they are copied. */
const BATCH_BYTES = 16 * 1024;

/**
 * Serializes the tree in slices while txns continue to be applied. It implements the storage layer's `SnapshotSource`.
 * The layout is `sessions | ACL map | znodes | "/"` (storage-formats 3.1, 3.4).
 *
 * The sessions and the ACL map are captured at construction. Each znode is written as it is when the walk reaches it.
 * Znodes created after the start are skipped, because replay recreates them. As a result no path appears twice, even if
 * it is deleted and created again.
 */
export class TreeSnapshotSource implements RemovalObserver {
  readonly zxid: Zxid;
  readonly #parts: SnapshotDeps;
  readonly #sessions: { readonly id: SessionId; readonly timeoutMs: number }[];
  readonly #acls: AclMapRow[];
  /**
   * Znodes with a higher czxid were created after the snapshot started. This can be above the snapshot's zxid: a tree
   * loaded from a fuzzy snapshot without its log contains later znodes, which no replay would restore.
   */
  readonly #czxidMax: number;
  #sessionsWritten = -1;
  #aclsWritten = -1;
  /** The znode that is written next; NO_NODE when there is none left. */
  #next: NodeRef;
  #isDone = false;
  readonly #encoder: ZnodeEncoder;

  constructor(parts: SnapshotDeps) {
    this.#parts = parts;
    this.zxid = parts.zxid;
    this.#czxidMax = Math.max(parts.zxid, parts.store.czxidMax);
    this.#sessions = Array.from(parts.sessions);
    this.#acls = parts.acls.toMap();
    this.#encoder = new ZnodeEncoder(parts.store, parts.acls);
    this.#next = parts.store.root;
    parts.store.observe(this);
  }

  /** Appends about `bytesMax` more bytes to `out`. Returns true when everything has been written. */
  writeNext(out: JuteWriter, bytesMax: number): boolean {
    const end = out.length + bytesMax;
    do {
      if (this.#isDone) return true;
      this.#writePart(out, Math.min(end - out.length, BATCH_BYTES));
    } while (out.length < end);
    return this.#isDone;
  }

  digest(): ZxidDigest | undefined {
    return this.#parts.digest();
  }

  lastProcessedZxid(): Zxid {
    return this.#parts.lastProcessedZxid();
  }

  /** Cancels an unfinished walk. The source must not be used afterwards. */
  abandon(): void {
    this.#isDone = true;
    this.#parts.store.unobserve(this);
  }

  beforeRemoval(row: NodeRef): void {
    if (row === this.#next) this.#next = this.#parts.store.nextAfterSubtree(row, this.#parts.store.root);
  }

  /** Whether the walk writes the znode that it has reached. */
  protected takes(_row: NodeRef): boolean {
    return true;
  }

  /** Writes a znode that must precede the rest of the walk. Returns false if there is none. */
  protected writeAhead(_out: JuteWriter): boolean {
    return false;
  }

  #writePart(out: JuteWriter, bytesMax: number): void {
    if (this.#sessionsWritten < this.#sessions.length) this.#writeSession(out);
    else if (this.#aclsWritten < this.#acls.length) this.#writeAcl(out);
    else if (this.writeAhead(out)) return;
    else if (this.#next !== NO_NODE) this.#writeNodes(out, bytesMax);
    else {
      out.writeString("/");
      this.abandon();
    }
  }

  #writeSession(out: JuteWriter): void {
    if (this.#sessionsWritten < 0) {
      out.writeInt(this.#sessions.length);
    } else {
      const { id, timeoutMs } = this.#sessions[this.#sessionsWritten]!;
      out.writeInt64(id);
      out.writeInt(timeoutMs);
    }
    this.#sessionsWritten++;
  }

  #writeAcl(out: JuteWriter): void {
    if (this.#aclsWritten < 0) {
      out.writeInt(this.#acls.length);
    } else {
      const { id, acl } = this.#acls[this.#aclsWritten]!;
      out.writeLong(id);
      ACLS.write(out, acl);
    }
    this.#aclsWritten++;
  }

  #writeNodes(out: JuteWriter, bytesMax: number): void {
    const { reader, store } = this.#parts;
    const encoder = this.#encoder;
    let row = this.#next;
    do {
      if (reader.czxid(row) > this.#czxidMax) {
        // Siblings are in creation order, so all later siblings are new too and can be skipped.
        row = store.nextAfterSubtree(store.parent(row), store.root);
      } else {
        if (this.takes(row)) encoder.add(row);
        row = store.nextInWalk(row, store.root);
      }
    } while (row !== NO_NODE && encoder.length < bytesMax);
    this.#next = row;
    encoder.flush(out);
  }
}
