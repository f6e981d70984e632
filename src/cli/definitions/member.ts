import type { MemberFlags } from "../commands/member.ts";
import { defineCommand, type FlagDefinition } from "../frame/definition.ts";
import { DRY_RUN_FLAG, SESSION_FLAGS } from "../frame/flags.ts";
import { seconds, wholeNumber } from "../frame/values.ts";

const load = () => import("../commands/member.ts");

const CHANGE_FLAGS = [DRY_RUN_FLAG, ...SESSION_FLAGS];

const FORCE_FLAG: FlagDefinition = {
  syntax: "--force",
  description: "accept that the ensemble no longer survives the failure of a voter",
};

const list = defineCommand<MemberFlags>({
  name: "list",
  summary: "list the members, their states, and how many voters may fail",
  flags: SESSION_FLAGS,
  examples: ["menagerie member list --server zk1:2181"],
  run: async (invocation) => (await load()).listMembers(invocation),
});

const add = defineCommand<MemberFlags>({
  name: "add",
  summary: "add a server as an observer",
  args: [
    { syntax: "<id>", description: "the id of the new server" },
    { syntax: "<address>", description: "its address, such as 'zk4:2888:3888;2181'" },
  ],
  flags: CHANGE_FLAGS,
  examples: ["menagerie member add 4 'zk4:2888:3888;2181' --auth-file admin.txt"],
  run: async (invocation) => (await load()).addMember(invocation),
});

const promote = defineCommand<MemberFlags>({
  name: "promote",
  summary: "promote an up-to-date observer to a voter",
  args: [{ syntax: "<id>", description: "the id of the observer" }],
  flags: [
    {
      syntax: "--wait <duration>",
      description: "wait up to this long for the observer to catch up",
      parse: seconds(0, 86_400),
    },
    ...CHANGE_FLAGS,
  ],
  examples: ["menagerie member promote 4 --dry-run"],
  run: async (invocation) => (await load()).promoteMember(invocation),
});

const remove = defineCommand<MemberFlags>({
  name: "remove",
  summary: "remove servers in one step",
  details: "Stop the servers afterwards. Ids that are not members are ignored.",
  args: [{ syntax: "[ids...]", description: "the ids of the servers" }],
  flags: [
    { syntax: "--above <id>", description: "remove every server with a higher id", parse: wholeNumber(1) },
    FORCE_FLAG,
    ...CHANGE_FLAGS,
  ],
  examples: ["menagerie member remove 4 5", "menagerie member remove --above 3 --dry-run"],
  run: async (invocation) => (await load()).removeMembers(invocation),
});

const replace = defineCommand<MemberFlags>({
  name: "replace",
  summary: "swap a member for an existing observer, or move a lost member's id to another machine",
  args: [
    { syntax: "<id>", description: "the member to replace" },
    { syntax: "<successor>", description: "the id of an observer that has caught up, or the new address" },
  ],
  flags: [FORCE_FLAG, ...CHANGE_FLAGS],
  examples: ["menagerie member replace 2 4", "menagerie member replace 2 'zk2b:2888:3888;2181'"],
  run: async (invocation) => (await load()).replaceMember(invocation),
});

/** `menagerie member`. */
export const member = defineCommand({
  name: "member",
  group: "operate",
  summary: "list, add, promote, remove and replace the servers of an ensemble",
  details:
    "A change that would endanger the quorum is rejected, and repeating a change is harmless. Changes " +
    "need a quorum, reconfigEnabled=true, write permission on /zookeeper/config and access to every " +
    "member's client port. --dry-run does not check your permissions. Groups and weights are not " +
    "supported.",
  examples: ["menagerie member list", "menagerie member remove 5 --dry-run"],
  subcommands: [list, add, promote, remove, replace],
});
