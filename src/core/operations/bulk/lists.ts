import { ErrorCode } from "../../../protocol/error-code.ts";
import {
  FilteredListRequest,
  ListFilter,
  ListWithDataRequest,
  SubtreeRequest,
} from "../../../protocol/operations/bulk/reads.ts";
import type { ValueOf } from "../../../protocol/record.ts";
import { Stat } from "../../../protocol/records/data.ts";
import { unlistedChildOf, writeListedStat } from "../../access/rules/unlisted.ts";
import { Perms } from "../../auth/perms.ts";
import { childOf } from "../../tree/path.ts";
import { NO_NODE, type NodeRef } from "../../tree/tree-types.ts";
import { readOperation } from "../define.ts";
import type { ReadContext } from "../operation.ts";
import { ReplyLimit } from "./reply-limit.ts";

const LENGTH_BYTES = 4;

/** Returns the znode if the client may read it, or else a negative error code. */
export function readable(context: ReadContext, path: string | null): NodeRef | ErrorCode {
  if (path === null) return ErrorCode.MARSHALLINGERROR;
  if (!context.mayRead(path)) return ErrorCode.NOAUTH;
  const node = context.tree.lookup(path);
  if (node === NO_NODE) return ErrorCode.NONODE;
  return context.allows(node, Perms.READ) ? node : ErrorCode.NOAUTH;
}

type ListRequest = ValueOf<typeof FilteredListRequest> | ValueOf<typeof ListWithDataRequest>;

/** Writes the reply to a filtered list, or nothing if it fails. The caller sets the watch. */
export function writeList(context: ReadContext, request: ListRequest, limit: ReplyLimit): ErrorCode {
  const { tree, body } = context;
  const { path, filter } = request;
  if (filter > ListFilter.ephemeral) return ErrorCode.BADARGUMENTS;
  const parent = readable(context, path);
  if (parent < 0) return parent as ErrorCode;
  const hasVectors = "withStat" in request;
  const withStat = hasVectors && request.withStat;
  const withData = hasVectors && request.withData;
  const revealsChildren = filter !== ListFilter.all || withStat || withData;
  const fixedBytes = LENGTH_BYTES + (withStat ? Stat.bytesMin : 0) + (withData ? LENGTH_BYTES : 0);
  // A list that cannot fit fails before it is walked.
  if (filter === ListFilter.all) limit.require(tree.numChildren(parent) * (fixedBytes + 1));
  const isRuled = revealsChildren && context.access.set.deniesReads;
  const children: NodeRef[] = [];
  const unlisted = unlistedChildOf(tree, path);
  let bytes = 0;
  for (let child = tree.firstChild(parent); child !== NO_NODE; child = tree.nextSibling(child)) {
    if (child === unlisted) continue;
    if (revealsChildren && !context.allows(child, Perms.READ)) return ErrorCode.NOAUTH;
    if (isRuled && !context.mayRead(childOf(path!, tree.nameOf(child)))) return ErrorCode.NOAUTH;
    if (
      filter !== ListFilter.all &&
      (tree.ownerKind(child) === "session") !== (filter === ListFilter.ephemeral)
    )
      continue;
    bytes += fixedBytes + tree.nameLength(child) + (withData ? tree.dataLength(child) : 0);
    limit.require(bytes);
    children.push(child);
  }
  body.writeInt(children.length);
  for (const child of children) tree.writeName(child, body);
  writeListedStat(tree, parent, path, body);
  if (hasVectors) {
    body.writeInt(withStat ? children.length : 0);
    if (withStat) for (const child of children) tree.writeStat(child, body);
    body.writeInt(withData ? children.length : 0);
    if (withData) for (const child of children) tree.writeData(child, body);
  }
  context.countRead(path!, bytes - fixedBytes * children.length);
  return ErrorCode.OK;
}

/**
 * Writes the paths of the readable descendants, level by level, or nothing if it fails. The list ends without a mark at
 * the request's limit, so a reply that is too large has to fail: a shorter list would look complete.
 */
export function writeDescendants(
  context: ReadContext,
  request: ValueOf<typeof SubtreeRequest>,
  limit: ReplyLimit,
): ErrorCode {
  const { tree, body } = context;
  const top = readable(context, request.path);
  if (top < 0) return top as ErrorCode;
  const countMax = request.limit >>> 0;
  const countAt = body.length;
  body.writeInt(0);
  let count = 0;
  const parents = [{ node: top as NodeRef, path: request.path! }];
  for (const parent of parents) {
    const unlisted = unlistedChildOf(tree, parent.path);
    let child = tree.firstChild(parent.node);
    for (; child !== NO_NODE && count < countMax; child = tree.nextSibling(child)) {
      if (child === unlisted || !context.allows(child, Perms.READ)) continue;
      const path = childOf(parent.path, tree.nameOf(child));
      if (!context.mayRead(path)) continue;
      body.writeString(path);
      limit.require();
      count++;
      if (tree.numChildren(child) > 0) parents.push({ node: child, path });
    }
  }
  body.setInt(countAt, count);
  context.countRead(request.path!, body.length - countAt - LENGTH_BYTES * (count + 1));
  return ErrorCode.OK;
}

function list(context: ReadContext, request: ListRequest): ErrorCode {
  const err = writeList(context, request, new ReplyLimit(context));
  if (err === ErrorCode.OK && request.watch) context.watches.addChildWatch(context.connection, request.path!);
  return err;
}

export const filteredList = readOperation("filteredList", (context, reader) =>
  list(context, FilteredListRequest.read(reader)),
);
export const listWithData = readOperation("listWithData", (context, reader) =>
  list(context, ListWithDataRequest.read(reader)),
);
export const listRecursive = readOperation("listRecursive", (context, reader) =>
  writeDescendants(context, SubtreeRequest.read(reader), new ReplyLimit(context)),
);
