import type { ExportDirectoryFlags } from "../../commands/znodes/export-directory.ts";
import { CliError } from "../../frame/cli-error.ts";
import { type ArgumentDefinition, defineCommand, type FlagDefinition } from "../../frame/definition.ts";
import { CONNECTION_FLAGS, POINT_IN_TIME, SESSION_FLAGS, type SessionFlags } from "../../frame/flags.ts";
import { nonEmpty, wholeNumber } from "../../frame/values.ts";
import { historyCommand } from "../history.ts";
import { du, find } from "./search.ts";
import { acl, copy, create, edit, importTree, move, PATH, remove, set } from "./writes.ts";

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
const COMMAND: ArgumentDefinition = {
  syntax: "[command...]",
  description: "a program and its arguments",
  complete: "file",
};
const COMMAND_DETAILS =
  "Your command runs at the start and after each burst of changes, without a shell and never twice at once. A failure is reported and retried, and an outage does not end the watch.";

const get = historyCommand("get", {
  group: "data",
  summary: "print the data of a znode, now or in the past",
  details:
    "Text is followed by a line break. Binary data reaches a pipe or a file unchanged, and control characters are escaped on a terminal.",
  args: [PATH],
  flags: [
    STAT_FLAG,
    { syntax: "-b, --base64", description: "print the data as base64" },
    { syntax: "-x, --hex", description: "print the data as a hex dump" },
    {
      syntax: "--raw",
      description: "print exactly the bytes, without a line break",
      conflicts: ["stat", "base64", "hex", "json"],
    },
    LINEARIZABLE_FLAG,
    AT_FLAG,
  ],
  examples: ["menagerie get /config/app", 'menagerie get /config/app --at "1h ago" --json'],
});

const ls = historyCommand("ls", {
  group: "data",
  summary: "list the children of a znode",
  args: [ROOT],
  flags: [
    STAT_FLAG,
    { syntax: "-R, --recursive", description: "list the whole subtree, one path per line" },
    { syntax: "-1, --one-per-line", description: "list one name per line" },
    LINEARIZABLE_FLAG,
    AT_FLAG,
  ],
  examples: ["menagerie ls /", "menagerie ls -R /config"],
});

const tree = historyCommand("tree", {
  group: "data",
  summary: "draw a subtree",
  args: [ROOT],
  flags: [
    { syntax: "-L, --levels <count>", description: "descend at most this many levels" },
    { syntax: "-s, --stat", description: "also print sizes and versions" },
    AT_FLAG,
  ],
  examples: ["menagerie tree -L 2"],
});

const exportJson = historyCommand("export", {
  group: "data",
  summary: "write a subtree as JSON, or as files in a directory",
  details: `JSON has the ACLs and sequence counters, and omits ephemeral znodes. --dir replaces each file atomically, and deletes only files that it has written. ${COMMAND_DETAILS}`,
  args: [
    PATH,
    { syntax: "[file]", description: "the output file (default, or -: standard output)", complete: "file" },
  ],
  trailing: COMMAND,
  flags: [
    {
      syntax: "--dir <directory>",
      description: "write znodes as files and parents as folders",
      parse: nonEmpty,
      conflicts: ["at", "dataDir", "dataLogDir", "auditLog", "indexDir"],
      complete: "directory",
    },
    {
      syntax: "--watch",
      description: "with --dir: keep the directory current, and run the command after each change",
    },
    AT_FLAG,
  ],
  examples: [
    "menagerie export /config config.json",
    "menagerie export /app/config --dir /etc/app --watch -- systemctl reload app",
  ],
});

const exportTree = defineCommand<ExportDirectoryFlags>({
  ...exportJson,
  async run(invocation) {
    if (invocation.flags.dir !== undefined || invocation.flags.watch)
      return (await import("../../commands/znodes/export-directory.ts")).exportDirectory(invocation);
    if (invocation.trailing.length > 0) throw new CliError("A command after -- needs --dir and --watch.");
    return exportJson.run!(invocation as never);
  },
});

const reads = () => import("../../commands/znodes/read-commands.ts");

const stat = defineCommand<SessionFlags>({
  name: "stat",
  group: "data",
  summary: "print the Stat of a znode; fails if it does not exist",
  args: [PATH],
  flags: SESSION_FLAGS,
  examples: ["menagerie stat /config/app --json"],
  run: async (invocation) => (await reads()).stat(invocation),
});

const watch = defineCommand<SessionFlags & { recursive?: boolean; data?: boolean; count?: number }>({
  name: "watch",
  group: "data",
  summary: "print the changes of a znode, or run a command after each",
  details: COMMAND_DETAILS,
  args: [PATH],
  trailing: COMMAND,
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
  examples: [
    "menagerie watch -R /services --json",
    "menagerie watch /ready --count 1",
    "menagerie watch /services/web -- ./render-upstreams.sh",
  ],
  run: async (invocation) => (await import("../../commands/znodes/watch-command.ts")).watch(invocation),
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
  run: async (invocation) => (await import("../../shell/menagerie-cli.ts")).shellCommand(invocation),
});

/** The commands that read and write znodes. */
export const DATA_COMMANDS = [
  get,
  set,
  edit,
  create,
  remove,
  ls,
  tree,
  du,
  find,
  stat,
  watch,
  acl,
  exportTree,
  importTree,
  copy,
  move,
  cli,
];
