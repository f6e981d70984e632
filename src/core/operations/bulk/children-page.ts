import { ErrorCode } from "../../../protocol/error-code.ts";
import { JuteError } from "../../../protocol/jute-reader.ts";
import { ChildrenPageRequest, LAST_PAGE } from "../../../protocol/operations/bulk/reads.ts";
import { unlistedChildOf, writeListedStat } from "../../access/rules/unlisted.ts";
import { readOperation } from "../define.ts";
import { readable } from "./lists.ts";
import { REPLY_FRAME_BYTES } from "./reply-limit.ts";

/**
 * Replies with a page of children, oldest first. It ends at `maxReturned` names, or before the reply would exceed
 * `jute.maxbuffer`. The watch is set only with the last page.
 */
export const getChildrenPaginated = readOperation("getChildrenPaginated", (context, reader) => {
  const { path, maxReturned, minCzxid, czxidOffset, watch } = ChildrenPageRequest.read(reader);
  if (maxReturned <= 0 || czxidOffset < 0) return ErrorCode.BADARGUMENTS;
  const parent = readable(context, path);
  if (parent < 0) return parent as ErrorCode;
  const { tree, body, options, dialect } = context;
  const countAt = body.length;
  const end = countAt + Math.min(options.frameBytesMax, dialect.replyBytesMax) - REPLY_FRAME_BYTES;
  body.writeInt(0);
  let count = 0;
  let czxid = minCzxid;
  let offset = 0;
  let isLast = true;
  const unlisted = unlistedChildOf(tree, path);
  tree.visitChildrenByAge(parent, minCzxid, (child) => {
    if (child === unlisted) return true;
    if (tree.czxid(child) !== czxid) {
      czxid = tree.czxid(child);
      offset = 0;
    }
    if (czxid !== minCzxid || offset >= czxidOffset) {
      isLast = count < maxReturned && body.length + 4 + tree.nameLength(child) <= end;
      if (!isLast) return false;
      tree.writeName(child, body);
      count++;
    }
    offset++;
    return true;
  });
  // An empty page would make the client request the same position forever.
  if (count === 0 && !isLast) throw new JuteError("a name that does not fit into a page");
  body.setInt(countAt, count);
  context.countRead(path!, body.length - countAt - 4 * (count + 1));
  writeListedStat(tree, parent, path, body);
  body.writeLong(isLast ? LAST_PAGE : czxid);
  body.writeInt(isLast ? LAST_PAGE : offset);
  if (isLast && watch) context.watches.addChildWatch(context.connection, path!);
  return ErrorCode.OK;
});
