import { defineCommand } from "../frame/definition.ts";
import { ADMIN_FLAGS, type AdminFlags, JSON_FLAG } from "../frame/flags.ts";

const load = () => import("../commands/sessions.ts");

const ID = { syntax: "<id>", description: "the session's id, such as 0x100000a3c5e0001" };
const FLAGS = [JSON_FLAG, ...ADMIN_FLAGS];

const list = defineCommand<AdminFlags>({
  name: "list",
  summary: "list the sessions on all members, those that block others first",
  args: [
    { syntax: "[text]", description: "only sessions with this text in their id, name, address or server" },
  ],
  flags: FLAGS,
  examples: ["menagerie sessions list", "menagerie sessions list billing --server zk1:2181"],
  run: async (invocation) => (await load()).listSessions(invocation),
});

const show = defineCommand<AdminFlags>({
  name: "show",
  summary: "show a session's connection, ephemerals, watches, locks and elections",
  details: "It shows only the paths that your credentials let you see.",
  args: [ID],
  flags: FLAGS,
  examples: ["menagerie sessions show 0x100000a3c5e0001"],
  run: async (invocation) => (await load()).showSession(invocation),
});

const end = defineCommand<AdminFlags>({
  name: "end",
  summary: "end a session, which deletes its ephemerals and releases its locks",
  details: "This needs an administrator and an AdminServer. The client may open a new session at once.",
  args: [ID],
  flags: FLAGS,
  examples: ["menagerie sessions end 0x100000a3c5e0001 --auth-file admin.txt"],
  run: async (invocation) => (await load()).endSession(invocation),
});

/** `menagerie sessions`. */
export const sessions = defineCommand({
  name: "sessions",
  group: "monitor",
  summary: "list, inspect and end the sessions of the whole ensemble",
  details:
    "Without a subcommand, it lists them. Servers without an AdminServer must allow the four-letter commands " +
    "`cons`, `dump` and `wchc`.",
  examples: ["menagerie sessions", "menagerie sessions show 0x100000a3c5e0001"],
  subcommands: [list, show, end],
  defaultSubcommand: "list",
});
