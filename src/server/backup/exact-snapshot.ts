import type { Clock, Timer } from "../../base/ports.ts";
import type { Database, TxnObserver } from "../../core/tree/database.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { encodeTxn } from "../../protocol/txn.ts";
import { SnapshotDecoder } from "../../storage/snapshot/snapshot-decoder.ts";
import { type DatabaseServer, ServedSnapshot } from "../disk/served-snapshot.ts";
import type { StorageFactory } from "../disk/storage-factory.ts";

const SLICE_BYTES = 64 * 1024;
const TXNS_PER_TURN = 256;

/**
 * Copies the data at exactly one zxid, while the server continues serving.
 *
 * An ordinary snapshot is fuzzy: it can hold half of a multi, and only the log makes it consistent. A backup leaves the
 * server without the log. So we copy the tree, and apply the txns that came in the meantime to the copy.
 *
 * @throws SnapshotAbandonedError if `served` changes while the tree is copied
 */
export async function copyExactly(
  served: () => DatabaseServer,
  storageFactory: StorageFactory,
  { clock, timer }: { readonly clock: Clock; readonly timer: Timer },
): Promise<{ readonly copy: Database; readonly timeMs: number }> {
  const nextTurn = () => new Promise<void>((resolve) => timer.soon(resolve));
  const copy = storageFactory.createDatabase();
  const { txns, digest } = await copyFuzzily(served, copy, storageFactory.fieldBytesMax, nextTurn);
  const timeMs = clock.now().wallMs;
  copy.beginFuzziness();
  for (const [index, txn] of txns.entries()) {
    copy.replay(txn);
    if (index % TXNS_PER_TURN === 0) await nextTurn();
  }
  copy.endFuzziness();
  if (!copy.tree.treeDigest().equals(digest)) throw new Error("the copy of the tree differs from the tree");
  return { copy, timeMs };
}

/** Returns the txns that were applied during the copy, and the digest of the tree after them. */
async function copyFuzzily(
  served: () => DatabaseServer,
  copy: Database,
  fieldBytesMax: number,
  nextTurn: () => Promise<void>,
) {
  const { database } = served();
  const source = new ServedSnapshot(served(), served);
  const decoder = new SnapshotDecoder(copy, { isBare: true, fieldBytesMax });
  const slice = new JuteWriter(2 * SLICE_BYTES);
  const txns: Uint8Array[] = [];
  const collect: TxnObserver = (txn, sink) => {
    txns.push(encodeTxn(txn));
    return sink;
  };
  database.observers.add(collect);
  try {
    for (let isDone = false; !isDone; slice.reset()) {
      await nextTurn();
      isDone = source.writeNext(slice, SLICE_BYTES);
      decoder.take(slice.bytes());
    }
  } finally {
    database.observers.delete(collect);
  }
  copy.snapshotLoaded(source.zxid);
  return { txns, digest: database.tree.treeDigest() };
}
