import { deleteSubtree } from "../../../actions/delete.ts";
import type { Client } from "../../../client/client.ts";
import { KeeperError } from "../../../client/errors.ts";
import { isCode } from "../../../protocol/is-code.ts";
import { parentOf } from "../../../protocol/path.ts";
import { CliError } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { withProgressBar } from "../../print/progress-bar.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import type { ParsedArgs } from "../parsing/option-parser.ts";
import { lineOf } from "../parsing/tokenize.ts";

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
  if (!/^[+-]?\d{1,9}$/.test(text)) throw new CliError("-b argument must be an int value");
  const root = checkPath(args.args[0]!);
  const batchSize = Math.min(Math.max(1, Number(text)), BATCH_DEFAULT);
  const { client, signal } = context;
  const remove = (path: string, dryRun = false): Promise<number> =>
    withProgressBar("deleteall", context.isJson, (onProgress) =>
      deleteSubtree(client, path, { signal, batchSize, dryRun, onProgress }),
    );
  try {
    return {
      path: root,
      deleted: await (root === "/" ? removeChroot(client, remove) : remove(root)),
      failed: 0,
    };
  } catch (error) {
    if (!(error instanceof KeeperError) || !error.op.startsWith("delete")) throw error;
    // Apache's shell reports a delete that the server rejects like this, with the exit code 0.
    context.err("Failed to delete some node(s) in the subtree!");
    if (error.code === "NOAUTH")
      context.err(`Try: ${lineOf(["getAcl", parentOf(error.path!) ?? "/"])}. Nothing was deleted`);
    return { path: root, deleted: 0, failed: 1 + (await client.countDescendants(root)) };
  }
}

/** `/` can only be deleted if it is a chroot. The client's `deleteAll` refuses it, so its children go one by one. */
async function removeChroot(
  client: Client,
  remove: (path: string, dryRun?: boolean) => Promise<number>,
): Promise<number> {
  // No znode has this version, so the request only shows whether the server would accept it.
  await client.delete("/", { version: 0x7fff_ffff }).catch((error: unknown) => {
    if (!isCode(error, "BADVERSION")) throw error;
  });
  const paths = (await client.children("/")).children.map((name) => `/${name}`);
  for (const path of paths) await remove(path, true);
  let deleted = 1;
  for (const path of paths) deleted += await remove(path);
  await client.delete("/");
  return deleted;
}
