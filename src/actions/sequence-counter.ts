// Raises sequence counters for undo and import. See docs/guides/history.md.

import { type Client, KeeperError, type Stat, type WriteOp } from "../client/index.ts";
import { counterMarker, counterOf } from "../protocol/counter-marker.ts";
import { isCode } from "../protocol/is-code.ts";

/** How far a counter is advanced one create at a time, with and without sequential children that depend on it. */
export const ADVANCE_MAX = { essential: 1_000_000, other: 10_000 };
const PAIRS_PER_MULTI = 500;
/** Nobody may read a marker, so that it reveals no path and reaches no feed. */
const MARKER_ACL = [{ perms: 0, id: { scheme: "world", id: "anyone" } }];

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
  { path, counter }: { readonly path: string; readonly counter: number },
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

/**
 * Raises a counter unless it is high enough already. Resolves with false if it stays too low.
 * @param allowance how many single creates may still be spent on counters. It is reduced by those that this one takes.
 */
export async function raiseCounter(
  client: Client,
  raise: { readonly path: string; readonly counter: number },
  allowance: { creates: number },
  signal?: AbortSignal,
): Promise<boolean> {
  const { path, counter } = raise;
  const missing = (stat: Stat | null): number => (stat === null ? Infinity : counter - counterOf(stat));
  try {
    if (missing(await statOf(client, path)) <= 0) return true;
    await client.multi(markerOperations(path, counter));
    const creates = missing(await statOf(client, path));
    if (creates > allowance.creates) return false;
    allowance.creates -= Math.max(0, creates);
    return missing(await advanceCounter(client, raise, creates, signal)) <= 0;
  } catch (error) {
    if (isDenied(error)) return false;
    throw error;
  }
}

/** Whether an ACL or a quota forbids a marker. */
export function isDenied(error: unknown): error is KeeperError {
  return error instanceof KeeperError && (error.code === "NOAUTH" || error.code === "QUOTAEXCEEDED");
}
