import { listChildren } from "../../../actions/walk/list-children.ts";
import { byCodeUnit, listings, walk } from "../../../actions/walk/walk.ts";
import { inParallel } from "../../../base/concurrency.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { statJson, statLines } from "../../print/stat-text.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import { errorText } from "../output/error-text.ts";
import { isWatchArg } from "../parsing/legacy-args.ts";
import type { ParsedArgs } from "../parsing/option-parser.ts";
import { LINEARIZABLE, readOptions } from "../parsing/read-options.ts";

const HELP = ["usage: ls [options] path", " -?   help", " -R   recurse", " -s   stat", " -w   watch"];

/** `ls [-s] [-w] [-R] path`: prints a znode's children, sorted. `-R` prints the whole subtree, one path per line. */
export const ls: ShellCommand = {
  options: {
    rows: [
      { name: "?", description: "help" },
      { name: "s", description: "stat" },
      { name: "w", description: "watch" },
      { name: "R", description: "recurse" },
      LINEARIZABLE,
    ],
  },
  argsMin: 1,
  argsMax: 1,
  isLegacyArg: isWatchArg,
  async run(args, context) {
    if (args.has("?")) for (const line of HELP) context.out(line);
    if (args.args.length > 1) {
      context.err("'ls path [watch]' has been deprecated. Please use 'ls [-w] path' instead.");
    }
    const isWatching = args.has("w") || args.args.length > 1;
    return list(args, context, isWatching, args.has("s"));
  },
};

/** Implements `ls` and `ls2`. */
export async function list(
  args: ParsedArgs,
  context: CommandContext,
  isWatching: boolean,
  withStat: boolean,
): Promise<unknown> {
  const path = checkPath(args.args[0]!);
  if (readOptions(args).linearizable) await context.client.sync(path);
  if (args.has("R")) return listAll(path, context, isWatching);
  const watch = isWatching ? context.watcher("children", path) : undefined;
  const { children, stat } = await listChildren(context.client, path, watch);
  children.sort(byCodeUnit);
  context.out(`[${children.join(", ")}]`);
  if (withStat) for (const line of statLines(stat)) context.out(line);
  return { path, children, ...(withStat ? { stat: statJson(stat) } : {}) };
}

/** Implements `ls -R`. With `-w` it sets a data watch and a child watch on every znode, as Apache's shell does. */
async function listAll(path: string, context: CommandContext, isWatching: boolean): Promise<unknown> {
  const watching = isWatching ? { watch: (at: string) => context.watcher("children", at) } : {};
  const denied = new Set<string>();
  const onDenied = (at: string): void => void denied.add(at);
  const met = await walk(context.client, path, { signal: context.signal, onDenied, ...watching });
  if (isWatching) {
    await inParallel(met.keys(), async (at) => {
      await context.client.exists(at, { watch: context.watcher("data", at) });
    });
  }
  const listed = [path];
  context.out(path);
  for (const { path: at, paths } of listings(met, path)) {
    // Apache's shell prints while it walks, so stop at the same point: the first znode that cannot be read.
    if (denied.has(at)) throw new CliError(errorText("NOAUTH", at), CliExit.failed, "NOAUTH");
    for (const child of paths) context.out(child);
    listed.push(...paths);
  }
  return { path, paths: listed };
}
