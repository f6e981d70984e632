// Raises sequence counters for undo and import. See docs/guides/history.md.

import { batches } from "../base/batches.ts";
import { type Client, KeeperError, type Stat, type WriteOp } from "../client/index.ts";
import { counterMarker, counterOf } from "../protocol/counter-marker.ts";
import { isCode } from "../protocol/is-code.ts";
import { allEnded } from "./operation.ts";

/** How far a counter is advanced one create at a time, with and without sequential children that depend on it. */
export const ADVANCE_MAX = { essential: 1_000_000, other: 10_000 };
const PAIRS_PER_MULTI = 500;
/** Nobody may read a marker, so that it reveals no path and reaches no feed. */
const MARKER_ACL = [{ perms: 0, id: { scheme: "world", id: "anyone" } }];

interface Raise {
  readonly path: string;
  readonly counter: number;
}

/** Like `exists`, but ADMIN is enough, because a restored or imported ACL may lack READ. */
export async function statOf(client: Client, path: string): Promise<Stat | null> {
  try {
    return await client.exists(path);
  } catch (error) {
    if (!isCode(error, "NOAUTH")) throw error;
    return (await client.getAcl(path)).stat;
  }
}

/** Creates and deletes the marker for a counter. On a server that does not know markers, the counter grows by one. */
export function markerOperations(path: string, counter: number): [WriteOp, WriteOp] {
  const marker = counterMarker(path, counter);
  return [
    { type: "create", path: marker, acl: MARKER_ACL },
    { type: "delete", path: marker },
  ];
}

/**
 * Advances a counter one create at a time if its marker had no effect, as on Apache or without ADMIN.
 * @returns the znode's last stat, whose counter is still too low if more than `advanceMax` numbers were missing
 */
export async function advanceCounter(
  client: Client,
  { path, counter }: Raise,
  advanceMax: number,
  signal?: AbortSignal,
): Promise<Stat | null> {
  const pair = markerOperations(path, 0);
  for (;;) {
    signal?.throwIfAborted();
    const stat = await statOf(client, path);
    const missing = stat === null ? 0 : counter - counterOf(stat);
    if (missing <= 0 || missing > advanceMax) return stat;
    const operations = Array.from({ length: Math.min(missing, PAIRS_PER_MULTI) }, () => pair).flat();
    const [fitting] = client.batches(operations, { operationsMax: operations.length });
    await client.multi(operations.slice(0, Math.max(2, fitting!.length & ~1)));
  }
}

/** Like {@link raiseCounters}, for one counter. Resolves with false if it stays too low. */
export async function raiseCounter(
  client: Client,
  raise: Raise,
  allowance: { creates: number },
): Promise<boolean> {
  return (await raiseCounters(client, [raise], allowance)).length === 0;
}

/**
 * Raises counters concurrently, unless they are high enough already. Resolves with the paths of those that stay too low.
 * @param allowance how many single creates may still be spent on counters. It is reduced by those that these take.
 */
export async function raiseCounters(
  client: Client,
  raises: readonly Raise[],
  allowance: { creates: number },
  signal?: AbortSignal,
): Promise<string[]> {
  const gaps = await allEnded(raises.map((raise) => tryMarker(client, raise).catch(unreachable)));
  const affordable: number[] = [];
  for (const [at, creates] of gaps.entries()) {
    if (creates <= 0 || creates > allowance.creates) continue;
    allowance.creates -= creates;
    affordable.push(at);
  }
  const advance = async (at: number): Promise<void> => {
    gaps[at] = await advanceCounter(client, raises[at]!, gaps[at]!, signal).then(
      (stat) => gapOf(raises[at]!, stat),
      unreachable,
    );
  };
  // Small counters advance together, with no more creates in flight than a large one has.
  const limits = { count: PAIRS_PER_MULTI, bytes: PAIRS_PER_MULTI, bytesOf: (at: number) => gaps[at]! };
  for (const batch of batches(affordable, limits)) await allEnded(batch.map(advance));
  return raises.flatMap(({ path }, at) => (gaps[at]! > 0 ? path : []));
}

/** Resolves with how many numbers are still missing afterwards. */
async function tryMarker(client: Client, raise: Raise): Promise<number> {
  if (gapOf(raise, await statOf(client, raise.path)) <= 0) return 0;
  await client.multi(markerOperations(raise.path, raise.counter));
  return gapOf(raise, await statOf(client, raise.path));
}

function gapOf({ counter }: Raise, stat: Stat | null): number {
  return stat === null ? Number.POSITIVE_INFINITY : counter - counterOf(stat);
}

/** For `catch`: the gap of a counter that may not be raised. */
function unreachable(error: unknown): number {
  if (isDenied(error)) return Number.POSITIVE_INFINITY;
  throw error;
}

/** Whether an ACL or a quota forbids a marker. */
export function isDenied(error: unknown): error is KeeperError {
  return error instanceof KeeperError && (error.code === "NOAUTH" || error.code === "QUOTAEXCEEDED");
}
