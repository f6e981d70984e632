import { batches } from "../../base/batches.ts";
import { inParallel } from "../../base/concurrency.ts";
import type { BasicCalls } from "../basic-calls.ts";
import type { CallOptions } from "../call-options.ts";
import type { WriteOp } from "../operations.ts";
import type { AclResult, GetResult } from "../types.ts";
import type { ServerOffer } from "./server-offer.ts";

/** Limits on the calls that one bulk call has in flight, and on their paths. They keep the server busy but not flooded. */
const CALLS_MAX = 1000;
const PATH_BYTES_MAX = 1024 * 1024;
/** The most that an operation adds to its path in a multi. */
const OPERATION_BYTES = 40;

/** What the bulk calls are built from: the server's bulk operations, and ordinary calls to fall back on. */
export interface BulkContext {
  readonly client: BasicCalls & {
    readonly chroot: string;
    get(path: string, options: CallOptions): Promise<GetResult>;
    getAcl(path: string, options: CallOptions): Promise<AclResult>;
    multi(operations: readonly WriteOp[], options: CallOptions): Promise<unknown>;
  };
  readonly offer: ServerOffer;
  readonly pendingCallsMax: number;
  readonly requestBytesMax: number;
}

/** Runs `work` for every path concurrently, and resolves with the results in order. */
export async function forEachPath<R>(
  { pendingCallsMax }: BulkContext,
  paths: readonly string[],
  work: (path: string) => Promise<R>,
  callsMax: number = CALLS_MAX,
): Promise<R[]> {
  const longest = paths.reduce((length, path) => Math.max(length, path.length), 1);
  // Half of the pending calls are left to the application.
  const limit = Math.min(callsMax, Math.ceil(pendingCallsMax / 2), Math.ceil(PATH_BYTES_MAX / longest));
  return inParallel(paths, work, limit);
}

/** Splits paths into batches that each fit into one multi or multiRead. */
export function requestBatches(
  { client, requestBytesMax }: BulkContext,
  paths: readonly string[],
): Iterable<string[]> {
  const bytesOf = (path: string): number => OPERATION_BYTES + 3 * (client.chroot.length + path.length);
  return batches(paths, { count: CALLS_MAX, bytes: requestBytesMax, bytesOf });
}
