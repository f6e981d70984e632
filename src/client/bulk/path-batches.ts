import { batches } from "../../base/batches.ts";
import { inParallel } from "../../base/concurrency.ts";
import type { CallContext } from "../call-context.ts";

/** Limits on the calls that one bulk call has in flight, and on their paths. They keep the server busy but not flooded. */
const CALLS_MAX = 1000;
const PATH_BYTES_MAX = 1024 * 1024;
/** The most that an operation adds to its path in a multi. */
const OPERATION_BYTES = 40;

/** Runs `work` for every path concurrently, and resolves with the results in order. */
export async function forEachPath<R>(
  { settings }: CallContext,
  paths: readonly string[],
  work: (path: string) => Promise<R>,
): Promise<R[]> {
  const longest = paths.reduce((length, path) => Math.max(length, path.length), 1);
  // Half of the pending calls are left to the application.
  const limit = Math.min(
    CALLS_MAX,
    Math.ceil(settings.pendingCallsMax / 2),
    Math.ceil(PATH_BYTES_MAX / longest),
  );
  return inParallel(paths, work, limit);
}

/** The context for each of two steps that run at the same time, so that they share the limit of {@link forEachPath}. */
export function withHalfOfCalls(context: CallContext): CallContext {
  const { settings } = context;
  return { ...context, settings: { ...settings, pendingCallsMax: Math.ceil(settings.pendingCallsMax / 2) } };
}

/** Splits paths into batches that each fit into one multi or multiRead. */
export function requestBatches(
  { client, settings }: CallContext,
  paths: readonly string[],
  reservedBytes = 0,
): Iterable<string[]> {
  const bytesOf = (path: string): number => OPERATION_BYTES + 3 * (client.chroot.length + path.length);
  return batches(paths, { count: CALLS_MAX, bytes: settings.requestBytesMax - reservedBytes, bytesOf });
}
