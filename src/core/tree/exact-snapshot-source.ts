import { Fifo } from "../../base/fifo.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { CONFIG_PATH, parentOf } from "../../protocol/path.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { LoggedTxn, TxnBody } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type SnapshotDeps, TreeSnapshotSource } from "./snapshot-source.ts";
import { type ChangeSink, NO_NODE, type NodeRef, type ZxidDigest } from "./tree-types.ts";
import { ZnodeEncoder } from "./znode-encoder.ts";

/** The objects of one queued znode. */
const QUEUED_ZNODE_BYTES = 200;

/** What an exact snapshot needs beyond a fuzzy one. */
export interface ExactSnapshotDeps extends SnapshotDeps {
  ephemeralRowsOf(session: SessionId): Iterable<NodeRef>;
  /** Called when the queue grows beyond its largest size so far. If it throws, the snapshot is unusable. */
  grow(bytes: number): void;
}

/**
 * Serializes the tree exactly as it was at the start, while txns continue to be applied. Every txn must pass through
 * {@link beforeTxn}.
 *
 * A znode that is about to change is written ahead of the walk, after those of its ancestors that are still missing. So
 * parents precede their children, and the only copies are those that the reader has not taken yet.
 */
export class ExactSnapshotSource extends TreeSnapshotSource {
  readonly #parts: ExactSnapshotDeps;
  readonly #digest: ZxidDigest | undefined;
  readonly #encoder: ZnodeEncoder;
  readonly #queue = new Fifo<Uint8Array>();
  #queuedBytes = 0;
  #queuedBytesMax = 0;
  /** One bit for each row, set if its znode is written, queued or newer than the snapshot. */
  #settled = new Uint8Array(0);

  constructor(parts: ExactSnapshotDeps) {
    super(parts);
    this.#parts = parts;
    this.#digest = parts.digest();
    this.#encoder = new ZnodeEncoder(parts.store, parts.acls);
    // This znode can change without a txn.
    this.#preservePath(CONFIG_PATH);
  }

  /** The memory of the copies that the reader has not taken yet. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  override digest(): ZxidDigest | undefined {
    return this.#digest;
  }

  override lastProcessedZxid(): Zxid {
    return this.zxid;
  }

  override abandon(): void {
    super.abandon();
    this.#queue.drain();
  }

  /** Preserves what a txn will change, and returns the sink to apply it with. */
  beforeTxn({ header, body }: LoggedTxn, sink: ChangeSink): ChangeSink {
    this.#preserveFor(body, header.clientId);
    return {
      created: (path, aclId) => {
        this.takes(this.#parts.store.lookup(path));
        sink.created(path, aclId);
      },
      deleted: (path, aclId) => sink.deleted(path, aclId),
      dataChanged: (path, aclId) => sink.dataChanged(path, aclId),
      childrenChanged: (path, aclId) => sink.childrenChanged(path, aclId),
    };
  }

  protected override takes(row: NodeRef): boolean {
    if (this.#isSettled(row)) return false;
    const at = row >>> 3;
    if (at >= this.#settled.length) {
      const grown = new Uint8Array(2 * at + 1);
      grown.set(this.#settled);
      this.#settled = grown;
    }
    this.#settled[at]! |= 1 << (row & 7);
    return true;
  }

  protected override writeAhead(out: JuteWriter): boolean {
    const znode = this.#queue.shift();
    if (znode === undefined) return false;
    this.#queuedBytes -= znode.length + QUEUED_ZNODE_BYTES;
    out.writeRaw(znode);
    return true;
  }

  #isSettled(row: NodeRef): boolean {
    return ((this.#settled[row >>> 3] ?? 0) & (1 << (row & 7))) !== 0;
  }

  #preserveFor(body: TxnBody, session: SessionId): void {
    if (body.type === OpCode.multi) {
      for (const part of body.txns) this.#preserveFor(part, session);
    } else if (body.type === OpCode.closeSession) {
      for (const path of body.paths2Delete ?? []) this.#preservePath(path);
      for (const row of this.#parts.ephemeralRowsOf(session)) this.#preserve(row);
    } else if ("path" in body) this.#preservePath(body.path);
  }

  /** A create or a delete also changes the parent, even if the znode itself does not exist. */
  #preservePath(path: string | null): void {
    if (path === null) return;
    const { store } = this.#parts;
    const row = store.lookup(path);
    this.#preserve(row === NO_NODE ? store.lookup(parentOf(path) ?? path) : row);
  }

  #preserve(row: NodeRef): void {
    const missing: NodeRef[] = [];
    for (let at = row; at !== NO_NODE && !this.#isSettled(at); at = this.#parts.store.parent(at))
      missing.push(at);
    while (missing.length > 0) this.#enqueue(missing.pop()!);
  }

  #enqueue(row: NodeRef): void {
    this.takes(row);
    this.#encoder.add(row);
    const out = new JuteWriter(this.#encoder.length);
    this.#encoder.flush(out);
    this.#queue.push(out.bytes());
    this.#queuedBytes += out.length + QUEUED_ZNODE_BYTES;
    const growth = this.#queuedBytes - this.#queuedBytesMax;
    if (growth <= 0) return;
    this.#queuedBytesMax = this.#queuedBytes;
    this.#parts.grow(growth);
  }
}
