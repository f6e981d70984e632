// The commands that set, remove and print watches.
import type { WatchMode } from "../../../client/call-options.ts";
import type { WatchKind } from "../../../client/types.ts";
import { CliError } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { showChanges } from "../../views/changes.ts";
import { LITERAL_ARGS, type ShellCommand } from "../command.ts";

const MODES: Readonly<Record<string, WatchMode>> = {
  PERSISTENT: "persistent",
  PERSISTENT_RECURSIVE: "persistent-recursive",
};

const KINDS: readonly (readonly [string, WatchKind])[] = [
  ["c", "children"],
  ["d", "data"],
  ["p", "persistent"],
  ["r", "persistent-recursive"],
];

/** `addWatch [-m mode] path`: adds a persistent watch. The znode need not exist. */
export const addWatch: ShellCommand = {
  options: { rows: [{ name: "m", description: "mode", hasValue: true }] },
  argsMin: 1,
  async run(args, context) {
    const modeText = args.value("m")?.toUpperCase() ?? "PERSISTENT_RECURSIVE";
    const mode = Object.hasOwn(MODES, modeText) ? MODES[modeText] : undefined;
    if (mode === undefined) throw new CliError(context.synopsis);
    const path = checkPath(args.args[0]!);
    await context.connection.addWatch(path, mode);
    return { path, mode };
  },
};

/**
 * `removewatches path [-c|-d|-p|-r|-a] [-l]`: removes all watches of one kind from a path. With `-l` it removes them
 * locally if there is no connection.
 */
export const removeWatches: ShellCommand = {
  options: {
    rows: [
      { name: "c", description: "child watcher type" },
      { name: "d", description: "data watcher type" },
      { name: "p", description: "persistent watcher type" },
      { name: "r", description: "persistent recursive watcher type" },
      { name: "a", description: "any watcher type" },
      { name: "l", description: "remove locally when there is no server connection" },
    ],
  },
  argsMin: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    const kind = KINDS.find(([name]) => args.has(name))?.[1] ?? "any";
    await context.connection.removeWatches(path, kind, args.has("l"));
    return { path, kind };
  },
};

/** `printwatches [on|off]`: shows or sets whether events are printed. Any word but `on` means off. */
export const printWatches: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  argsMax: 1,
  async run(args, { shell, out }) {
    const [arg] = args.args;
    if (arg === undefined) out(`printwatches is ${shell.printsEvents ? "on" : "off"}`);
    else shell.printsEvents = arg === "on";
    return { printwatches: shell.printsEvents };
  },
};

/**
 * `watch [-1] [-d] [-n count] path`: prints every change of a subtree as it happens, until Ctrl-C or `count` changes.
 */
export const watch: ShellCommand = {
  options: {
    rows: [
      { name: "1", description: "this znode only, not what is below it" },
      { name: "d", description: "print the new data too" },
      { name: "n", description: "stop after this many changes", hasValue: true },
    ],
  },
  argsMin: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    const count = readCount(args.value("n"));
    return showChanges(path, { recursive: !args.has("1"), data: args.has("d"), count }, context);
  },
};

function readCount(text: string | undefined): number {
  if (text === undefined) return Number.POSITIVE_INFINITY;
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new CliError(`-n must be a number of changes, not "${text}"`);
  return Number(text);
}
