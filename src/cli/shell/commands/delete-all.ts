import { type WalkEntry, walk } from "../../../actions/walk/walk.ts";
import { inParallel } from "../../../base/concurrency.ts";
import { REMOVE_SUBTREE } from "../../../client/bulk/remove-subtree.ts";
import { KeeperError } from "../../../client/errors.ts";
import { type DeleteOp, op } from "../../../client/operations.ts";
import { parentOf } from "../../../protocol/path.ts";
import { CliError } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { progressBar } from "../../print/progress-bar.ts";
import type { CommandClient } from "../../session/command-client.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import type { ParsedArgs } from "../parsing/option-parser.ts";

const BATCH_DEFAULT = 1000;
/** More would only make the server apply many batches in one turn, while its other clients wait. */
const DELETES_IN_FLIGHT = 2000;
const BATCHES_IN_FLIGHT_MAX = 64;
/** Smaller subtrees are deleted faster together, in multis. */
const SUBTREE_ZNODES_MIN = 100;

/** `deleteall path [-b batch size]`: deletes a znode and all its descendants, leaves first. */
export const deleteAll: ShellCommand = {
  options: { rows: [{ name: "b", description: "batch size", hasValue: true }] },
  argsMin: 1,
  argsMax: 1,
  run: removeSubtree,
};

/** Implements `deleteall` and `rmr`. */
export async function removeSubtree(args: ParsedArgs, context: CommandContext): Promise<unknown> {
  const text = args.value("b") ?? String(BATCH_DEFAULT);
  if (!/^[+-]?\d{1,9}$/.test(text)) throw new CliError("-b argument must be an int value");
  const root = checkPath(args.args[0]!);
  const operationsMax = Math.max(1, Number(text));
  const removed = await removeAtomically(context.client, root, operationsMax);
  if (removed > 0) return { path: root, deleted: removed, failed: 0 };
  // As in Apache, nothing is deleted unless the whole subtree can be listed.
  const met = await walk(context.client, root, { signal: context.signal });
  const bar = await progressBar("deleteall", context.isJson);
  const inFlight = Math.min(BATCHES_IN_FLIGHT_MAX, Math.ceil(DELETES_IN_FLIGHT / operationsMax));
  const gone = new Set<string>();
  const rejected: DeleteOp[] = [];
  let done = 0;
  const removeTop = async (top: string): Promise<void> => {
    context.signal.throwIfAborted();
    const count = await removeAtomically(context.client, top, operationsMax);
    if (count > 0) gone.add(top);
    bar.update((done += count), met.size);
  };
  const remove = async (batch: DeleteOp[]): Promise<void> => {
    context.signal.throwIfAborted();
    if (!(await removeBatch(context.client, batch))) rejected.push(...batch);
    bar.update((done += batch.length), met.size);
  };
  try {
    await inParallel(subtreesOfOneBatch(met, operationsMax), removeTop, inFlight);
    const left: DeleteOp[] = [];
    for (const { path } of met.values()) {
      if (gone.has(parentOf(path) ?? "")) gone.add(path);
      if (!gone.has(path)) left.push(op.delete(path));
    }
    // A session's requests are executed in order, so the batches can be pipelined, deepest paths first.
    await inParallel(context.client.batches(left.reverse(), { operationsMax }), remove, inFlight);
  } finally {
    bar.end();
  }
  let failed = 0;
  for (const operation of rejected) if (!(await removeBatch(context.client, [operation]))) failed++;
  if (failed > 0) context.err("Failed to delete some node(s) in the subtree!");
  return { path: root, deleted: met.size - failed, failed };
}

/** The tops of the largest subtrees below the root of a walk that each have at most `znodesMax` znodes. */
function subtreesOfOneBatch(met: ReadonlyMap<string, WalkEntry>, znodesMax: number): string[] {
  const sizes = new Map<string, number>();
  for (const { path, depth } of [...met.values()].reverse()) {
    if (depth === 0) break;
    const parent = parentOf(path)!;
    sizes.set(parent, (sizes.get(parent) ?? 1) + (sizes.get(path) ?? 1));
  }
  const isTop = ([path, size]: [string, number]): boolean =>
    size >= SUBTREE_ZNODES_MIN && size <= znodesMax && (sizes.get(parentOf(path) ?? "") ?? 0) > znodesMax;
  return [...sizes].filter(isTop).map(([path]) => path);
}

/** Returns how many znodes were deleted. After a failure the ordinary calls take over, and report as Apache does. */
async function removeAtomically(client: CommandClient, path: string, znodesMax: number): Promise<number> {
  try {
    return await client[REMOVE_SUBTREE](path, znodesMax);
  } catch (error) {
    if (!(error instanceof KeeperError)) throw error;
    return 0;
  }
}

/**
 * Deletes a batch atomically and returns whether it succeeded. A single znode that is already gone counts as deleted.
 */
async function removeBatch(client: CommandClient, operations: readonly DeleteOp[]): Promise<boolean> {
  try {
    if (operations.length === 1) await client.delete(operations[0]!.path);
    else await client.multi(operations);
    return true;
  } catch (error) {
    if (!(error instanceof KeeperError)) throw error;
    return error.code === "NONODE" && operations.length === 1;
  }
}
