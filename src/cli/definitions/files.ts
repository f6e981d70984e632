import type { RecoverCommandOptions } from "../../tools/recover/run-recover.ts";
import type { Terminal } from "../../tools/toolkits/toolkit.ts";
import type { ListingOptions } from "../commands/files/entry-line.ts";
import type { LogListingOptions } from "../commands/files/list-log.ts";
import type { SnapshotListingOptions } from "../commands/files/list-snapshot.ts";
import { CliError } from "../frame/cli-error.ts";
import { defineCommand, type FlagDefinition } from "../frame/definition.ts";
import { DATA_LOG_DIR_FLAG, DRY_RUN_FLAG, JSON_FLAG, POINT_IN_TIME, YES_FLAG } from "../frame/flags.ts";

type WithDataDir<Flags> = Flags & { readonly dataDir?: string };

const DATA_DIR: FlagDefinition = {
  syntax: "--data-dir <directory>",
  description: "a data directory, instead of the argument",
  complete: "directory",
};

const CONFIG_DIR: FlagDefinition = {
  syntax: "--config <directory>",
  description: "the directory of zoo.cfg; must come first",
  complete: "directory",
};

async function onTerminal(tool: (terminal: Terminal) => Promise<number> | number) {
  return (await import("../commands/files/terminal.ts")).onTerminal(tool, true);
}

function sourcesOf(args: readonly string[], { dataDir }: WithDataDir<object>): string[] {
  const sources = dataDir === undefined ? [...args] : [...args, dataDir];
  if (sources.length === 0) throw new CliError("Name a file or a data directory. See --help.");
  return sources;
}

const log = defineCommand<WithDataDir<LogListingOptions>>({
  name: "log",
  group: "files",
  summary: "print the operations in transaction logs",
  details:
    "The logs are in dataLogDir, which defaults to dataDir. The last operations in a member's log may be " +
    "uncommitted. Files can be larger than memory. For a damaged file, the command prints what is " +
    "readable and exits with 1.",
  args: [
    {
      syntax: "[files...]",
      description: "log files, or a data directory for all its logs",
      complete: "file",
    },
  ],
  flags: [
    { syntax: "--path <path>", description: "only operations on this znode and below it" },
    { syntax: "--session <id>", description: "only operations of this session" },
    {
      syntax: "--since <time>",
      description: `only operations at or after ${POINT_IN_TIME}`,
    },
    { syntax: "--to <time>", description: "only operations at or before a zxid or a time" },
    {
      syntax: "--set-aside",
      description:
        "print the operations that were set aside when they left the member's lineage, instead of its log",
    },
    DATA_DIR,
    JSON_FLAG,
  ],
  examples: ['menagerie log --data-dir ./data --path /config --since "1h ago"'],
  async run({ args, flags }) {
    const { listLog } = await import("../commands/files/list-log.ts");
    const sources = sourcesOf(args, flags);
    return onTerminal((terminal) => listLog(sources, inclusive(flags), terminal));
  },
});

/** `--since` includes its bound, while `--from` of the history commands excludes it. */
function inclusive<Flags extends ListingOptions>({ since, ...flags }: Flags & { since?: string }) {
  return since === undefined ? flags : { ...flags, from: since };
}

const snapshot = defineCommand<WithDataDir<SnapshotListingOptions>>({
  name: "snapshot",
  group: "files",
  summary: "print the znodes in a snapshot",
  details:
    "A snapshot may include some of the writes that arrived while it was being saved. Files can be larger " +
    "than memory. For a damaged file, the command prints what is readable and exits with 1.",
  args: [
    { syntax: "[file]", description: "a snapshot, or a data directory for its newest one", complete: "file" },
  ],
  flags: [
    { syntax: "--path <path>", description: "only this znode and those below it" },
    { syntax: "--session <id>", description: "only the ephemeral znodes of this session" },
    {
      syntax: "--since <time>",
      description: `only znodes last modified at or after ${POINT_IN_TIME}`,
    },
    { syntax: "--to <time>", description: "only znodes last modified at or before a zxid or a time" },
    { syntax: "--data", description: "also print the data" },
    {
      syntax: "--sessions",
      description: "print the sessions instead of the znodes",
      conflicts: ["path", "since", "to", "data"],
    },
    DATA_DIR,
    JSON_FLAG,
  ],
  examples: ["menagerie snapshot --data-dir ./data --path /config --data"],
  async run({ args, flags }) {
    const { listSnapshot } = await import("../commands/files/list-snapshot.ts");
    const [source, surplus] = sourcesOf(args, flags);
    if (surplus !== undefined) throw new CliError("Give either a file or --data-dir.");
    return onTerminal((terminal) => listSnapshot(source!, inclusive(flags), terminal));
  },
});

function serverId(text: string, previous?: number): number {
  if (previous !== undefined) throw new Error("Only one member can be kept.");
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new Error("Write the number in myid, or 0 for a server without one.");
}

function serverIds(text: string, previous: readonly number[] = []): number[] {
  return [...previous, ...text.split(",").map((id) => serverId(id))];
}

const recover = defineCommand<WithDataDir<RecoverCommandOptions>>({
  name: "recover",
  group: "operate",
  summary: "recover an ensemble that cannot start, and show what each choice would lose",
  details:
    "Without --keep, --seed, --discard or --acknowledge, the command only reads. Reports contain no znode paths or data. " +
    "The reported losses can include transactions that were never acknowledged, and `MAY LOSE` means that " +
    "the logs needed for a comparison have been purged. A change needs memory for two copies of the tree " +
    "and disk space for one snapshot, and can be repeated if it is interrupted. Old files are renamed, " +
    "never deleted. docs/guides/recovery.md has the procedures.",
  args: [
    {
      syntax: "[sources...]",
      description: "for each member: its zoo.cfg, its data directory, or its report from --json",
      complete: "file",
    },
  ],
  flags: [
    { syntax: "--json", description: "print a report that can be used as a source on another machine" },
    {
      syntax: "--keep <id>",
      description: "continue with this member's readable data, and copy it to the other named members",
      parse: serverId,
    },
    {
      syntax: "--from <name>",
      description: "with --keep, return to a lineage that the member has set aside, such as dropped.TIME",
    },
    {
      syntax: "--acknowledge",
      description:
        "end the alert about set-aside txns that may have been acknowledged; the server may be running",
    },
    {
      syntax: "--seed <snapshot>",
      description: "continue with the snapshot that --keep wrote on another machine",
      complete: "file",
    },
    {
      syntax: "--discard <ids>",
      description: "empty these members; they do not vote until they have a leader's data",
      parse: serverIds,
    },
    {
      syntax: "--without <ids>",
      description: "with --keep, the members whose files are lost",
      parse: serverIds,
    },
    {
      syntax: "--force-new-cluster",
      description: "with --keep, make that member the only one in its configuration",
    },
    {
      syntax: "--keep-sessions",
      description: "with --keep, keep the sessions even if writes may be lost; stop their clients first",
    },
    DATA_DIR,
    DATA_LOG_DIR_FLAG,
    DRY_RUN_FLAG,
    YES_FLAG,
  ],
  examples: [
    "menagerie recover zk1/zoo.cfg zk2/zoo.cfg zk3/zoo.cfg  # only reports",
    "menagerie recover zk1/zoo.cfg zk2/zoo.cfg zk3/zoo.cfg --keep 1  # gives all three the data of server 1",
  ],
  run: async ({ args, flags, variables }) =>
    (await import("../commands/files/recover.ts")).recover(sourcesOf(args, flags), flags, variables),
});

const initialize = defineCommand({
  name: "initialize",
  group: "files",
  summary: "create an empty data directory",
  emulatesApache: true,
  flags: [
    CONFIG_DIR,
    {
      syntax: "--configfile <file>",
      description: "the zoo.cfg that names the directories",
      complete: "file",
    },
    { syntax: "--myid <id>", description: "write this server id to myid" },
    { syntax: "--force", description: "delete existing data" },
  ],
  examples: ["menagerie initialize --configfile conf/zoo.cfg --myid 1"],
  run: async ({ args, variables, output }) =>
    (await import("../commands/files/initialize.ts")).initialize(args, variables, output),
});

const purge = defineCommand({
  name: "purge",
  group: "files",
  summary: "delete old snapshots and logs; safe while the server runs",
  emulatesApache: true,
  args: [
    {
      syntax: "[directories...]",
      description: "the dataLogDir, then the dataDir if it differs (default: those of zoo.cfg)",
      complete: "directory",
    },
  ],
  flags: [
    CONFIG_DIR,
    { syntax: "-n <count>", description: "the number of snapshots to keep, at least 3; must come last" },
  ],
  examples: ["menagerie purge ./data -n 5", "menagerie purge --config ./conf -n 5"],
  run: async ({ args, variables, output }) =>
    (await import("../commands/files/purge.ts")).purge(args, variables, output),
});

const toolkit = defineCommand({
  name: "toolkit",
  group: "files",
  summary: "run one of Apache's toolkits, using Apache's arguments",
  details:
    "Each toolkit is also a script in `bin/`, such as `zkTxnLogToolkit.sh`. For a snapshot with millions " +
    "of znodes, set `NODE_OPTIONS=--max-old-space-size=8192`." +
    `
  zkTxnLogToolkit LOG
  prints every transaction

  zkSnapShotToolkit [-d] [-json] SNAPSHOT
  prints znodes and sessions; -d adds the data, and -json is for ncdu -f

  zkSnapshotRecursiveSummaryToolkit SNAPSHOT PATH DEPTH
  prints the size of each subtree, down to DEPTH levels (0 for all)

  zkSnapshotComparer -l LEFT -r RIGHT -b BYTES -n NODES [-d] [-i]
  prints subtrees that differ by more than BYTES or NODES;
  -d adds the others, and -i is interactive`,
  emulatesApache: true,
  args: [
    {
      syntax: "<name>",
      description: "the toolkit",
      choices: [
        "zkTxnLogToolkit",
        "zkSnapShotToolkit",
        "zkSnapshotComparer",
        "zkSnapshotRecursiveSummaryToolkit",
      ],
    },
    { syntax: "[args...]", description: "its arguments", complete: "file" },
  ],
  examples: ["menagerie toolkit zkTxnLogToolkit data/version-2/log.1"],
  run: async ({ args }) => (await import("../commands/files/toolkit.ts")).toolkit(args),
});

/** The commands that work on a server's files. */
export const FILE_COMMANDS = [log, snapshot, recover, purge, initialize, toolkit];
