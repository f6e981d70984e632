/** Without a log between two trees, their znodes still record when they were last changed. */

import { OpCode } from "../../protocol/opcode.ts";
import { isBelowZookeeper } from "../../protocol/path.ts";
import type { TxnHeader } from "../../protocol/records/txn.ts";
import { decodeTxn, type TxnBody } from "../../protocol/txn.ts";
import { SnapshotDecoder } from "../../storage/snapshot/snapshot-decoder.ts";
import type { SnapshotSink } from "../../storage/snapshot/snapshot-port.ts";
import type { BackupArchive, Part } from "../backup-archive.ts";
import type { Chunks } from "../format/byte-stream.ts";
import { decodeTxns } from "../format/txn-stream.ts";
import { counted } from "../progress.ts";
import { FIELD_BYTES_MAX } from "../snapshot-stream.ts";
import type { Source } from "../source.ts";
import { storedParent, storedPath } from "./changed-paths.ts";
import { PathKey } from "./path-table.ts";

/** Two histories differ at their ends, so the newest changes suffice, and the memory is constant. */
const CHANGES_KEPT = 1000;
const STEP = "Comparing the tree with the last backup";

/** The last change of one field of a znode: its `czxid`, `mzxid` or `pzxid`. The last has no time, and uses 0. */
interface Change {
  readonly path: string;
  readonly field: "creation" | "data" | "children";
  readonly zxid: number;
  readonly time: number;
}

/**
 * Whether the source's tree and a verified series cannot be two states of one history. Whatever the later tree has not
 * changed since the zxid of the earlier one must be the same in both. Later writes can erase that evidence.
 */
export async function contradicts(
  source: Source,
  archive: BackupArchive,
  chain: readonly Part[],
): Promise<boolean> {
  const full = chain[0]!;
  const last = chain.at(-1)!;
  const { zxid } = await source.checkpoint();
  const earlier = new LastChanges(Math.min(zxid, last.to.zxid));
  const readSource = async (use: (change: Change) => void): Promise<number> => {
    const { checkpoint, chunks, close } = await source.snapshot();
    await readSnapshot(counted(chunks, STEP, checkpoint.snapshotBytes, archive.progress), use).finally(close);
    return checkpoint.zxid;
  };
  if (zxid < full.to.zxid) {
    // The source may have passed the backup meanwhile.
    if ((await readSource((change) => earlier.add(change))) > full.to.zxid)
      return contradicts(source, archive, chain);
    await readSnapshot(archive.read(full, STEP), (change) => earlier.compare(change));
    return earlier.isContradicted;
  }
  await readSnapshot(archive.read(full, STEP), (change) => earlier.add(change));
  for (const part of chain.slice(1)) {
    for await (const bytes of decodeTxns(archive.read(part, STEP), archive.store.where(part.name))) {
      const { header, body } = decodeTxn(bytes, FIELD_BYTES_MAX);
      for (const change of changesOf(header, body)) earlier.add(change);
    }
  }
  await readSource((change) => earlier.compare(change));
  return earlier.isContradicted;
}

/** The newest changes of a tree up to a zxid. */
class LastChanges {
  isContradicted = false;
  readonly #zxid: number;
  readonly #key = new PathKey();
  #changes = new Map<string, Pick<Change, "zxid" | "time">>();
  /** Changes up to this zxid are not kept. */
  #floor = 0;

  constructor(zxid: number) {
    this.#zxid = zxid;
  }

  add(change: Change): void {
    const { zxid, time } = change;
    if (zxid <= this.#floor || zxid > this.#zxid) return;
    this.#changes.set(this.#keyOf(change), { zxid, time });
    if (this.#changes.size < 2 * CHANGES_KEPT) return;
    const newest = [...this.#changes].sort(([, a], [, b]) => b.zxid - a.zxid);
    this.#floor = newest[CHANGES_KEPT]![1].zxid;
    this.#changes = new Map(newest.slice(0, CHANGES_KEPT));
  }

  /** Compares a change that a later tree records. */
  compare(change: Change): void {
    const { path, field, zxid, time } = change;
    // Servers change the membership and the quota statistics without a txn.
    if (zxid > this.#zxid || isBelowZookeeper(path)) return;
    const known = this.#changes.get(this.#keyOf(change));
    // The end of a session can delete children that its txn does not list.
    if (field === "children") this.isContradicted ||= known !== undefined && zxid < known.zxid;
    else this.isContradicted ||= known ? known.zxid !== zxid || known.time !== time : zxid > this.#floor;
  }

  #keyOf({ path, field }: Change): string {
    const { high, low } = this.#key.of(path);
    return `${field} ${high} ${low}`;
  }
}

async function readSnapshot(chunks: Chunks, use: (change: Change) => void): Promise<void> {
  const sink: SnapshotSink = {
    session() {},
    acl() {},
    digest() {},
    node(path, _data, _aclId, { czxid, ctime, mzxid, mtime, pzxid }) {
      use({ path, field: "creation", zxid: czxid, time: ctime });
      use({ path, field: "data", zxid: mzxid, time: mtime });
      use({ path, field: "children", zxid: pzxid, time: 0 });
    },
  };
  const decoder = new SnapshotDecoder(sink, { fieldBytesMax: FIELD_BYTES_MAX });
  for await (const chunk of chunks) decoder.push(chunk);
  decoder.finish();
}

function* changesOf(header: TxnHeader, body: TxnBody): Generator<Change> {
  if (body.type === OpCode.multi && !body.txns.some(({ type }) => type === OpCode.error))
    for (const part of body.txns) yield* changesOf(header, part);
  if (!("path" in body) || body.path === null) return;
  const { zxid, time } = header;
  const path = storedPath(body.path);
  const parent = storedParent(body.path);
  const isCreation = "parentCVersion" in body;
  const isDeletion = body.type === OpCode.delete || body.type === OpCode.deleteContainer;
  if (isCreation) yield { path, field: "creation", zxid, time };
  if (isCreation || body.type === OpCode.setData) yield { path, field: "data", zxid, time };
  if ((isCreation || isDeletion) && parent !== undefined)
    yield { path: parent, field: "children", zxid, time: 0 };
}
