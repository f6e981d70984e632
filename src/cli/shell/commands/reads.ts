// The commands that read one znode or list its children.

import { formatAcl } from "../../../client/acl.ts";
import type { ReadOptions } from "../../../client/call-options.ts";
import { KeeperError } from "../../../client/errors.ts";
import { checkPath } from "../../frame/path-check.ts";
import { statJson, statLines } from "../../print/stat-text.ts";
import { showChildren } from "../../views/children.ts";
import { showData, showStat } from "../../views/data.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import { aclLines } from "../output/acl-text.ts";
import { deprecation } from "../output/error-text.ts";
import type { OptionRow, ParsedArgs } from "../parsing/option-parser.ts";

const HELP = ["usage: ls [options] path", " -?   help", " -R   recurse", " -s   stat", " -w   watch"];

const DEADLINE_MS = 30_000;

/** `-l`, which the commands that read a znode accept. */
const LINEARIZABLE: OptionRow = {
  name: "l",
  description: "Linearizable: see every write that was completed before",
  isOurs: true,
};

/** Returns the client's options for a command that accepts {@link LINEARIZABLE}. */
function readOptions(args: ParsedArgs): ReadOptions {
  return args.has(LINEARIZABLE.name) ? { linearizable: true } : {};
}

/**
 * Whether an extra argument can be the watch flag in the 3.4 syntax `get path watch`. Anything qualifies except a
 * second path, which is probably a mistake.
 */
function isWatchArg(text: string): boolean {
  return !text.startsWith("/");
}

/** Whether the command sets a watch: with `-w`, or in the syntax of 3.4, which gets a notice that names `options`. */
function isWatching(args: ParsedArgs, { err }: CommandContext, name: string, options: string): boolean {
  const isLegacy = args.args.length > 1;
  if (isLegacy) err(deprecation(`${name} path [watch]`, `${name} ${options} path`));
  return isLegacy || args.has("w");
}

/** `get [-s] [-w] [-b] [-x] [-l] path`: prints a znode's data as text, base64 or a hex dump. */
export const get: ShellCommand = {
  options: {
    rows: [
      { name: "s", description: "Print znode stats additionally" },
      { name: "w", description: "Watch for changes on the znode" },
      { name: "b", description: "Output data in base64 format" },
      { name: "x", description: "Output data in hexdump format" },
      LINEARIZABLE,
    ],
  },
  argsMin: 1,
  isLegacyArg: isWatchArg,
  async run(args, context) {
    const path = args.args[0]!;
    const watch = isWatching(args, context, "get", "[-s] [-w]")
      ? context.connection.watcher("data", path)
      : undefined;
    const formats = { stat: args.has("s"), base64: args.has("b"), hex: args.has("x") };
    return showData(checkPath(path), { ...formats, ...readOptions(args), watch }, context);
  },
};

/** `stat [-w] [-l] path`: prints a znode's Stat. `-w` sets the watch even if the znode does not exist. */
export const stat: ShellCommand = {
  options: { rows: [{ name: "w", description: "watch" }, LINEARIZABLE] },
  argsMin: 1,
  isLegacyArg: isWatchArg,
  async run(args, context) {
    const path = args.args[0]!;
    const watch = isWatching(args, context, "stat", "[-w]")
      ? context.connection.watcher("data", path)
      : undefined;
    return showStat(checkPath(path), { ...readOptions(args), watch }, context);
  },
};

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
  isLegacyArg: isWatchArg,
  async run(args, context) {
    if (args.has("?")) for (const line of HELP) context.out(line);
    return list(args, context, isWatching(args, context, "ls", "[-w]"), args.has("s"));
  },
};

/** Implements `ls` and `ls2`. */
function list(args: ParsedArgs, context: CommandContext, watches: boolean, stat: boolean): Promise<object> {
  const watcher = watches ? context.connection.watcher : undefined;
  const options = { ...readOptions(args), stat, recursive: args.has("R"), watcher };
  return showChildren(checkPath(args.args[0]!), options, context);
}

/** `ls2 path [watch]`: the ZooKeeper 3.4 equivalent of `ls -s`. */
export const ls2: ShellCommand = {
  options: { rows: [{ name: "w", description: "watch" }] },
  argsMin: 1,
  isLegacyArg: isWatchArg,
  async run(args, context) {
    context.err(deprecation("ls2", "ls [-s] path"));
    return list(args, context, args.has("w") || args.args.length > 1, true);
  },
};

/** `getAcl [-s] [-l] path`: prints a znode's ACL, with two lines per entry. */
export const getAcl: ShellCommand = {
  options: { rows: [{ name: "s", description: "stats" }, LINEARIZABLE] },
  argsMin: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    const { acl, stat } = await context.client.getAcl(path, readOptions(args));
    for (const line of aclLines(acl)) context.out(line);
    if (args.has("s")) for (const line of statLines(stat)) context.out(line);
    return { path, acl: acl.map((entry) => formatAcl([entry])), stat: statJson(stat) };
  },
};

/** `getAllChildrenNumber [-l] path`: prints the number of descendants of a znode. */
export const getAllChildrenNumber: ShellCommand = {
  options: { rows: [LINEARIZABLE] },
  argsMin: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    const count = await context.client.countDescendants(path, readOptions(args));
    context.out(String(count));
    return { path, count };
  },
};

/** `getEphemerals [path]`: prints this session's ephemeral znodes, optionally only those that start with `path`. */
export const getEphemerals: ShellCommand = {
  argsMin: 0,
  argsMax: 1,
  async run(args, context) {
    const [prefix] = args.args;
    const paths = await context.client.ephemerals(prefix === undefined ? "/" : checkPath(prefix));
    context.out(`[${paths.join(", ")}]`);
    return { paths };
  },
};

/** `sync path`: waits until this server has seen everything that was committed before. */
export const sync: ShellCommand = {
  argsMin: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    try {
      await context.client.sync(path, { deadlineMs: DEADLINE_MS });
      context.out("Sync is OK");
      return { path, ok: true };
    } catch (error) {
      if (!(error instanceof KeeperError)) throw error;
      context.out(`Sync has failed. rc=${error.codeNumber}`);
      return { path, ok: false, code: error.code };
    }
  },
};
