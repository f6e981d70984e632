import { Buffer } from "node:buffer";
import { batches } from "../../base/batches.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { Call } from "./call.ts";
import type { WatchRegistry, WatchTableName } from "./watch-registry.ts";

/**
 * The maximum size of the paths in one setWatches request. The Java client uses the same number, counted in characters.
 * A smaller `requestBytesMax` lowers it.
 */
const PATH_BYTES_MAX = 128 * 1024;
/** The size of a path's length prefix. */
const LENGTH_BYTES = 4;
/** The fixed size of a setWatches2 request: xid, type, zxid and the lengths of five lists. */
const FRAME_BYTES = 36;

/**
 * The bytes needed to re-register one watch, excluding its path. A watch is rejected if its re-registration would
 * exceed the request size limit.
 */
export const RE_REGISTRATION_BYTES: number = FRAME_BYTES + LENGTH_BYTES;

const TABLES: readonly WatchTableName[] = ["data", "exist", "child", "persistent", "recursive"];

/**
 * Builds the requests that restore all watches on a new connection (client-protocol 5.8). A batch without persistent
 * watches uses setWatches, which servers before 3.6 also support.
 */
export function reRegistration(registry: WatchRegistry, relativeZxid: Zxid, requestBytesMax: number): Call[] {
  const limits = {
    count: Number.POSITIVE_INFINITY,
    bytes: Math.min(PATH_BYTES_MAX, requestBytesMax - FRAME_BYTES),
    bytesOf: ([, path]: WatchedPath) => LENGTH_BYTES + Buffer.byteLength(path),
  };
  return Array.from(batches(watchedPaths(registry), limits), (paths) => request(paths, relativeZxid));
}

type WatchedPath = readonly [WatchTableName, string];

function* watchedPaths(registry: WatchRegistry): Generator<WatchedPath> {
  for (const table of TABLES) for (const path of registry.paths(table)) yield [table, path];
}

/** Builds the request that registers a single watch as of `zxid`. The watch fires for any change since that zxid. */
export function reRegistrationOf(table: WatchTableName, path: string, zxid: Zxid): Call {
  return request([[table, path]], zxid);
}

function request(paths: readonly WatchedPath[], relativeZxid: Zxid): Call {
  const lists: Record<WatchTableName, string[]> = {
    data: [],
    exist: [],
    child: [],
    persistent: [],
    recursive: [],
  };
  for (const [table, path] of paths) lists[table].push(path);
  const { data, exist, child, persistent, recursive } = lists;
  const isPersistent = persistent.length + recursive.length > 0;
  const oneShot = { relativeZxid, dataWatches: data, existWatches: exist, childWatches: child };
  const both = { ...oneShot, persistentWatches: persistent, persistentRecursiveWatches: recursive };
  return new Call(isPersistent ? OpCode.setWatches2 : OpCode.setWatches, null, {
    extra: isPersistent ? both : oneShot,
  });
}
