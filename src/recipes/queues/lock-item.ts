import type { Client, GetResult } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { HoldOptions } from "../holds/hold.ts";
import { tryCreateOwned } from "../holds/owned-znode.ts";
import type { Deadline } from "../shared/deadline.ts";
import { type OwnedZnode, releaseOwned } from "../shared/deletion.ts";
import { isSessionRenewed, retry, retryOverload } from "../shared/retry.ts";
import { hexGuid } from "../shared/znode-path.ts";
import type { Claim } from "./queue-consumer.ts";
import { TakenItem } from "./taken-item.ts";
import { QUEUE_ZNODES } from "./worker-layout.ts";

/** The parents of the items and locks of a locking queue. */
export function lockingPaths(path: string): { readonly items: string; readonly locks: string } {
  return { items: childOf(path, QUEUE_ZNODES.items), locks: childOf(path, QUEUE_ZNODES.locks) };
}

/** How a consumer locks and decodes the items of a queue. */
export interface ItemLocking<T> {
  readonly items: string;
  readonly locks: string;
  /** Set if an item may be skipped. Locking and unlocking such an item would wake every consumer, again and again. */
  readonly decodesFirst: boolean;
  readonly hold: HoldOptions;
  /** Resolves with the value as the only element, or with undefined to skip the item. */
  readonly decode: (path: string, stored: GetResult) => Promise<readonly T[] | undefined>;
}

/** Locks and reads an item in the layout of kazoo's LockingQueue. */
export async function lockItem<T>(
  client: Client,
  { items, locks, decodesFirst, hold, decode }: ItemLocking<T>,
  name: string,
  deadline: Deadline,
): Promise<Claim<TakenItem<T>>> {
  const path = childOf(items, name);
  const read = (): Promise<GetResult> => retry(() => client.get(path, deadline.options), deadline);
  // If the deadline passes, the deletion continues in the background.
  const unlock = (own: OwnedZnode) => deadline.until(releaseOwned(client, own));
  let lock: OwnedZnode | undefined;
  try {
    const early = decodesFirst ? await read() : undefined;
    let values = early && (await deadline.until(decode(path, early)));
    if (early !== undefined && values === undefined) return "skipped";
    lock = await retryOverload(
      () => tryCreateOwned(client, childOf(locks, name), hexGuid(), deadline),
      deadline,
    );
    if (lock === undefined) return "missed";
    const stored = await read();
    if (stored.stat.mzxid !== early?.stat.mzxid) values = await deadline.until(decode(path, stored));
    if (values !== undefined) {
      const entry = { path, data: stored.data ?? new Uint8Array(0), value: values[0]!, stat: stored.stat };
      return { item: new TakenItem(client, entry, lock, hold) };
    }
    await unlock(lock);
    return "skipped";
  } catch (error) {
    if (lock !== undefined) await unlock(lock);
    // Another consumer finished the item after we listed it, or our session expired and took the lock with it.
    if (isCode(error, "NONODE") || isSessionRenewed(client, error)) return "missed";
    throw error;
  }
}
