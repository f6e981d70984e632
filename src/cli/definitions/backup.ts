import type { BackupFlags } from "../backup/backup-context.ts";
import type { BackupVerb } from "../backup/run-backup-command.ts";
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
import { wholeNumber } from "../frame/values.ts";

const SOURCE_FLAGS = [
  { ...DATA_DIR_FLAG, conflicts: ["admin", "server"] },
  DATA_LOG_DIR_FLAG,
  ...ADMIN_FLAGS,
];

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
      const { runBackupCommand, thisMachine } = await import("../backup/run-backup-command.ts");
      // A backup holds all data, whatever its ACLs say, so other users must not read the new files.
      if (name === "backup") process.umask(0o077);
      return runBackupCommand(name, { ...flags, location: args[0]! }, output, thisMachine(variables));
    },
  });
}

const backup = backupCommand("backup", {
  group: "operate",
  summary: "take a full or incremental backup of a server",
  flags: [
    { syntax: "--full", description: "take a full backup, even if an incremental one is possible" },
    {
      syntax: "--keep <count>",
      description: "keep this many full backups, each with its incremental backups",
      parse: wholeNumber(1),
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
  flags: [
    { syntax: "--at <time>", description: `${POINT_IN_TIME} (default: the newest backup)` },
    {
      syntax: "--allow-partial",
      description: "restore a backup even if its source was damaged, and exit with 3",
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
