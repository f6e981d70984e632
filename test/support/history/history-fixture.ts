import { Database } from "../../../src/core/tree/database.ts";
import { NO_CHANGE_SINK } from "../../../src/core/tree/tree-types.ts";
import { HistoryReader, type HistoryReaderOptions } from "../../../src/history/history-reader.ts";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import { encodeTxn, type LoggedTxn } from "../../../src/protocol/txn.ts";
import { SnapshotEncoder } from "../../../src/storage/snapshot/snapshot-format.ts";
import { logBytes, newDisk } from "../data/storage.ts";

/** A data directory on the memory disk, whose files a test writes one by one. */
export class HistoryFixture {
  readonly disk = newDisk();
  readonly directory = {
    dataDir: "/",
    dataLogDir: "/",
    snapDir: "/d",
    logDir: "/d",
    release: async () => {},
  };

  reader(options: Partial<HistoryReaderOptions> = {}): HistoryReader {
    return new HistoryReader({ disk: this.disk, directory: this.directory, savesIndex: true, ...options });
  }

  log(txns: readonly LoggedTxn[]): this {
    const bytes = logBytes([...txns.keys()], (at) => encodeTxn(txns[at]!));
    this.disk.put(`/d/log.${txns[0]!.header.zxid.toString(16)}`, Buffer.concat([bytes, Buffer.alloc(100)]));
    return this;
  }

  /** A snapshot after `txns`. One of `meanwhile` is applied after each of its entries, which makes it very fuzzy. */
  snapshot(txns: readonly LoggedTxn[], meanwhile: readonly LoggedTxn[] = [], statesItsEnd = true): this {
    const database = new Database({
      hasDigest: statesItsEnd,
      hasExtendedTypes: true,
      emulate353TTLNodes: false,
    });
    for (const txn of txns) database.applyTxn(txn, NO_CHANGE_SINK);
    const source = database.snapshotSource();
    const encoder = new SnapshotEncoder(source, { isLastZxidWritten: false });
    const out = new JuteWriter();
    for (let at = 0; !encoder.step(out, 1); at++)
      if (at < meanwhile.length) database.applyTxn(meanwhile[at]!, NO_CHANGE_SINK);
    this.disk.put(`/d/snapshot.${source.zxid.toString(16)}`, out.bytes());
    return this;
  }
}
