import { ErrorCode } from "../../protocol/error-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { isRulePath } from "../../protocol/rules.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import { checkMarkerWrite } from "../access/redaction-writes.ts";
import { isRedactionPath } from "../access/redactions.ts";
import { Perms } from "../auth/perms.ts";
import { TREE_FULL } from "../memory/txn-growth.ts";
import { validatePath } from "../tree/path.ts";
import type { Prepared } from "../tree/tree-types.ts";
import { writeOperation } from "./define.ts";
import type { PrepareContext } from "./operation.ts";
import { writeStat } from "./stat-writer.ts";
import { isExpectedVersion, nextVersion } from "./versions.ts";

/** Validates a setData and records its changes. Returns the txn, or the first error in client-protocol 4.3 order. */
export function prepareSetData(
  context: PrepareContext,
  path: string | null,
  data: Uint8Array | null,
  version: number,
): (TxnBody & Prepared) | ErrorCode {
  const sessionErr = context.checkSession();
  if (sessionErr !== ErrorCode.OK) return sessionErr;
  if (path === null || validatePath(path) !== undefined) return ErrorCode.BADARGUMENTS;
  if (!context.mayWrite(path)) return ErrorCode.NOAUTH;
  // A rule is replaced and never edited, so that its author and time stay true.
  if (isRulePath(path)) return ErrorCode.BADARGUMENTS;
  const node = context.changes.find(path);
  if (node === undefined) return ErrorCode.NONODE;
  if (!context.accessControl.allows(node.acl, Perms.WRITE, context.ids)) return ErrorCode.NOAUTH;
  if (isRedactionPath(path)) {
    const markerErr = checkMarkerWrite(context, path, data, true);
    if (markerErr !== ErrorCode.OK) return markerErr;
  }
  const dataLength = data === null ? 0 : data.length;
  const bytesDelta = dataLength - node.dataLength;
  if (bytesDelta !== 0 && context.exceedsQuota(path, 0, bytesDelta)) return ErrorCode.QUOTAEXCEEDED;
  if (!isExpectedVersion(version, node.version)) return ErrorCode.BADVERSION;
  if (!context.growth.hasRoomForData(node, dataLength)) return TREE_FULL;
  const { changes } = context;
  changes.change(node);
  node.data = data;
  node.dataLength = dataLength;
  node.version = nextVersion(node.version);
  node.mzxid = context.zxid;
  node.mtime = context.timeMs;
  changes.changed(node);
  return { type: OpCode.setData, path, data, version: node.version, contentCrc: node.contentCrc };
}

/** Replaces a znode's data and replies with its new Stat. */
export const setData = writeOperation("setData", {
  prepare(context, reader) {
    const path = reader.readString();
    const data = reader.readBuffer();
    return prepareSetData(context, path, data, reader.readInt());
  },
  respond(result, body) {
    writeStat(body, result.stat!);
  },
});
