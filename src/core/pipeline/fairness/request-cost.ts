/**
 * The cost of requests. The core has no clock, so it counts work and converts that into microseconds of a typical
 * processor. Only the proportions matter for fairness.
 */
import { OpCode } from "../../../protocol/opcode.ts";
import type { TxnBody } from "../../../protocol/txn.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import { NO_NODE } from "../../tree/tree-types.ts";
import type { Request } from "../connections/connection.ts";
import { firstPathOf, partsOfRequest, type RequestPart } from "./request-paths.ts";

const READ_MICROS = 1;
const CHANGE_MICROS = 4;
/** A watch event usually needs a write to a socket of its own. */
const EVENT_MICROS = 4;
const VISITS_PER_MICRO = 40;
/** Copying into the output, and from there to the socket. */
const SENT_BYTES_PER_MICRO = 2048;
/** Decoding, digesting and logging. */
const WRITTEN_BYTES_PER_MICRO = 512;
/** Requests that are lists of paths, each of which is decoded and looked up. */
const PATH_BYTES_PER_MICRO = 48;
/** Replies that are encoded znode by znode. */
const ENCODED_BYTES_PER_MICRO = 256;
/** A typical name in a list, and the guess for a list with data or with descendants. */
const CHILD_BYTES = 32;
const UNKNOWN_REPLY_BYTES = 64 * 1024;
/** The header and the stat of one result of a multi-read. */
const PART_BYTES = 81;

/** The cost of a read that visited this many znodes besides its own. */
export function readCost({ operation, frame }: Request, replyBytes: number, visits: number): number {
  const cost = READ_MICROS + replyBytes / SENT_BYTES_PER_MICRO + visits / VISITS_PER_MICRO;
  switch (operation.type) {
    case OpCode.getData:
      return cost;
    case OpCode.multi:
      // A trial.
      return cost + (CHANGE_MICROS * frame.length) / PATH_BYTES_PER_MICRO;
    case OpCode.multiRead:
    case OpCode.setWatches:
    case OpCode.setWatches2:
      return cost + frame.length / PATH_BYTES_PER_MICRO;
    case OpCode.getEphemerals:
    case OpCode.getChildrenPaginated:
    case OpCode.filteredList:
    case OpCode.listWithData:
    case OpCode.listRecursive:
      return cost + replyBytes / ENCODED_BYTES_PER_MICRO;
    default:
      return cost;
  }
}

/** The cost of a write that fired this many watch events. */
export function writeCost({ frame }: Request, body: TxnBody, events: number): number {
  return CHANGE_MICROS * changesOf(body) + frame.length / WRITTEN_BYTES_PER_MICRO + events * EVENT_MICROS;
}

function changesOf(body: TxnBody): number {
  if (body.type === OpCode.multi) return 1 + body.txns.length;
  return body.type === OpCode.closeSession ? 1 + (body.paths2Delete?.length ?? 0) : 1;
}

/** Estimates the cost of a read before it runs. Infinity if that cannot be known without running it. */
export function expectedCost(request: Request, tree: DataTree): number {
  switch (request.operation.type) {
    case OpCode.getData:
      return readCost(request, sizeAt(firstPathOf(request), tree, "dataLength"), 0);
    case OpCode.getChildren:
    case OpCode.getChildren2:
    case OpCode.filteredList:
      return readCost(request, 0, sizeAt(firstPathOf(request), tree, "numChildren"));
    case OpCode.multiRead:
    case OpCode.getAllChildrenNumber:
    case OpCode.getEphemerals:
    case OpCode.getChildrenPaginated:
    case OpCode.listWithData:
    case OpCode.listRecursive:
      return Number.POSITIVE_INFINITY;
    default:
      return readCost(request, 0, 0);
  }
}

/** Estimates the size of a reply before its read runs. */
export function expectedReplyBytes(request: Request, tree: DataTree): number {
  const { type } = request.operation;
  if (type !== OpCode.multiRead) return expectedPartBytes({ type, path: firstPathOf(request) }, tree);
  return partsOfRequest(request).reduce((sum, part) => sum + PART_BYTES + expectedPartBytes(part, tree), 0);
}

function expectedPartBytes({ type, path }: RequestPart, tree: DataTree): number {
  switch (type) {
    case OpCode.getData:
      return sizeAt(path, tree, "dataLength");
    case OpCode.getChildren:
    case OpCode.getChildren2:
    case OpCode.getChildrenPaginated:
    case OpCode.filteredList:
      return sizeAt(path, tree, "numChildren") * CHILD_BYTES;
    case OpCode.listWithData:
    case OpCode.listRecursive:
    case undefined:
      return UNKNOWN_REPLY_BYTES;
    default:
      return 0;
  }
}

function sizeAt(path: string | undefined, tree: DataTree, size: "dataLength" | "numChildren"): number {
  const node = path === undefined ? NO_NODE : tree.lookup(path);
  return node === NO_NODE ? 0 : tree[size](node);
}
