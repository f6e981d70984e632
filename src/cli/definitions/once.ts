import type { OnceFlags } from "../commands/once.ts";
import { defineCommand } from "../frame/definition.ts";
import { SESSION_FLAGS } from "../frame/flags.ts";
import { seconds, wholeNumber } from "../frame/values.ts";
import { ON_SUSPENDED_FLAG, WAIT_FOR_FLAG } from "./coordination.ts";

/** `menagerie once`. */
export const once = defineCommand<OnceFlags>({
  name: "once",
  group: "coordination",
  summary: "run a scheduled command on one machine of a fleet",
  details:
    "Put the same line into each machine's crontab. The first machine to claim the due time runs your command and returns its exit code. " +
    "The others exit with 77, or with --skip-exit-code. Under cron, they print nothing unless that run has already failed. " +
    "Let a systemd timer accept that code with SuccessExitStatus=77, and a Kubernetes CronJob with --skip-exit-code 0. " +
    "If the previous run has not ended, a later one has started, this machine's clock is far ahead, or the ensemble is unavailable, the run is skipped, and the exit code is 75. " +
    "A run whose machine dies is not repeated. " +
    "A machine whose last run has failed lets the others claim first, and one that cannot start the command leaves the due time to them. " +
    "Your command receives MENAGERIE_DUE_TIME. Its fencing token, signals and the exit code 76 are as for lock.",
  args: [{ syntax: "<path>", description: "the znode of the job; created if missing", complete: "znode" }],
  trailing: { syntax: "[command...]", description: "a program and its arguments", complete: "file" },
  flags: [
    {
      syntax: "--period <duration>",
      description: "the due time is the start time, rounded down to a multiple of this many seconds in UTC",
      parse: seconds(1, 31_622_400),
      default: 60,
    },
    {
      syntax: "--offset <duration>",
      description:
        "begin each period this many seconds later, so that all starts of one run fall into one period",
      parse: seconds(0, 31_622_400),
      default: 0,
    },
    {
      syntax: "--skip-exit-code <code>",
      description:
        "the exit code if the due time has already been claimed, so that this machine runs nothing",
      parse: wholeNumber(0, 255),
      default: 77,
    },
    { syntax: "--last", description: "only print the last run; exit with 1 if there is none" },
    {
      syntax: "--wait <duration>",
      description: "skip the run if the ensemble is unavailable for this many seconds, or for one period",
      parse: seconds(0.001, 86_400),
      default: 60,
    },
    {
      syntax: "--id <name>",
      description:
        "this machine's name, which should stay the same between runs (default: the host name, shown with the process id)",
    },
    {
      syntax: "--session-timeout <duration>",
      description: "for how many seconds further runs are skipped if this process or its machine dies",
      parse: seconds(0.1, 3600),
      default: 15,
    },
    {
      syntax: "--kill-after <duration>",
      description:
        "when the run's hold is lost, the delay between SIGTERM and SIGKILL (default: a sixth of the session timeout)",
      parse: seconds(0, 3600),
    },
    ON_SUSPENDED_FLAG,
    WAIT_FOR_FLAG,
    ...SESSION_FLAGS,
  ],
  examples: [
    "menagerie once /jobs/backup -- ./backup.sh",
    "menagerie once /jobs/report --period 1h --offset 55m -- make report",
    "menagerie once /jobs/backup -- sh -c './backup.sh && ./prune.sh'",
    "menagerie once /jobs/backup --last",
  ],
  run: async (invocation) => (await import("../commands/once.ts")).once(invocation),
});
