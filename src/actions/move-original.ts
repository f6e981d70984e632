import { type Client, KeeperError, op, type Stat } from "../client/index.ts";
import { MULTI_IF_UNCHANGED } from "../protocol/children-scan.ts";
import { counterOf } from "../protocol/counter-marker.ts";
import { isCode } from "../protocol/is-code.ts";
import { ignoreRefusal, pathBytes } from "./batch-limits.ts";
import type { ReadZnode } from "./export/export.ts";
import { guardedMulti } from "./guarded-multi.ts";
import { raiseCounter } from "./sequence-counter.ts";
import { absence } from "./walk/paced-walk.ts";
import { dataOf } from "./znode-values.ts";

const REWRITTEN_BYTES_MAX = 1024;
/** What the comparison, the check and the deletion of an original add to their paths in a multi. */
const REMOVAL_BYTES = 3 * 17 + 68;
const CHANGED = "it was changed during the move";
const REASONS: Readonly<Record<string, string>> = {
  BADVERSION: CHANGED,
  NOTEMPTY: "it still has children",
  NOAUTH: "you may not delete it",
};

/** A znode as it was copied. */
export interface Original extends ReadZnode {
  readonly path: string;
  readonly copy: string;
  /** The sequence counter that its copy has been given. */
  readonly counter: number;
}

/** `vanished` means that another client deleted the original, so the copy is gone too. */
export type Outcome = "moved" | "vanished" | { readonly path: string; readonly reason: string };

/** The size of an original in {@link removeTogether}. */
export function removalBytes(client: Client, { path, copy }: Original): number {
  return REMOVAL_BYTES + 2 * pathBytes(client, path) + pathBytes(client, copy);
}

/** Whether the copy has the counter with which its original was read. */
export function hasFinalCounter({ counter, stat }: Original): boolean {
  return counter === counterOf(stat);
}

/**
 * Deletes originals in one txn, if their copies are unchanged and they have only lost the children that were read.
 * Otherwise it changes nothing, and resolves with false.
 */
export async function removeTogether(client: Client, originals: readonly Original[]): Promise<boolean> {
  const compared = originals.map(({ path, stat: { czxid, version, aversion, cversion, numChildren } }) => ({
    path,
    czxid,
    version,
    aversion,
    // Any other value means that a client has drawn a sequence number, which the copy must not repeat.
    cversion: (cversion + numChildren) | 0,
  }));
  const operations = originals.flatMap(({ path, copy }) => [op.check(copy, { version: 0 }), op.delete(path)]);
  return (await client[MULTI_IF_UNCHANGED](operations, compared).catch(ignoreRefusal)) !== undefined;
}

/** Completes the move of one znode, whose children have been handled. @param copiedAt a zxid at which all copies existed */
export async function removeOriginal(
  client: Client,
  original: Original,
  copiedAt: number,
  allowance: { creates: number },
  onLowCounter: (copy: string) => void,
): Promise<Outcome> {
  const { path, copy, stat } = original;
  const now = await client.getAcl(path).catch(absence);
  if (now === "NONODE") return removeCopy(client, copy, copiedAt);
  if (now === "NOAUTH" || now.stat.czxid !== stat.czxid || now.stat.aversion !== stat.aversion)
    return { path, reason: CHANGED };
  let counter: number;
  try {
    counter = await deleteUnchanged(client, original, now.stat);
  } catch (error) {
    if (
      !(error instanceof KeeperError) ||
      (error.index === undefined && !isCode(error, "BADVERSION", "NONODE", "NOTEMPTY"))
    )
      throw error;
    if (error.path === copy) return { path, reason: "its copy was changed or deleted" };
    if (error.code === "NONODE") return removeCopy(client, copy, copiedAt);
    if (REASONS[error.code] === undefined) throw error;
    return { path, reason: REASONS[error.code]! };
  }
  // Clients may have drawn more numbers during the copy.
  if (counter > original.counter && !(await raiseCounter(client, { path: copy, counter }, allowance)))
    onLowCounter(copy);
  return "moved";
}

/** Deletes the original unless it or the data of its copy has changed, and resolves with its last counter. */
async function deleteUnchanged(
  client: Client,
  { path, copy, znode, stat }: Original,
  now: Stat,
): Promise<number> {
  const check = op.check(copy, { version: 0 });
  const { version } = stat;
  const guarded = [{ path, stat: now }];
  // A counter in use can advance until the deletion, and only a setData returns a Stat from within a multi.
  if (counterOf(now) > stat.numChildren && stat.dataLength <= REWRITTEN_BYTES_MAX) {
    try {
      const operations = [check, op.set(path, dataOf(znode), { version }), op.delete(path)];
      const { results, usedNumbers } = await guardedMulti(client, operations, guarded);
      const last = counterOf(results.find((result) => result.type === "set")!.stat);
      return last === counterOf(now) + usedNumbers ? counterOf(now) : last;
    } catch (error) {
      if (!isCode(error, "NOAUTH")) throw error;
    }
  }
  await guardedMulti(client, [check, op.delete(path, { version })], guarded);
  return counterOf(now);
}

async function removeCopy(client: Client, copy: string, copiedAt: number): Promise<Outcome> {
  const changed = {
    path: copy,
    reason: "its original was deleted, but this copy has changed or may not be deleted",
  };
  try {
    const { stat } = await client.getAcl(copy);
    if (stat.czxid > copiedAt) return changed;
    await guardedMulti(client, [op.delete(copy, { version: 0 })], [{ path: copy, stat }]);
  } catch (error) {
    // The move has emptied the original, so the server or a client has cleaned it up.
    if (isCode(error, "NOTEMPTY")) return "moved";
    if (isCode(error, "BADVERSION", "NOAUTH")) return changed;
    if (!isCode(error, "NONODE")) throw error;
  }
  return "vanished";
}
