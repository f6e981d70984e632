import { VERSIONS_NOTE } from "../../actions/versions-note.ts";
import type { HistoryFlags } from "../commands/history/run-history-command.ts";
import type { HistoryCommandName } from "../commands/history/usage.ts";
import { type CommandDefinition, defineCommand, type FlagDefinition } from "../frame/definition.ts";
import {
  DATA_DIR_FLAG,
  DATA_LOG_DIR_FLAG,
  DRY_RUN_FLAG,
  POINT_IN_TIME,
  SESSION_FLAGS,
  YES_FLAG,
} from "../frame/flags.ts";
import { nonEmpty, repeated, wholeNumber } from "../frame/values.ts";

/** For reading history from a server's files. */
export const HISTORY_FILE_FLAGS: readonly FlagDefinition[] = [
  { ...DATA_DIR_FLAG, parse: nonEmpty },
  { ...DATA_LOG_DIR_FLAG, parse: nonEmpty },
  {
    syntax: "--audit-log <file>",
    description: "with --data-dir, a Menagerie or Apache audit log that identifies clients; may be repeated",
    parse: repeated,
    complete: "file",
  },
  {
    syntax: "--index-dir <directory>",
    description: "with --data-dir, a directory for an index that speeds up queries",
    parse: nonEmpty,
    complete: "directory",
  },
];

/** Declares a command that can query history. */
export function historyCommand(
  name: HistoryCommandName,
  own: Omit<CommandDefinition, "name">,
): CommandDefinition {
  return defineCommand<HistoryFlags>({
    ...own,
    name,
    flags: [...(own.flags ?? []), ...SESSION_FLAGS, ...HISTORY_FILE_FLAGS],
    async run(invocation) {
      const { runHistoryCommand } = await import("../commands/history/run-history-command.ts");
      const args = invocation.args.length === 0 && /^(ls|tree)$/.test(name) ? ["/"] : invocation.args;
      return runHistoryCommand(name, { ...invocation, args });
    },
  });
}

const RANGE_FLAGS: readonly FlagDefinition[] = [
  { syntax: "--from <time>", description: `start from the state at ${POINT_IN_TIME}` },
  { syntax: "--to <time>", description: "end with the state at this zxid or time (default: now)" },
];

const history = historyCommand("history", {
  group: "history",
  summary: "list who changed a znode, when and how",
  details:
    "The changes after --from, up to and including --to, are listed oldest first. A time without a zone " +
    "is local, a time without a date means its most recent occurrence, and a plain number is always a " +
    "zxid. Times are compared with the leader's timestamps. A session that an administrator terminated " +
    "appears as expired, and only the audit log shows the difference.",
  args: [{ syntax: "<path>", description: "the znode", complete: "znode" }],
  flags: [
    { syntax: "-R, --recursive", description: "include all descendants" },
    ...RANGE_FLAGS,
    { syntax: "--last <count>", description: "only the newest changes", parse: wholeNumber(0) },
    {
      syntax: "--all",
      description: "on a terminal, list more than the newest 100 changes",
      conflicts: ["last"],
    },
  ],
  examples: ["menagerie history /config/app --last 20", 'menagerie history / -R --from "1h ago"'],
});

const diff = historyCommand("diff", {
  group: "history",
  summary: "show how a subtree differs between two points in time",
  details: "The command lists the znodes whose data, ACL or type differs.",
  args: [{ syntax: "[path]", description: "the root of the subtree (default: /)", complete: "znode" }],
  flags: RANGE_FLAGS,
  examples: ['menagerie diff /config --from "1d ago"'],
});

const undo = historyCommand("undo", {
  group: "history",
  summary: "bring back a deleted subtree, or revert one operation or the changes of a period",
  details:
    "With only a path, the command reverts one session's deletion: the last one of that znode, or else the only one " +
    "below it. If you may mean another one, it lists them at a terminal and lets you pick. Otherwise, as with " +
    "--yes, it changes nothing, prints a command for each, and exits with 1. " +
    "To revert a wrong value, give --from the last good state, and name the narrowest " +
    "path, because every later change below it is reverted. " +
    `A zxid stands for the whole operation that it belongs to, such as a recursive delete or an import. ${VERSIONS_NOTE}. ` +
    "Ephemeral znodes, reconfigurations and redactions are skipped. With --data-dir, the plan is computed " +
    "from the files, and is applied only if you add --server, which can be Apache ZooKeeper.",
  args: [
    {
      syntax: "[zxid]",
      description: "a transaction of the operation to revert; omitted with --from",
      complete: "znode",
    },
    { syntax: "[path]", description: "revert only changes in this subtree", complete: "znode" },
  ],
  flags: [
    {
      syntax: "--from <time>",
      description: `return to the last good state, which is that at ${POINT_IN_TIME}`,
    },
    RANGE_FLAGS[1]!,
    {
      syntax: "--no-guess",
      description: "at a terminal, do not ask which deletion the path means, but print a command for each",
    },
    {
      syntax: "--txn",
      description: "revert only this transaction of the operation",
      conflicts: ["from", "to"],
    },
    {
      syntax: "--deleted-by <session>",
      description: "with --from: only restore the znodes that this session has deleted",
    },
    { syntax: "--partial", description: "skip znodes that have a conflict, and revert the rest" },
    { syntax: "--keep-acls", description: "keep the present ACL of a znode whose old one allows more" },
    {
      syntax: "--widen-acls",
      description: "confirm that znodes become open to more clients; --yes does not",
    },
    DRY_RUN_FLAG,
    YES_FLAG,
  ],
  examples: [
    "menagerie undo /jobs",
    "menagerie undo /jobs --yes",
    "menagerie undo 0x1a --dry-run",
    'menagerie undo --from "10m ago" /config/db',
  ],
});

/** The commands that only work on history. */
export const HISTORY_COMMAND_DEFINITIONS = [history, diff, undo];
