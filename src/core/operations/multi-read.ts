import { type BulkMultiOp, readBulkMulti } from "../../protocol/bulk-multi.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { readMultiRequest, writeMultiEnd, writePartHeader } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { writeListedNames, writeListedStat } from "../access/rules/unlisted.ts";
import { BULK_REPLY_BYTES_MAX } from "./bulk/dialect.ts";
import { serveZnodeInspection } from "./bulk/discovery.ts";
import { readable, writeDescendants, writeList } from "./bulk/lists.ts";
import { ReplyLimit } from "./bulk/reply-limit.ts";
import { steppedReadOperation } from "./define.ts";
import type { ReadContext } from "./operation.ts";
import { STAT_BYTES } from "./stat-writer.ts";

/**
 * The result size above which a multiRead is rejected. A 1 MB request could ask for a 1 MB znode thirty thousand times.
 */
export const MULTI_READ_BYTES_MAX: number = BULK_REPLY_BYTES_MAX;

/**
 * Runs several reads in one request. Each succeeds or fails independently. Apache's form has only getData and
 * getChildren, and sets no watch (client-protocol 3.3). Keeper's form has more reads, sets their watches, and reports a
 * failure differently.
 */
export const multiRead = steppedReadOperation("multiRead", function* (context, reader) {
  const { body } = context;
  const isKeeper = context.dialect.kind === "keeper";
  const { kind, ops } = isKeeper ? readBulkMulti(reader) : readMultiRequest(reader);
  if (kind === "write") {
    // This is the only error reply that has a body: an empty list of results.
    writeMultiEnd(body);
    return ErrorCode.MARSHALLINGERROR;
  }
  const { multiReadOpsMax, multiReadBytesMax } = context.options.limits;
  if (multiReadOpsMax > 0 && ops.length > multiReadOpsMax) return ErrorCode.BADARGUMENTS;
  const bodyStart = body.length;
  let resultBytes = 0;
  const limit = new ReplyLimit(context);
  const watching: BulkMultiOp[] = [];
  for (const op of ops) {
    const start = body.length;
    const type = op.type === OpCode.filteredList ? OpCode.getChildren2 : op.type;
    writePartHeader(body, type, ErrorCode.OK);
    const resultStart = body.length;
    const err = readPart(context, op, limit);
    if (err !== ErrorCode.OK) {
      body.reset(start);
      writePartHeader(body, isKeeper ? type : OpCode.error, err);
      if (!isKeeper) body.writeInt(err);
    } else resultBytes += Math.max(0, body.length - resultStart - uncountedBytes(type));
    if (multiReadBytesMax > 0 && resultBytes > multiReadBytesMax) {
      body.reset(bodyStart);
      return ErrorCode.BADARGUMENTS;
    }
    limit.require();
    const isWatchable = err === ErrorCode.OK || (err === ErrorCode.NONODE && op.type === OpCode.exists);
    if (isKeeper && isWatchable && "watch" in op && op.watch) watching.push(op);
    yield op.path;
  }
  writeMultiEnd(body);
  // The watches are set last, so that a request whose reply is too large has no effect.
  for (const { type, path } of watching) {
    if (type === OpCode.exists || type === OpCode.getData)
      context.watches.addDataWatch(context.connection, path!);
    else context.watches.addChildWatch(context.connection, path!);
    yield path;
  }
  return ErrorCode.OK;
});

/** Apache's limit counts neither the length field of a result nor its stat. */
function uncountedBytes(type: number): number {
  return type === OpCode.getChildren ? 4 : 4 + STAT_BYTES;
}

function readPart(context: ReadContext, op: BulkMultiOp, limit: ReplyLimit): ErrorCode {
  const { type } = op;
  if (type === OpCode.filteredList || type === OpCode.listWithData) return writeList(context, op, limit);
  if (type === OpCode.listRecursive) return writeDescendants(context, op, limit);
  if (type === OpCode.exists && op.path?.includes("\0")) return ErrorCode.BADARGUMENTS;
  const { body, tree } = context;
  const node = readable(context, op.path);
  if (node === ErrorCode.NONODE && type === OpCode.getData && serveZnodeInspection(context, op.path!))
    return ErrorCode.OK;
  if (node < 0) return node as ErrorCode;
  if (type === OpCode.getData) tree.writeData(node, body);
  else if (type !== OpCode.exists) writeListedNames(tree, node, op.path, body);
  if (type !== OpCode.getChildren) writeListedStat(tree, node, op.path, body);
  return ErrorCode.OK;
}
