// How much work an action may put into one request. A server closes the connection if a request exceeds its
// jute.maxbuffer, so a server that does not report that limit gets a request for each znode.
import { batches } from "../base/batches.ts";
import { type Client, KeeperError, MisuseError } from "../client/index.ts";
import type { BatchInspection } from "../protocol/inspection.ts";
import { mayHaveWritten } from "./operation.ts";

/** Keeps a txn short, and far below the usual limit, which may be lower on the leader than on the client's server. */
const BYTES_MAX = 128 * 1024;

/**
 * Splits items into groups that each fit into one request. Without limits, each item is a group of its own.
 * @param bytesOf the size of an item in a request, including the chroot of its paths
 */
export function groupsOf<T>(
  items: readonly T[],
  limits: BatchInspection | undefined,
  count: number,
  bytesOf: (item: T) => number,
): T[][] {
  if (limits === undefined) return items.map((item) => [item]);
  return [...batches(items, { count, bytes: Math.min(BYTES_MAX, limits.requestBytesMax / 2), bytesOf })];
}

/** The size of a path in a request. */
export function pathBytes({ chroot = "" }: Partial<Pick<Client, "chroot">>, path: string): number {
  return Buffer.byteLength(chroot) + Buffer.byteLength(path);
}

/**
 * For `catch`: ignores a failure of a multi that single writes may avoid or explain, and that has written nothing. The
 * server has rejected one of its operations then, or it exceeds the client's own limit.
 */
export function ignoreRefusal(error: unknown): undefined {
  if (error instanceof MisuseError && error.settingProblem?.code === "REQUEST_TOO_LARGE") return;
  if (!(error instanceof KeeperError) || error.index === undefined || mayHaveWritten(error)) throw error;
}
