import type { ApplyFlags } from "../commands/apply/apply.ts";
import { defineCommand } from "../frame/definition.ts";
import { DRY_RUN_FLAG, YES_FLAG } from "../frame/flags.ts";
import { nonEmpty } from "../frame/values.ts";
import { BRANCH_FLAG, KEEP_SESSIONS_FLAG } from "./backup.ts";
import { PACE_FLAGS, SKIP_FLAG } from "./rollout.ts";

/** `menagerie apply` */
export const apply = defineCommand<ApplyFlags>({
  name: "apply",
  group: "run",
  summary: "install or update the hosts of an ensemble from the directory of menagerie init",
  details:
    "The command shows what would change on each host, and asks for confirmation. For one member at a time, it " +
    "checks the new files on the host, installs them, and restarts the server only if it must. If a member does not " +
    "return, it gets its old files back and the command stops. Running it again is always safe. It needs ssh and " +
    "sudo on the hosts. A password for sudo is read once, from the terminal or from standard input.",
  flags: [
    {
      syntax: "--dir <directory>",
      description: "the directory of menagerie init",
      default: "./ensemble",
      complete: "directory",
      parse: nonEmpty,
    },
    DRY_RUN_FLAG,
    YES_FLAG,
    {
      syntax: "--edits <action>",
      description:
        "keep what was changed on hosts or from other copies of the directory by copying it here, or discard it",
      choices: ["keep", "discard"],
    },
    {
      syntax: "--ignore-commit",
      description: "apply a Git checkout that lacks the hosts' commit, which can undo that commit's settings",
    },
    {
      syntax: "--replace-cas",
      description: "replace both CAs and all keys; the clients' old CA stays valid until --retire-cas",
      conflicts: ["skip"],
    },
    { syntax: "--retire-cas", description: "stop using and trusting the replaced CAs", conflicts: ["skip"] },
    {
      syntax: "--recreate <origin>",
      description: "create the ensemble again, after every member has lost its data",
      choices: ["backup", "empty"],
      conflicts: ["skip"],
    },
    {
      syntax: "--from <location>",
      description: "the backups that --recreate backup reads, and never writes to (default: backup.to)",
      parse: nonEmpty,
    },
    BRANCH_FLAG,
    KEEP_SESSIONS_FLAG,
    {
      syntax: "--print-origin",
      description:
        "for install.sh: read the status of the other hosts, and print what a new server starts from",
      isHidden: true,
    },
    SKIP_FLAG,
    ...PACE_FLAGS,
  ],
  examples: [
    "menagerie apply --dry-run",
    "menagerie apply",
    "menagerie apply --edits keep  # after a colleague's change",
    "menagerie apply --dir staging --recreate backup --from /mnt/shared/zookeeper",
    "menagerie apply --skip 3  # while that host is down",
  ],
  run: async (invocation) => (await import("../commands/apply/apply.ts")).apply(invocation),
});
