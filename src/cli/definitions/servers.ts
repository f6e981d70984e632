import type { EnsembleFlags } from "../commands/servers/ensemble/ensemble.ts";
import type { ServerFlags } from "../commands/servers/server.ts";
import { defineCommand, type FlagDefinition } from "../frame/definition.ts";
import { JSON_FLAG } from "../frame/flags.ts";
import { commaList, repeated } from "../frame/values.ts";

/** Accepts the loss of features that differ from Apache's. */
export const ACCEPT_FLAG: FlagDefinition = {
  syntax: "--accept <names>",
  description: "accept these differences from Apache ZooKeeper, separated by commas",
  parse: commaList,
  default: [],
};

const server = defineCommand<ServerFlags>({
  name: "server",
  group: "run",
  summary: "run a server in the foreground, or start and stop one in the background",
  suggestedFor: ["start", "stop", "serve"],
  args: [
    {
      syntax: "[args...]",
      description:
        "a configuration file; or PORT DATADIR [TICKTIME] [MAXCNXNS]; or start, stop, restart or status and a configuration file",
      complete: "file",
    },
  ],
  flags: [
    { syntax: "--quickstart", description: "run a server for experiments, without a configuration file" },
    { syntax: "--port <port>", description: "with --quickstart, the client port (default: 2181)" },
    {
      syntax: "--address <address>",
      description:
        "with --quickstart, the address to listen on; 0.0.0.0 allows remote connections (default: localhost)",
    },
    {
      syntax: "--data-dir <directory>",
      description: "with --quickstart, the data directory (default: ./data)",
      complete: "directory",
    },
    {
      syntax: "--admin-port <port>",
      description:
        "with --quickstart, the port of the AdminServer (default: 8080, or a free one if that is in use)",
    },
    {
      syntax: "-D, --define <property=value>",
      description: "a system property; may be repeated",
      parse: repeated,
      default: [],
    },
  ],
  examples: [
    "menagerie server --quickstart",
    "menagerie server conf/zoo.cfg",
    "menagerie server start conf/zoo.cfg  # in the background",
  ],
  run: async (invocation) => (await import("../commands/servers/server.ts")).server(invocation),
});

const ensemble = defineCommand<EnsembleFlags>({
  name: "ensemble",
  group: "run",
  summary: "run an ensemble on this machine, until Ctrl-C",
  details:
    "The command reports every change of role, so you can kill or suspend a server and watch the others " +
    "take over. Commands such as `menagerie top` and `menagerie backup` work on this ensemble without " +
    "flags. The next run reuses each server's directory, which contains its zoo.cfg and server.log. A " +
    "second ensemble needs its own --data-dir, and gets the next free ports.",
  args: [{ syntax: "[servers]", description: "the number of servers, 1 to 9", default: "3" }],
  flags: [
    {
      syntax: "--data-dir <directory>",
      description: "the parent of the servers' directories; created at the first start",
      default: "./data-ensemble",
      complete: "directory",
    },
    {
      syntax: "--base-port <port>",
      description:
        "the client port of server 1, at the first start; quorum and election ports are 707 and 1707 higher (default: 2181 if free)",
    },
    { syntax: "--proxy", description: "also run a proxy, whose clients stay connected when a server stops" },
    {
      syntax: "--proxy-port <port>",
      description:
        "the port of the proxy; implies --proxy (default: the port below that of server 1, if free)",
    },
  ],
  examples: [
    "menagerie ensemble 3",
    "menagerie ensemble 3 --proxy",
    "menagerie ensemble 5 --data-dir ./five --base-port 3181",
  ],
  run: async (invocation) => (await import("../commands/servers/ensemble/ensemble.ts")).ensemble(invocation),
});

const check = defineCommand<{ strict?: boolean; configDir?: string; accept: string[]; json?: boolean }>({
  name: "check",
  group: "run",
  summary: "validate a configuration without starting a server",
  details:
    "The command reports invalid settings, options that have no effect, and relevant differences from " +
    "Apache ZooKeeper. It reads the same files and variables as a start, including the JAAS file and the stores. " +
    "It runs java.env and zookeeper-env.sh if only you or root can change them, and otherwise only reads their assignments. It cannot see " +
    "the certificates of clients, or which jobs call the AdminServer. --accept does not apply to settings " +
    "that would prevent the server from starting.",
  args: [
    {
      syntax: "[file]",
      description: "the file to check (default: zoo.cfg in the configuration directory)",
      complete: "file",
    },
  ],
  flags: [
    {
      syntax: "--config-dir <directory>",
      description: "the configuration directory",
      // The install.sh that `apply` has left on the hosts uses this spelling.
      aliases: ["--config"],
      complete: "directory",
    },
    {
      syntax: "--strict",
      description:
        "also fail if the server would log an error, or the set-up would not work as on Apache ZooKeeper",
    },
    ACCEPT_FLAG,
    JSON_FLAG,
  ],
  examples: ["menagerie check conf/zoo.cfg"],
  async run({ args, flags: { configDir, accept, strict, json }, variables, output }) {
    const { check, checkAsJson } = await import("../commands/servers/check.ts");
    const call = { configDir, configName: args[0], accept, strict };
    return (json ? checkAsJson : check)(call, variables, output);
  },
});

/** The commands that run servers. */
export const SERVER_COMMANDS = [server, ensemble, check];
