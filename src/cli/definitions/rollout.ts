import type { RolloutFlags } from "../commands/rollout.ts";
import { defineCommand, type FlagDefinition } from "../frame/definition.ts";
import { DRY_RUN_FLAG, SESSION_FLAGS } from "../frame/flags.ts";
import { seconds, wholeNumber } from "../frame/values.ts";
import { NOT_EXAMINED } from "./monitor.ts";

/** The deadline and the pause of a rolling change. */
export const PACE_FLAGS: readonly FlagDefinition[] = [
  {
    syntax: "--timeout <duration>",
    description: "the timeout for each command and each check, in seconds",
    parse: seconds(1, 86_400),
    default: 300,
  },
  {
    syntax: "--settle <duration>",
    description: "the pause after each server, in seconds",
    parse: seconds(0, 86_400),
    default: 10,
  },
];

export const SKIP_FLAG: FlagDefinition = {
  syntax: "--skip <ids>",
  description: "leave out these members, separated by commas; they may be down",
  parse: (text, previous: readonly number[] = []) => [...previous, ...text.split(",").map(wholeNumber(0))],
};

/** For a command that polls every member. */
export const ADMIN_LIST_FLAG: FlagDefinition = {
  syntax: "--admin <list>",
  description:
    "the AdminServers: one port for all, or a port or URL for each (default: those that the servers report)",
};

/** `menagerie rollout -- COMMAND...` */
export const rollout = defineCommand<RolloutFlags>({
  name: "rollout",
  group: "operate",
  summary: "run a command for one member at a time, with the leader last",
  details:
    "The command may use {host}, {id} and {port}, and runs without a shell. It runs for a member only if the quorum " +
    "can spare that member, and the next waits until all serve and have caught up. The first failure stops the " +
    "rollout, and so does a signal, once the running command has ended. Members may run Apache ZooKeeper.",
  usageExitCode: NOT_EXAMINED,
  trailing: { syntax: "<command...>", description: "the program and its arguments" },
  flags: [DRY_RUN_FLAG, SKIP_FLAG, ...PACE_FLAGS, ...SESSION_FLAGS, ADMIN_LIST_FLAG],
  examples: [
    "menagerie rollout -- ssh -t {host} sudo systemctl restart zookeeper",
    "menagerie rollout --dry-run --skip 3 -- docker restart zk{id}",
  ],
  run: async (invocation) => (await import("../commands/rollout.ts")).rollout(invocation),
});
