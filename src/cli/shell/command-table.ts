import { HISTORY_COMMANDS, type HistoryCommandName } from "../history/usage.ts";
import type { ShellCommand } from "./command.ts";

/** A row of the table of commands. */
export interface CommandRow {
  readonly name: string;
  /** What follows the name in the usage; may be empty. */
  readonly usage: string;
  /** What the command does, as Markdown for docs/reference/shell.md. */
  readonly summary: string;
  /** Where the command comes from: current Apache releases, Apache 3.4 and 3.5 only, or Menagerie. */
  readonly origin: "apache" | "old" | "ours";
  /** A usage error also lists the command's options, as Apache 3.9 does for some commands. */
  readonly listsOptions?: true;
  /**
   * A `control` command acts on the shell itself and works without a session. Other commands print `Not connected` in
   * that case (command-line 2.5).
   */
  readonly kind?: "control";
  /** The arguments contain credentials, so the line is not saved in the history file. */
  readonly isSecret?: true;
  readonly load: () => Promise<ShellCommand>;
}

/** The commands that can change a server's data. */
export const WRITE_COMMANDS: ReadonlySet<string> = new Set(
  "create delete deleteall delquota import reconfig redact rmr set setAcl setquota undo".split(" "),
);

const RECONFIG =
  "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | [-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]";

/** All commands, each implemented in its own file. The order is that of Apache's usage text, followed by our own. */
export const COMMANDS: readonly CommandRow[] = [
  row(
    "addWatch",
    "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE",
    "set a persistent watch; the mode is `PERSISTENT` or `PERSISTENT_RECURSIVE` (the default)",
    async () => (await import("./commands/watches/add-watch.ts")).addWatch,
  ),
  {
    ...row(
      "addauth",
      "scheme auth",
      "add credentials to the session",
      async () => (await import("./commands/add-auth.ts")).addAuth,
    ),
    isSecret: true,
  },
  row("close", "", "close the session", async () => (await import("./commands/close.ts")).close),
  row(
    "config",
    "[-c] [-w] [-s]",
    "print the ensemble's membership",
    async () => (await import("./commands/config.ts")).config,
  ),
  control(
    "connect",
    "host:port",
    "open a new session, by default with the current servers",
    async () => (await import("./commands/connect.ts")).connect,
  ),
  row(
    "create",
    "[-s] [-e] [-c] [-t ttl] path [data] [acl]",
    "create a znode: sequential (`-s`), ephemeral (`-e`), a container (`-c`), or with a TTL in ms (`-t`)",
    async () => (await import("./commands/create.ts")).create,
  ),
  row(
    "delete",
    "[-v version] path",
    "delete a znode that has no children; `-v` requires a matching version",
    async () => (await import("./commands/delete.ts")).remove,
  ),
  row(
    "deleteall",
    "path [-b batch size]",
    "delete a subtree, leaves first, by default in batches of 1,000",
    async () => (await import("./commands/delete-all.ts")).deleteAll,
  ),
  row(
    "delquota",
    "[-n|-b|-N|-B] path",
    "delete quotas",
    async () => (await import("./commands/quota/del-quota.ts")).delQuota,
  ),
  control("exit", "", "leave the shell", async () => (await import("./commands/quit.ts")).quit),
  {
    ...row(
      "get",
      "[-s] [-w] [-b] [-x] path",
      "print the data; `-s` adds the Stat, `-w` sets a watch, `-b` prints base64 and `-x` a hex dump",
      async () => (await import("./commands/get.ts")).get,
    ),
    listsOptions: true,
  },
  row(
    "getAcl",
    "[-s] path",
    "print the ACL; `-s` adds the Stat",
    async () => (await import("./commands/get-acl.ts")).getAcl,
  ),
  row(
    "getAllChildrenNumber",
    "path",
    "count a znode's descendants",
    async () => (await import("./commands/get-all-children-number.ts")).getAllChildrenNumber,
  ),
  row(
    "getEphemerals",
    "path",
    "list the session's ephemeral znodes; the path is optional",
    async () => (await import("./commands/get-ephemerals.ts")).getEphemerals,
  ),
  control(
    "history",
    "",
    "list earlier commands",
    async () => (await import("./commands/history.ts")).history,
  ),
  row(
    "listquota",
    "path",
    "print a quota and its usage",
    async () => (await import("./commands/quota/list-quota.ts")).listQuota,
  ),
  row(
    "ls",
    "[-s] [-w] [-R] path",
    "list the children; `-s` adds the Stat, `-w` sets a watch, and `-R` lists the whole subtree",
    async () => (await import("./commands/ls.ts")).ls,
  ),
  control(
    "printwatches",
    "on|off",
    "show or hide watch events",
    async () => (await import("./commands/watches/print-watches.ts")).printWatches,
  ),
  control("quit", "", "leave the shell", async () => (await import("./commands/quit.ts")).quit),
  row(
    "reconfig",
    RECONFIG,
    "change the ensemble's membership",
    async () => (await import("./commands/reconfig.ts")).reconfig,
  ),
  control(
    "redo",
    "cmdno",
    "repeat the command that has this number in the prompt",
    async () => (await import("./commands/redo.ts")).redo,
  ),
  row(
    "removewatches",
    "path [-c|-d|-a] [-l]",
    "remove child (`-c`), data (`-d`), persistent (`-p`), recursive (`-r`) or all (`-a`) watches",
    async () => (await import("./commands/watches/remove-watches.ts")).removeWatches,
  ),
  {
    ...row(
      "set",
      "path data [-s] [-v version] [-b]",
      "replace the data; `-v` requires a matching version, and `-b` decodes the data from base64",
      async () => (await import("./commands/set.ts")).set,
    ),
    listsOptions: true,
  },
  row(
    "setAcl",
    "[-s] [-v version] [-R] path acl",
    "replace the ACL, written as `scheme:id:crdwa,...`; `-R` includes all descendants",
    async () => (await import("./commands/set-acl.ts")).setAcl,
  ),
  row(
    "setquota",
    "-n|-b|-N|-B val path",
    "set a soft (`-n`, `-b`) or hard (`-N`, `-B`) quota on the number of znodes or bytes",
    async () => (await import("./commands/quota/set-quota.ts")).setQuota,
  ),
  row(
    "stat",
    "[-w] path",
    "print the Stat; `-w` sets a watch",
    async () => (await import("./commands/stat.ts")).stat,
  ),
  row(
    "sync",
    "path",
    "wait until the server has applied all committed writes",
    async () => (await import("./commands/sync.ts")).sync,
  ),
  row("version", "", "print the version", async () => (await import("./commands/version.ts")).version),
  row(
    "whoami",
    "",
    "list the session's identities",
    async () => (await import("./commands/whoami.ts")).whoami,
  ),

  old(
    "ls2",
    "path [watch]",
    "the ZooKeeper 3.4 form of `ls -s`",
    async () => (await import("./commands/ls2.ts")).ls2,
  ),
  old(
    "rmr",
    "path",
    "the ZooKeeper 3.4 form of `deleteall`",
    async () => (await import("./commands/rmr.ts")).rmr,
  ),

  ours(
    "diff",
    "path file|host:port[/chroot] [-d]",
    "compare with an export or another server: `-` only here, `+` only there, `~` different data, `@` different ACL",
    async () => (await import("./commands/diff.ts")).diff,
  ),
  ours(
    "du",
    "[-L levels] path",
    "print the data size and znode count of each subtree",
    async () => (await import("./commands/du.ts")).du,
  ),
  ours(
    "export",
    "path [file]",
    "write a subtree's data and ACLs as JSON, skipping ephemeral znodes and, from the root, `/zookeeper`",
    async () => (await import("./commands/export.ts")).exportTree,
  ),
  ours(
    "find",
    "path [-name pattern] [-data text] [-L levels] [-e]",
    "list the znodes that match all conditions; patterns support `*` and `?`, and `-e` selects ephemeral znodes",
    async () => (await import("./commands/find.ts")).find,
  ),
  {
    ...ours(
      "help",
      "[command]",
      "list the commands, or describe one",
      async () => (await import("./commands/help.ts")).help,
    ),
    kind: "control",
  },
  ours(
    "import",
    "file [path] [-f] [-n]",
    "import an export; `-f` overwrites existing data, and `-n` only validates",
    async () => (await import("./commands/import.ts")).importTree,
  ),
  ours(
    "redact",
    "path",
    "permanently hide a znode's earlier values",
    async () => (await import("./commands/redact.ts")).redact,
  ),
  ours(
    "tree",
    "[-L levels] [-s] path",
    "draw a subtree; `-s` adds sizes and versions",
    async () => (await import("./commands/tree.ts")).tree,
  ),
  historicalRow("undo"),
  ours(
    "watch",
    "[-1] [-d] [-n count] path",
    "print changes to a subtree until Ctrl-C or `count` changes; `-1` excludes descendants, and `-d` adds the data",
    async () => (await import("./commands/watches/watch.ts")).watch,
  ),
];

function row(name: string, usage: string, summary: string, load: CommandRow["load"]): CommandRow {
  return { name, usage, summary, origin: "apache", load };
}

function control(name: string, usage: string, summary: string, load: CommandRow["load"]): CommandRow {
  return { ...row(name, usage, summary, load), kind: "control" };
}

function old(name: string, usage: string, summary: string, load: CommandRow["load"]): CommandRow {
  return { name, usage, summary, origin: "old", load };
}

function ours(name: string, usage: string, summary: string, load: CommandRow["load"]): CommandRow {
  return { name, usage, summary, origin: "ours", load };
}

/** The form of a command that queries history. */
export function historicalRow(name: HistoryCommandName): CommandRow {
  return ours(name, HISTORY_COMMANDS[name][0], HISTORY_COMMANDS[name][1], async () =>
    (await import("./commands/historical.ts")).historicalCommand(name),
  );
}

const BY_NAME = new Map(COMMANDS.map((command) => [command.name, command]));

export function commandNamed(name: string): CommandRow | undefined {
  return BY_NAME.get(name);
}
