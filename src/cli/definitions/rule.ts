import type { RuleFlags } from "../commands/rule/rule-commands.ts";
import { defineCommand, type FlagDefinition } from "../frame/definition.ts";
import { SESSION_FLAGS } from "../frame/flags.ts";
import { seconds } from "../frame/values.ts";

const load = () => import("../commands/rule/rule-commands.ts");

const TEN_YEARS_S = 3650 * 86_400;

const EXPIRES_FLAG: FlagDefinition = {
  syntax: "--expires <duration>",
  description: "end the rule after this time, such as 15m",
  parse: seconds(1, TEN_YEARS_S),
};
const COMMENT_FLAG: FlagDefinition = { syntax: "--comment <text>", description: "the reason for the rule" };
const FORCE_FLAG: FlagDefinition = {
  syntax: "--force",
  description: "enforce the rule even if it locks out the clients of another rule",
};

const add = defineCommand<RuleFlags>({
  name: "add",
  summary: "limit or block clients, or restrict who may access a subtree",
  details:
    "A rule is a selector (identity NAME, address RANGE, session ID or subtree PATH) and an effect: limits " +
    "(requests=N, bytes=N, watches=N, ephemerals=N), the word block, or for a subtree one write=CLIENT or " +
    "read=CLIENT for each client that keeps its access. A rule of its own with history=CLIENT admits a client to " +
    "history and undo in a subtree. A client is x509:NAME, sasl:NAME, digest:USER:HASH, ip:RANGE or nobody.",
  args: [{ syntax: "<rule...>", description: "the selector and the effect" }],
  flags: [
    { syntax: "--report-only", description: "only count and name what the rule would delay or reject" },
    EXPIRES_FLAG,
    COMMENT_FLAG,
    FORCE_FLAG,
    ...SESSION_FLAGS,
  ],
  examples: [
    "menagerie rule add address 10.0.0.7 requests=100 --auth-file admin.txt",
    "menagerie rule add identity sasl:batch block --expires 1h",
    "menagerie rule add subtree /kafka write=x509:CN=kafka --report-only",
  ],
  run: async (invocation) => (await load()).add(invocation),
});

const replace = defineCommand<RuleFlags>({
  name: "replace",
  summary: "replace a rule in one step, for example to admit another client",
  details:
    "Every request meets either the old rule or the new one. The new rule gets a new id. It keeps the old " +
    "rule's mode, and its expiry and comment unless you set them.",
  args: [
    { syntax: "<id>", description: "the id of the old rule" },
    { syntax: "<rule...>", description: "the selector and the effect of the new one" },
  ],
  flags: [EXPIRES_FLAG, COMMENT_FLAG, FORCE_FLAG, ...SESSION_FLAGS],
  examples: ["menagerie rule replace 3 subtree /kafka write=x509:kafka write=x509:kafka-2"],
  run: async (invocation) => (await load()).replace(invocation),
});

const list = defineCommand<RuleFlags>({
  name: "list",
  summary: "list the rules, who set them, and the clients that they have matched",
  flags: SESSION_FLAGS,
  examples: ["menagerie rule list --auth-file admin.txt"],
  run: async (invocation) => (await load()).list(invocation),
});

const enforce = defineCommand<RuleFlags>({
  name: "enforce",
  summary: "replace a report-only rule with one that is enforced",
  args: [{ syntax: "<id>", description: "the id of the rule" }],
  flags: [FORCE_FLAG, ...SESSION_FLAGS],
  examples: ["menagerie rule enforce 3"],
  run: async (invocation) => (await load()).enforce(invocation),
});

const remove = defineCommand<RuleFlags>({
  name: "remove",
  summary: "remove rules",
  args: [{ syntax: "<ids...>", description: "the ids of the rules" }],
  flags: SESSION_FLAGS,
  examples: ["menagerie rule remove 3 4"],
  run: async (invocation) => (await load()).remove(invocation),
});

const suggest = defineCommand<RuleFlags>({
  name: "suggest",
  summary: "propose to restrict each top-level subtree to the clients that have written in it",
  details:
    "It prints commands and changes nothing. Each member knows the writes of its clients since it started.",
  flags: SESSION_FLAGS,
  examples: ["menagerie rule suggest --auth-file admin.txt"],
  run: async (invocation) => (await load()).suggest(invocation),
});

/** `menagerie rule`. */
export const rule = defineCommand({
  name: "rule",
  group: "security",
  summary: "limit or block clients, and restrict subtrees, on all members",
  details:
    "Only an administrator can see and change the rules, and they never apply to one. Each command warns " +
    "about members that do not enforce them.",
  examples: ["menagerie rule list", "menagerie rule add address 10.0.0.7 block"],
  subcommands: [add, replace, list, enforce, remove, suggest],
});
