import { writeFileSync } from "node:fs";
import { createPrng } from "../../src/base/prng.ts";
import { OPEN_ACL } from "../../src/core/tree/acl-cache.ts";
import { Database } from "../../src/core/tree/database.ts";
import { NO_CHANGE_SINK } from "../../src/core/tree/tree-types.ts";
import { Int64 } from "../../src/protocol/int64.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { type TxnBody, writeTxn } from "../../src/protocol/txn.ts";
import { nextZxid } from "../../src/protocol/zxid.ts";
import { logName, snapshotName } from "../../src/storage/directory/file-names.ts";
import { LOG_HEADER, LOG_HEADER_BYTES, writeRecord } from "../../src/storage/log/log-format.ts";
import { SnapshotEncoder } from "../../src/storage/snapshot/snapshot-format.ts";

/** The average length of a log with the default `snapCount`. */
const TXNS_PER_LOG = 75_000;
const SESSION = new Int64(1, 1);

/** What to generate. */
export interface LogShape {
  readonly bytes: number;
  readonly znodes: number;
  readonly dataBytes: number;
}

/**
 * Writes logs of random changes to the znodes `/app/n0`, `/app/n1` and so on, between two snapshots. Returns the number
 * of txns, and how often each znode was changed.
 */
export function writeLogs(
  directory: string,
  { bytes, znodes, dataBytes }: LogShape,
): { txns: number; versions: Int32Array } {
  const database = new Database({ hasDigest: false, hasExtendedTypes: false, emulate353TTLNodes: false });
  const [rng, writer, versions] = [createPrng(1), new JuteWriter(), new Int32Array(znodes)];
  const data = Buffer.alloc(dataBytes, "x");
  const apply = (body: TxnBody): Uint8Array => {
    const zxid = nextZxid(database.lastProcessedZxid);
    const header = { clientId: SESSION, cxid: 1, zxid, time: 1_700_000_000_000 + zxid, type: body.type };
    database.tree.apply(header, body, NO_CHANGE_SINK);
    writer.reset();
    writeTxn(writer, header, body, undefined);
    return writer.bytes();
  };
  const paths = Array.from(versions, (_, number) => `/app/n${number}`);
  const file = Buffer.alloc(TXNS_PER_LOG * (dataBytes + 100));
  file.set(LOG_HEADER);
  for (const path of ["/app", ...paths])
    apply({ type: OpCode.create, path, data, acl: OPEN_ACL, ephemeral: false, parentCVersion: -1 });
  // As after a purge, the oldest log contains the last txn of the oldest snapshot.
  writeFileSync(
    `${directory}/${logName(database.lastProcessedZxid)}`,
    file.subarray(0, writeRecord(file, LOG_HEADER_BYTES, writer.bytes())),
  );
  writeSnapshot(directory, database);
  for (let written = 0; written < bytes; ) {
    const name = logName(nextZxid(database.lastProcessedZxid));
    let end = LOG_HEADER_BYTES;
    for (let count = 0; count < TXNS_PER_LOG; count++) {
      const number = rng.below(znodes);
      end = writeRecord(
        file,
        end,
        apply({ type: OpCode.setData, path: paths[number]!, data, version: ++versions[number]! }),
      );
    }
    writeFileSync(`${directory}/${name}`, file.subarray(0, end));
    written += end;
  }
  writeSnapshot(directory, database);
  return { txns: database.lastProcessedZxid - znodes - 1, versions };
}

function writeSnapshot(directory: string, database: Database): void {
  const out = new JuteWriter();
  new SnapshotEncoder(database.snapshotSource(), { isLastZxidWritten: true }).step(out, Infinity);
  writeFileSync(`${directory}/${snapshotName(database.lastProcessedZxid, "")}`, out.bytes());
}
