import { HISTORY_COMMANDS, type HistoryCommandName } from "../commands/history/usage.ts";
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

/** Picks commands from a module, which is loaded when the first of them runs. */
function from<Module>(load: () => Promise<Module>) {
  return <Name extends keyof Module>(name: Name) =>
    async (): Promise<Module[Name]> =>
      (await load())[name];
}

const session = from(() => import("./commands/control.ts"));
const reads = from(() => import("./commands/reads.ts"));
const writes = from(() => import("./commands/writes.ts"));
const subtrees = from(() => import("./commands/subtrees.ts"));
const quotas = from(() => import("./commands/quotas.ts"));
const watches = from(() => import("./commands/watches.ts"));
const membership = from(() => import("./commands/membership.ts"));

const RECONFIG =
  "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | [-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]";

/** All commands. The order is that of Apache's usage text, followed by our own. */
export const COMMANDS: readonly CommandRow[] = [
  row(
    "addWatch",
    "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE",
    "set a persistent watch; the mode is `PERSISTENT` or `PERSISTENT_RECURSIVE` (the default)",
    watches("addWatch"),
  ),
  {
    ...row("addauth", "scheme auth", "add credentials to the session", session("addAuth")),
    isSecret: true,
  },
  row("close", "", "close the session", session("close")),
  row("config", "[-c] [-w] [-s]", "print the ensemble's membership", membership("config")),
  control(
    "connect",
    "host:port",
    "open a new session, by default with the current servers",
    session("connect"),
  ),
  row(
    "create",
    "[-s] [-e] [-c] [-t ttl] path [data] [acl]",
    "create a znode: sequential (`-s`), ephemeral (`-e`), a container (`-c`), or with a TTL in ms (`-t`)",
    writes("create"),
  ),
  row(
    "delete",
    "[-v version] path",
    "delete a znode that has no children; `-v` requires a matching version",
    writes("remove"),
  ),
  row(
    "deleteall",
    "path [-b batch size]",
    "delete a subtree, leaves first, by default in batches of 1,000",
    writes("deleteAll"),
  ),
  row("delquota", "[-n|-b|-N|-B] path", "delete quotas", quotas("delQuota")),
  control("exit", "", "leave the shell", session("quit")),
  {
    ...row(
      "get",
      "[-s] [-w] [-b] [-x] path",
      "print the data; `-s` adds the Stat, `-w` sets a watch, `-b` prints base64 and `-x` a hex dump",
      reads("get"),
    ),
    listsOptions: true,
  },
  row("getAcl", "[-s] path", "print the ACL; `-s` adds the Stat", reads("getAcl")),
  row("getAllChildrenNumber", "path", "count a znode's descendants", reads("getAllChildrenNumber")),
  row(
    "getEphemerals",
    "path",
    "list the session's ephemeral znodes; the path is optional",
    reads("getEphemerals"),
  ),
  control("history", "", "list earlier commands", session("history")),
  row("listquota", "path", "print a quota and its usage", quotas("listQuota")),
  row(
    "ls",
    "[-s] [-w] [-R] path",
    "list the children; `-s` adds the Stat, `-w` sets a watch, and `-R` lists the whole subtree",
    reads("ls"),
  ),
  control("printwatches", "on|off", "show or hide watch events", watches("printWatches")),
  control("quit", "", "leave the shell", session("quit")),
  row("reconfig", RECONFIG, "change the ensemble's membership", membership("reconfig")),
  control("redo", "cmdno", "repeat the command that has this number in the prompt", session("redo")),
  row(
    "removewatches",
    "path [-c|-d|-a] [-l]",
    "remove child (`-c`), data (`-d`), persistent (`-p`), recursive (`-r`) or all (`-a`) watches",
    watches("removeWatches"),
  ),
  {
    ...row(
      "set",
      "path data [-s] [-v version] [-b]",
      "replace the data; `-v` requires a matching version, and `-b` decodes the data from base64",
      writes("set"),
    ),
    listsOptions: true,
  },
  row(
    "setAcl",
    "[-s] [-v version] [-R] path acl",
    "replace the ACL, written as `scheme:id:crdwa,...`; `-R` includes all descendants",
    writes("setAcl"),
  ),
  row(
    "setquota",
    "-n|-b|-N|-B val path",
    "set a soft (`-n`, `-b`) or hard (`-N`, `-B`) quota on the number of znodes or bytes",
    quotas("setQuota"),
  ),
  row("stat", "[-w] path", "print the Stat; `-w` sets a watch", reads("stat")),
  row("sync", "path", "wait until the server has applied all committed writes", reads("sync")),
  row("version", "", "print the version", session("version")),
  row("whoami", "", "list the session's identities", session("whoami")),

  old("ls2", "path [watch]", "the ZooKeeper 3.4 form of `ls -s`", reads("ls2")),
  old("rmr", "path", "the ZooKeeper 3.4 form of `deleteall`", writes("rmr")),

  ours(
    "diff",
    "path file|host:port[/chroot] [-d]",
    "compare with an export or another server: `-` only here, `+` only there, `~` different data, `@` different ACL",
    subtrees("diff"),
  ),
  ours("du", "[-L levels] path", "print the data size and znode count of each subtree", subtrees("du")),
  ours(
    "export",
    "path [file]",
    "write a subtree's data and ACLs as JSON, skipping ephemeral znodes and, from the root, `/zookeeper`",
    subtrees("exportTree"),
  ),
  ours(
    "find",
    "path [-name pattern] [-data text] [-L levels] [-e]",
    "list the znodes that match all conditions; patterns support `*` and `?`, and `-e` selects ephemeral znodes",
    subtrees("find"),
  ),
  {
    ...ours("help", "[command]", "list the commands, or describe one", session("help")),
    kind: "control",
  },
  ours(
    "import",
    "file [path] [-f|-k] [-n] [--acl acl] [--widen-acls]",
    "import an export; versions start again at 0; `-f` overwrites existing data, and `-n` only validates",
    subtrees("importTree"),
  ),
  ours(
    "redact",
    "path",
    "permanently hide a znode's earlier values",
    async () => (await import("./commands/redact.ts")).redact,
  ),
  ours("tree", "[-L levels] [-s] path", "draw a subtree; `-s` adds sizes and versions", subtrees("tree")),
  historicalRow("undo"),
  ours(
    "watch",
    "[-1] [-d] [-n count] path",
    "print changes to a subtree until Ctrl-C or `count` changes; `-1` excludes descendants, and `-d` adds the data",
    watches("watch"),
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
