import { inParallel } from "../../../base/concurrency.ts";
import { KeeperError } from "../../../client/errors.ts";
import { type DeleteOp, op } from "../../../client/operations.ts";
import { walk } from "../../../subtree/walk.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import { CommandError } from "../command-error.ts";
import type { ParsedArgs } from "../parsing/option-parser.ts";
import { checkPath } from "../parsing/path-check.ts";
import type { ShellClient } from "../session/shell-client.ts";

const BATCH_DEFAULT = 1000;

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
  const refused: DeleteOp[] = [];
  const operations = paths.map((path) => op.delete(path));
  const batches = context.client.batches(operations, { operationsMax: Math.max(1, Number(text)) });
  await inParallel(batches, async (batch) => {
    context.signal.throwIfAborted();
    if (!(await removeBatch(context.client, batch))) refused.push(...batch);
  });
  let failed = 0;
  for (const operation of refused) if (!(await removeBatch(context.client, [operation]))) failed++;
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
