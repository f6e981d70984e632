// A write stamps its zxid on its znode or on the parent, and those stamps only grow. An older stamp in a leader's
// snapshot therefore proves that its history lacks the write, even without a lineage.
import type { DataTree } from "../../core/tree/data-tree.ts";
import { NO_NODE } from "../../core/tree/tree-types.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { parentOf } from "../../protocol/path.ts";
import { decodeTxn, type TxnBody } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { readLog } from "../../storage/log/log-reader.ts";
import type { DataFiles } from "../../storage/repair/log-hole.ts";

/** How many of the last committed txns are compared. */
const RECORDS_MAX = 10_000;

/**
 * Whether the leader's tree lacks one of the last txns up to `committed` in the member's log. False proves nothing,
 * because a later write to the same znode hides the loss.
 */
export async function lacksCommittedWrite(
  { disk, directory, recordBytesMax }: DataFiles,
  committed: Zxid,
  leader: DataTree,
): Promise<boolean> {
  const range = { from: Math.max(1, committed - RECORDS_MAX) as Zxid, through: committed };
  try {
    for await (const records of readLog({ disk, directory: directory.logDir, recordBytesMax, ...range }))
      if (records.some(({ zxid, bytes }) => isMissing(decodeTxn(bytes, bytes.length).body, zxid, leader)))
        return true;
  } catch {
    // Unreadable files are no evidence, and must not prevent the install that replaces them.
  }
  return false;
}

function isMissing(body: TxnBody, zxid: Zxid, leader: DataTree): boolean {
  if (body.type === OpCode.multi)
    return (
      body.txns.every(({ type }) => type !== OpCode.error) &&
      body.txns.some((txn) => isMissing(txn, zxid, leader))
    );
  const isUpdate = body.type === OpCode.setData;
  if (!(isUpdate || body.type === OpCode.delete || "parentCVersion" in body) || body.path === null)
    return false;
  const node = leader.lookup(isUpdate ? body.path : (parentOf(body.path) ?? "/"));
  return node !== NO_NODE && leader.stat(node)[isUpdate ? "mzxid" : "pzxid"] < zxid;
}
