import { type ArgumentDefinition, defineCommand, type FlagDefinition } from "../frame/definition.ts";
import { CONNECTION_FLAGS, POINT_IN_TIME } from "../frame/flags.ts";
import { wholeNumber } from "../frame/values.ts";
import type { SessionFlags } from "../znodes/session.ts";
import { historyCommand } from "./history.ts";
import { acl, copy, create, importTree, PATH, remove, SESSION_FLAGS, set } from "./writes.ts";

const ROOT: ArgumentDefinition = {
  syntax: "[path]",
  description: "the znode (default: /)",
  complete: "znode",
};
const AT_FLAG: FlagDefinition = {
  syntax: "--at <time>",
  description: `read the historical state at ${POINT_IN_TIME}`,
};
const STAT_FLAG: FlagDefinition = { syntax: "-s, --stat", description: "also print the Stat" };
const LINEARIZABLE_FLAG: FlagDefinition = {
  syntax: "--linearizable",
  description: "include every write that any server has already acknowledged",
  conflicts: ["at"],
};
const RELEASED_WATCH_FLAG: FlagDefinition = {
  syntax: "-w",
  description: "has no effect, because the session ends with the command",
  isHidden: true,
};

const get = historyCommand(
  "get",
  {
    group: "data",
    summary: "print the data of a znode, now or in the past",
    args: [PATH],
    allowsSurplusArgs: true,
    flags: [
      STAT_FLAG,
      { syntax: "-b, --base64", description: "print the data as base64" },
      { syntax: "-x, --hex", description: "print the data as a hex dump" },
      LINEARIZABLE_FLAG,
      RELEASED_WATCH_FLAG,
      AT_FLAG,
    ],
    examples: ["menagerie get /config/app", 'menagerie get /config/app --at "1h ago" --json'],
  },
  ({ stat, base64, hex, at, linearizable }) => ({ l: linearizable, s: stat, b: base64, x: hex, at }),
);

const ls = historyCommand(
  "ls",
  {
    group: "data",
    summary: "list the children of a znode",
    args: [ROOT],
    allowsSurplusArgs: true,
    flags: [
      STAT_FLAG,
      { syntax: "-R, --recursive", description: "list the whole subtree, one path per line" },
      LINEARIZABLE_FLAG,
      RELEASED_WATCH_FLAG,
      AT_FLAG,
    ],
    examples: ["menagerie ls /", "menagerie ls -R /config"],
  },
  ({ stat, recursive, at, linearizable }) => ({ l: linearizable, s: stat, R: recursive, at }),
);

const tree = historyCommand(
  "tree",
  {
    group: "data",
    summary: "draw a subtree",
    args: [ROOT],
    allowsSurplusArgs: true,
    flags: [
      { syntax: "-L, --levels <count>", description: "descend at most this many levels" },
      { syntax: "-s, --stat", description: "also print sizes and versions" },
      AT_FLAG,
    ],
    examples: ["menagerie tree -L 2"],
  },
  ({ levels, stat, at }) => ({ L: levels, s: stat, at }),
);

const exportTree = historyCommand(
  "export",
  {
    group: "data",
    summary: "write a subtree as JSON, without its ephemeral znodes",
    args: [
      PATH,
      { syntax: "[file]", description: "the output file (default: standard output)", complete: "file" },
    ],
    allowsSurplusArgs: true,
    flags: [AT_FLAG],
    examples: ["menagerie export /config config.json"],
  },
  ({ at }) => ({ at }),
);

const stat = defineCommand<SessionFlags>({
  name: "stat",
  group: "data",
  summary: "print the Stat of a znode; fails if it does not exist",
  args: [PATH],
  flags: SESSION_FLAGS,
  examples: ["menagerie stat /config/app --json"],
  async run(invocation) {
    const { runShellCommand, withSession } = await import("../znodes/session.ts");
    const command = (await import("../shell/commands/stat.ts")).stat;
    return withSession(invocation, (context) => runShellCommand(command, invocation.args, {}, context));
  },
});

const watch = defineCommand<SessionFlags & { recursive?: boolean; data?: boolean; count?: number }>({
  name: "watch",
  group: "data",
  summary: "print the changes of a znode as they happen, until Ctrl-C",
  args: [PATH],
  flags: [
    { syntax: "-R, --recursive", description: "include all descendants" },
    { syntax: "-d, --data", description: "also print the data, as read just after the change" },
    {
      syntax: "-n, --count <count>",
      description: "exit after this many changes",
      parse: wholeNumber(1, 999_999_999),
    },
    ...SESSION_FLAGS,
  ],
  examples: ["menagerie watch -R /services --json", "menagerie watch /ready --count 1"],
  async run(invocation) {
    const { runShellCommand, withSession } = await import("../znodes/session.ts");
    const command = (await import("../shell/commands/watches/watch.ts")).watch;
    const { recursive, data, count } = invocation.flags;
    const options = { "1": !recursive, d: data, n: count };
    return withSession(invocation, (context) => runShellCommand(command, invocation.args, options, context));
  },
});

const cli = defineCommand({
  name: "cli",
  group: "data",
  summary: "open the interactive shell of zkCli.sh, or run one of its commands",
  details: "Flags come before the command. `menagerie cli help` lists the shell's commands.",
  emulatesApache: true,
  args: [
    {
      syntax: "[command...]",
      description: "one command of the shell (default: read commands from the input)",
    },
  ],
  flags: [
    ...CONNECTION_FLAGS,
    {
      syntax: "--timeout <duration>",
      description: "the session timeout, in milliseconds or with a unit (default: 30s)",
    },
    { syntax: "-r", description: "accept a read-only server" },
    { syntax: "--json", description: "print JSON, one value per line" },
  ],
  examples: ["menagerie cli --server zk1:2181", "menagerie cli listquota /app"],
  run: async (invocation) => (await import("../shell/menagerie-cli.ts")).shellCommand(invocation),
});

/** The commands that read and write znodes. */
export const DATA_COMMANDS = [
  get,
  set,
  create,
  remove,
  ls,
  tree,
  stat,
  watch,
  acl,
  exportTree,
  importTree,
  copy,
  cli,
];
