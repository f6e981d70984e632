import type { BackupFlags } from "../commands/backup/backup-context.ts";
import type { BackupVerb } from "../commands/backup/run-backup-command.ts";
import { type CommandDefinition, defineCommand } from "../frame/definition.ts";
import {
  ADMIN_FLAGS,
  DATA_DIR_FLAG,
  DATA_LOG_DIR_FLAG,
  DRY_RUN_FLAG,
  JSON_FLAG,
  POINT_IN_TIME,
  YES_FLAG,
} from "../frame/flags.ts";
import { nonEmpty, wholeNumber } from "../frame/values.ts";

const SOURCE_FLAGS = [
  { ...DATA_DIR_FLAG, conflicts: ["admin", "server"] },
  DATA_LOG_DIR_FLAG,
  ...ADMIN_FLAGS,
];

export const BRANCH_FLAG = {
  syntax: "--branch <name>",
  description: "if several ensembles have written to the location: the id of a branch, or one of its hosts",
  parse: nonEmpty,
};

export const KEEP_SESSIONS_FLAG = {
  syntax: "--keep-sessions",
  description: "restore the backup's sessions and ephemeral znodes too; stop their clients first",
};

function backupCommand(name: BackupVerb, own: Omit<CommandDefinition, "name">): CommandDefinition {
  return defineCommand<BackupFlags>({
    ...own,
    name,
    args: [
      {
        syntax: "<location>",
        description: "a directory, a file such as zk.backup, or s3://bucket/prefix",
        complete: "file",
      },
    ],
    flags: [
      {
        syntax: "--password-file <file>",
        description: "a file whose first line is the password that encrypts the backups",
        complete: "file",
      },
      { syntax: "--s3-endpoint <url>", description: "an S3-compatible store other than Amazon's" },
      JSON_FLAG,
      ...(own.flags ?? []),
    ],
    async run({ args, flags, variables, output }) {
      const { runBackupCommand, thisMachine } = await import("../commands/backup/run-backup-command.ts");
      // A backup holds all data, whatever its ACLs say, so other users must not read the new files.
      if (name === "backup") process.umask(0o077);
      return runBackupCommand(name, { ...flags, location: args[0]! }, output, thisMachine(variables));
    },
  });
}

const backup = backupCommand("backup", {
  group: "operate",
  summary: "take a full or incremental backup of a server",
  details:
    "Of several members, the first healthy one whose log reaches the last backup is used. " +
    "A server started by `npm start` or " +
    "`menagerie ensemble` needs no flags. A new location with an extension is a single file, which is " +
    "rewritten for every backup. Other files in a directory are ignored. With --json, a failed backup or " +
    "restore has one of these names in its `error` field:" +
    `
  broken        a backup file was modified, or the source is damaged
  cut, missing  a backup file was truncated or deleted
  partial       the selected backup is partial
  archived      the object is in an archive storage class of S3
  foreign       a file is not a backup, was renamed, or is from another ensemble
  diverged      the source does not continue the backups, or --branch is needed
  password      the password is missing or wrong, or the backup is unencrypted
  newer-format  a later release wrote the file
  out-of-range  no backup contains that time or zxid
  unreachable   a server or store is unavailable
  disk          a local file cannot be read or written, or would fill the log's disk
  usage         an option is invalid`,
  flags: [
    { syntax: "--full", description: "take a full backup, even if an incremental one is possible" },
    {
      syntax: "--keep <count>",
      description: "keep this many full backups, each with the backups that continue it",
      parse: wholeNumber(1),
    },
    {
      syntax: "--force-prune",
      description:
        "let --keep also delete the old backups of this branch that another ensemble may have written",
    },
    {
      syntax: "--allow-partial",
      description: "if the source is damaged, save what is readable and exit with 3",
    },
    ...SOURCE_FLAGS,
  ],
  examples: [
    "menagerie backup ./backups --server zk1:2181 --auth-file ./root.auth",
    "menagerie backup s3://bucket/zk --data-dir /var/lib/zookeeper --password-file ./password",
  ],
  subcommands: [
    backupCommand("list", {
      summary: "list the backups and the periods that they cover",
      examples: ["menagerie backup list ./backups"],
    }),
    backupCommand("verify", {
      summary: "restore every backup in memory, and compare it with what was backed up",
      examples: ["menagerie backup verify ./backups"],
    }),
  ],
});

const restore = backupCommand("restore", {
  group: "operate",
  summary: "restore a backup into a running ensemble or a new data directory",
  details:
    "The command finds the leader, summarises the changes and prompts for confirmation. If several " +
    "members share a host, list all their AdminServers in --admin, or set admin.memberUrls. With " +
    "--data-dir, the directory must not contain data. If a backup file is damaged, copy it again, or " +
    "restore an earlier zxid that `menagerie backup verify` lists. Versions and sequence numbers go back " +
    "with the data, so counters that are kept in them repeat.",
  flags: [
    { syntax: "--at <time>", description: `${POINT_IN_TIME} (default: the newest backup)` },
    BRANCH_FLAG,
    {
      syntax: "--allow-partial",
      description: "restore a backup even if its source was damaged, and exit with 3",
    },
    {
      syntax: "--allow-unrelated",
      description: "replace an ensemble's znodes even if nothing shows that the backup is of that ensemble",
    },
    KEEP_SESSIONS_FLAG,
    {
      syntax: "--end-sessions",
      description: "end the backup's sessions, so that their clients see an expiry (default)",
      conflicts: ["keepSessions"],
    },
    DRY_RUN_FLAG,
    YES_FLAG,
    ...SOURCE_FLAGS,
  ],
  examples: [
    'menagerie restore ./backups --at "10m ago" --server zk1:2181 --dry-run',
    "menagerie restore ./backups --data-dir ./new-data",
  ],
});

/** `menagerie backup` and `menagerie restore`. */
export const BACKUP_COMMANDS = [backup, restore];
