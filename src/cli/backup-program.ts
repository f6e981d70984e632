import { type Command, InvalidArgumentError, Option } from "commander";
import type { BackupVerb } from "./backup/run-backup-command.ts";
import { processOutput } from "./output.ts";

const EXAMPLES = `
Examples:
  menagerie backup ./backups --admin zk1:8080 --auth root:password
  menagerie backup s3://bucket/zk --data-dir /var/lib/zookeeper --password-file ./password
  menagerie backup list ./backups
  menagerie restore ./backups --at "10m ago" --admin zk1:8080 --auth root:password
  menagerie restore ./backups --data-dir ./new-data`;

/** Adds `menagerie backup` and `menagerie restore`. */
export function addBackup(program: Command, exit: (code: number) => never): void {
  const add = (parent: Command, verb: BackupVerb, description: string): Command =>
    parent
      .command(verb)
      .description(description)
      .argument("<location>", "a directory, a file such as zk.backup, or s3://bucket/prefix")
      .option("--password-file <file>", "its first line is the password that encrypts the backups")
      .option("--s3-endpoint <url>", "an S3-compatible store other than Amazon's")
      .option("--json", "print one JSON object a line")
      .action(async (location: string, _options: object, command: Command) => {
        const { runBackupCommand } = await import("./backup/run-backup-command.ts");
        // A backup holds all data, whatever its ACLs say, so other users must not read the new files.
        if (verb === "backup") process.umask(0o077);
        exit(await runBackupCommand(verb, { ...command.optsWithGlobals(), location }, processOutput));
      });

  const backup = withServer(
    add(program, "backup", "back up a server: everything at first, then only what is new"),
  )
    .option("--full", "take a full backup, even if the older ones could be continued")
    .option("--keep <count>", "keep only so many full backups, each with its incremental ones", count)
    .option("--allow-partial", "if the source is damaged, save what is readable and exit with 3");
  add(backup, "list", "list the backups and the moments that they hold");
  add(backup, "verify", "restore every backup in memory, and compare it with what was backed up");
  withServer(add(program, "restore", "restore a backup into a running ensemble or a new data directory"))
    .option(
      "--at <moment>",
      'a zxid or a time, such as 0x1a, 04:00 or "10m ago" (default: the newest backup)',
    )
    .option("--allow-partial", "restore a backup even if its source was damaged, and exit with 3")
    .option("--dry-run", "list every change, but make none")
    .option("-y, --yes", "replace the data of a running ensemble without asking");
}

function withServer(command: Command): Command {
  return command
    .option("--admin <addresses>", "the AdminServers of one or more members (default: 127.0.0.1:8080)")
    .addOption(
      new Option("--auth <user:password>", "a super user, or a user in the ACL of /").env("MENAGERIE_AUTH"),
    )
    .option("--ca <file>", "for https: the PEM certificates to trust")
    .option("--cert <file>", "for https: your PEM certificate")
    .option("--key <file>", "for https: your PEM key (default: the file of --cert)")
    .addOption(
      new Option("--data-dir <directory>", "a data directory instead of a server").conflicts("admin"),
    )
    .option("--data-log-dir <directory>", "the dataLogDir that belongs to --data-dir")
    .addHelpText("after", EXAMPLES);
}

function count(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError("It must be a whole number of 1 or more.");
  return Number(text);
}
