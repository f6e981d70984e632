import { defineCommand } from "../frame/definition.ts";
import { ADMIN_FLAGS, type AdminFlags, JSON_FLAG } from "../frame/flags.ts";

const transfer = defineCommand<AdminFlags>({
  name: "transfer",
  summary: "move the leadership to another server without an election",
  details:
    "Any voter accepts the request, which requires all permissions on /. The exit code is 1 if the leadership " +
    "did not move to the requested server or, without an id, to any other server.",
  args: [
    { syntax: "[id]", description: "the successor's server id (default: the first follower that is ready)" },
  ],
  flags: [JSON_FLAG, ...ADMIN_FLAGS],
  examples: ["menagerie leader transfer --server zk1:2181", "menagerie leader transfer 2 --server zk1:2181"],
  run: async (invocation) => (await import("../commands/leader.ts")).transferLeadership(invocation),
});

/** The commands that act on an ensemble's leader. */
export const leader = defineCommand({
  name: "leader",
  group: "operate",
  summary: "change the leader of an ensemble",
  examples: ["menagerie leader transfer 2"],
  subcommands: [transfer],
});
