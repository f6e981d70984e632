import type { HoldFlags } from "../commands/coordination/run-holding.ts";
import { type ArgumentDefinition, defineCommand, type FlagDefinition } from "../frame/definition.ts";
import { CONNECTION_FLAGS, SESSION_FLAGS } from "../frame/flags.ts";
import { seconds } from "../frame/values.ts";

const COMMAND: ArgumentDefinition = {
  syntax: "<command...>",
  description: "a program and its arguments",
  complete: "file",
};
const DETAILS =
  "Your command receives MENAGERIE_FENCING_TOKEN, and its exit code is returned. " +
  "If the connection stays broken, no write is confirmed in time, or the znode is deleted, your command is stopped, and the exit code is 76. " +
  "SIGINT, SIGTERM and SIGQUIT are forwarded to it and to the processes that it has started, and the lock passes on when all have ended. " +
  "The lock also waits for the background jobs of a command that exits by itself. If your command starts a service, pass --wait-for command. " +
  "SIGHUP, SIGUSR1 and SIGUSR2 are forwarded to the command's process group, and Ctrl-Z is ignored. " +
  "If no standard stream is a terminal, as under nohup, SIGHUP is ignored, unless MENAGERIE_SIGHUP=stop is set or this is the main process of a container or a systemd unit. On macOS, only the outputs count. " +
  "On Linux without a controlling terminal, as under a supervisor, it is also forwarded to a command that handles it. " +
  "Your command inherits the standard streams but has no controlling terminal, so sudo and ssh cannot prompt for a password.";

/** Which processes `lock`, `elect` and `once` wait for. */
export const WAIT_FOR_FLAG: FlagDefinition = {
  syntax: "--wait-for <what>",
  description:
    "after the command has exited by itself, wait for nothing else (command), for background jobs that still have its standard output (output), or for all that it has started (all)",
  choices: ["command", "output", "all"],
  default: "all",
};

/** What a broken connection does to the command of `lock`, `elect` and `once`. */
export const ON_SUSPENDED_FLAG: FlagDefinition = {
  syntax: "--on-suspended <policy>",
  description:
    "when the connection breaks, stop the command only if it is not back within 15 to 25% of the session timeout (grace), or at once (stop), which needs no renewals but can notice a failure too late",
  choices: ["stop", "grace"],
  default: "grace",
};

const HOLD_FLAGS: readonly FlagDefinition[] = [
  {
    syntax: "--wait <duration>",
    description: "give up after this long and exit with 75; 0 does not wait (default: no limit)",
    parse: seconds(0, 2_000_000),
  },
  {
    syntax: "--id <name>",
    description: "the name that other contenders see (default: host name and process id)",
  },
  {
    syntax: "--session-timeout <duration>",
    description: "how many seconds the other contenders wait if this process or its machine dies",
    parse: seconds(0.1, 3600),
    default: 15,
  },
  {
    syntax: "--kill-after <duration>",
    description:
      "when the lock or leadership is lost, the delay between SIGTERM and SIGKILL (default: a sixth of the session timeout)",
    parse: seconds(0, 3600),
  },
  ON_SUSPENDED_FLAG,
  WAIT_FOR_FLAG,
];

const lock = defineCommand<HoldFlags>({
  name: "lock",
  group: "coordination",
  summary: "run a command while holding a lock",
  details: DETAILS,
  args: [{ syntax: "<path>", description: "the znode of the lock; created if missing", complete: "znode" }],
  trailing: COMMAND,
  flags: [...HOLD_FLAGS, ...CONNECTION_FLAGS],
  examples: [
    "menagerie lock /locks/deploy -- ./deploy.sh",
    "menagerie lock /locks/report --wait 0 -- make report",
  ],
  run: async (invocation) => (await import("../commands/coordination/hold-commands.ts")).lock(invocation),
});

const elect = defineCommand<HoldFlags>({
  name: "elect",
  group: "coordination",
  summary: "run a command as the elected leader, or list the candidates",
  details: `Without a command, elect prints its id when it is elected, and remains leader until it receives a signal. ${DETAILS}`,
  args: [
    { syntax: "<path>", description: "the znode of the election; created if missing", complete: "znode" },
  ],
  trailing: { ...COMMAND, syntax: "[command...]" },
  flags: [
    {
      syntax: "--list",
      description: "only print the candidates, the leader first; exit with 1 if there are none",
    },
    ...HOLD_FLAGS,
    ...SESSION_FLAGS,
  ],
  examples: [
    "menagerie elect /leaders/scheduler --id web1 -- ./scheduler",
    "menagerie elect /leaders/scheduler --list",
  ],
  run: async (invocation) => (await import("../commands/coordination/hold-commands.ts")).elect(invocation),
});

/** The commands that let shell scripts use the recipes. */
export const COORDINATION_COMMANDS = [lock, elect];
