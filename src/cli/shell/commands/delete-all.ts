import { inParallel } from "../../../base/concurrency.ts";
import { KeeperError } from "../../../client/errors.ts";
import { type DeleteOp, op } from "../../../client/operations.ts";
import { walk } from "../../../subtree/walk.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import { CommandError } from "../command-error.ts";
import { progressBar } from "../output/progress-bar.ts";
import type { ParsedArgs } from "../parsing/option-parser.ts";
import { checkPath } from "../parsing/path-check.ts";
import type { ShellClient } from "../session/shell-client.ts";

const BATCH_DEFAULT = 1000;
/** More would only make the server apply many batches in one turn, while its other clients wait. */
const DELETES_IN_FLIGHT = 2000;
const BATCHES_IN_FLIGHT_MAX = 64;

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
  if (!/^[+-]?\d{1,9}$/.test(text)) throw new CommandError("-b argument must be an int value");
  const root = checkPath(args.args[0]!);
  const met = await walk(context.client, root, { signal: context.signal });
  // A session's requests are executed in order, so the batches can be pipelined, deepest paths first.
  const paths = [...met.values()].sort((a, b) => b.depth - a.depth).map(({ path }) => path);
  const rejected: DeleteOp[] = [];
  const operations = paths.map((path) => op.delete(path));
  const operationsMax = Math.max(1, Number(text));
  const batches = context.client.batches(operations, { operationsMax });
  const bar = await progressBar("deleteall", context.isJson);
  let done = 0;
  const remove = async (batch: DeleteOp[]): Promise<void> => {
    context.signal.throwIfAborted();
    if (!(await removeBatch(context.client, batch))) rejected.push(...batch);
    done += batch.length;
    bar.update(done, paths.length);
  };
  const inFlight = Math.min(BATCHES_IN_FLIGHT_MAX, Math.ceil(DELETES_IN_FLIGHT / operationsMax));
  await inParallel(batches, remove, inFlight).finally(() => bar.end());
  let failed = 0;
  for (const operation of rejected) if (!(await removeBatch(context.client, [operation]))) failed++;
  if (failed > 0) context.err("Failed to delete some node(s) in the subtree!");
  return { path: root, deleted: met.size - failed, failed };
}

/**
 * Deletes a batch atomically and returns whether it succeeded. A single znode that is already gone counts as deleted.
 */
async function removeBatch(client: ShellClient, operations: readonly DeleteOp[]): Promise<boolean> {
  try {
    if (operations.length === 1) await client.delete(operations[0]!.path);
    else await client.multi(operations);
    return true;
  } catch (error) {
    if (!(error instanceof KeeperError)) throw error;
    return error.code === "NONODE" && operations.length === 1;
  }
}
