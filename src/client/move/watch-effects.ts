// How a completed request has changed the watches of its connection. It mirrors the reads in `core/operations`.
import { readBulkMulti } from "../../protocol/bulk-multi.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { intAt } from "../../protocol/move-wire.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { LAST_PAGE } from "../../protocol/operations/bulk/reads.ts";
import { byOpcode } from "../../protocol/operations/by-opcode.ts";
import { WATCH_BITS, WatchBit } from "../../protocol/watch-set.ts";

export const REQUEST_HEADER_BYTES = 8;
export const REPLY_HEADER_BYTES = 16;
/** Where a request that begins with a path has its first character. */
export const PATH_AT: number = REQUEST_HEADER_BYTES + 4;

/** The watches that removeWatches removes, by its watcher type (client-protocol 5.7). */
const REMOVED = [0, WatchBit.children, WatchBit.data, WATCH_BITS, WatchBit.persistent, WatchBit.recursive];
/** The lists of setWatches2. setWatches has the first three. */
const LISTS = [WatchBit.data, WatchBit.data, WatchBit.children, WatchBit.persistent, WatchBit.recursive];
const replyCodecOf = byOpcode(({ reply }) => reply);

export interface WatchChanges {
  add(path: string, bits: number): void;
  remove(path: string, bits: number): void;
}

/**
 * Reports the changes that a request has made, given its reply.
 * @throws JuteError if either cannot be decoded
 */
export function applyWatchEffects(
  watches: WatchChanges,
  type: number,
  request: Uint8Array,
  reply: Uint8Array,
  err: number,
  isKeeperDialect: boolean,
): void {
  if (!setsWatch(type, err)) return;
  switch (type) {
    case OpCode.exists:
    case OpCode.getData:
    case OpCode.getChildren:
    case OpCode.getChildren2:
    case OpCode.filteredList:
    case OpCode.listWithData:
      if (request[afterPath(request)] !== 0) watches.add(pathOf(request), oneShotBitOf(type));
      break;
    case OpCode.getChildrenPaginated:
      // The flag follows three numbers, and only the last page sets the watch.
      if (request[afterPath(request) + 16] !== 0 && intAt(reply, reply.length - 4) === LAST_PAGE)
        watches.add(pathOf(request), WatchBit.children);
      break;
    case OpCode.addWatch: {
      const isRecursive = intAt(request, afterPath(request)) !== 0;
      watches.add(pathOf(request), isRecursive ? WatchBit.recursive : WatchBit.persistent);
      break;
    }
    case OpCode.removeWatches:
      watches.remove(pathOf(request), REMOVED[intAt(request, afterPath(request))] ?? 0);
      break;
    case OpCode.setWatches:
    case OpCode.setWatches2:
      addLists(watches, request, type === OpCode.setWatches ? 3 : LISTS.length);
      break;
    case OpCode.multiRead:
      if (isKeeperDialect) addParts(watches, request, reply);
      break;
    default:
      break;
  }
}

/** Decodes the path with which a request begins. @throws JuteError */
export function pathOf(request: Uint8Array): string {
  return readerAt(request, REQUEST_HEADER_BYTES).readString() ?? "";
}

export function readerAt(frame: Uint8Array, position: number): JuteReader {
  const reader = new JuteReader(frame, frame.length);
  reader.position = position;
  return reader;
}

function afterPath(request: Uint8Array): number {
  return PATH_AT + intAt(request, REQUEST_HEADER_BYTES);
}

function setsWatch(type: number, err: number): boolean {
  return err === ErrorCode.OK || (err === ErrorCode.NONODE && type === OpCode.exists);
}

function oneShotBitOf(type: number): number {
  return type === OpCode.exists || type === OpCode.getData ? WatchBit.data : WatchBit.children;
}

function addLists(watches: WatchChanges, request: Uint8Array, lists: number): void {
  const reader = readerAt(request, REQUEST_HEADER_BYTES);
  reader.readLong();
  for (const bits of LISTS.slice(0, lists))
    for (let left = reader.readCount(); left > 0; left--) watches.add(reader.readString() ?? "", bits);
}

function addParts(watches: WatchChanges, request: Uint8Array, reply: Uint8Array): void {
  const { ops } = readBulkMulti(readerAt(request, REQUEST_HEADER_BYTES));
  if (!ops.some((op) => "watch" in op && op.watch)) return;
  const results = readerAt(reply, REPLY_HEADER_BYTES);
  for (const op of ops) {
    results.readInt();
    results.readBoolean();
    const err = results.readInt();
    if (err === ErrorCode.OK) replyCodecOf(op.type)?.read(results);
    if ("watch" in op && op.watch && setsWatch(op.type, err)) watches.add(op.path!, oneShotBitOf(op.type));
  }
}
