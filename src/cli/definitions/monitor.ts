import type { DashboardFlags } from "../commands/monitor/dashboard.ts";
import type { DoctorFlags } from "../commands/monitor/doctor.ts";
import type { StatusFlags } from "../commands/monitor/ensemble-status.ts";
import type { TopFlags } from "../commands/monitor/top.ts";
import { type ArgumentDefinition, defineCommand, type FlagDefinition } from "../frame/definition.ts";
import { AUTH_FLAGS, DATA_LOG_DIR_FLAG, JSON_FLAG, SERVER_FLAGS } from "../frame/flags.ts";
import { commaList, repeated, seconds } from "../frame/values.ts";
import { sessions } from "./sessions.ts";

/** Names the servers without a flag. */
export const SERVERS_ARGUMENT: ArgumentDefinition = {
  syntax: "[servers]",
  description: "the same as --server",
};

/** For a command that polls every member. */
export const MEMBER_FLAGS: readonly FlagDefinition[] = [
  ...SERVER_FLAGS,
  {
    syntax: "--admin <list>",
    description:
      "AdminServers: one port for all, a port or URL for each, or none (default: those that the servers report)",
  },
];

/** For these commands 1 and 2 describe the servers, so an invalid command line has a code of its own. */
export const NOT_EXAMINED = 3;

const doctor = defineCommand<DoctorFlags>({
  name: "doctor",
  group: "monitor",
  summary: "find problems in running servers, a zoo.cfg or a data directory",
  details:
    "The doctor changes nothing. Exit codes: 0 healthy, 1 warnings, 2 errors, 3 the target could not be examined.",
  usageExitCode: NOT_EXAMINED,
  args: [
    {
      syntax: "[target]",
      description: "a zoo.cfg, a data directory, or client addresses (default: --server)",
      complete: "file",
    },
  ],
  flags: [
    {
      syntax: "--seconds <duration>",
      description: "for running servers, the time between the two samples",
      parse: seconds(1, 3600),
      default: 3,
    },
    { syntax: "--no-data", description: "for a zoo.cfg, skip the data directories" },
    { syntax: "--advice", description: "also show suggestions, which do not affect the exit code" },
    {
      syntax: "--ignore <checks>",
      description: "skip these checks, separated by commas",
      parse: commaList,
      default: [],
    },
    { syntax: "--cluster", description: "let the exit code cover all members, and not only the named ones" },
    { syntax: "--list", description: "list all checks" },
    JSON_FLAG,
    { syntax: "--data-dir <directory>", description: "examine this data directory", complete: "directory" },
    DATA_LOG_DIR_FLAG,
    ...MEMBER_FLAGS,
  ],
  examples: [
    "menagerie doctor --server zk1:2181,zk2:2181,zk3:2181",
    "menagerie doctor conf/zoo.cfg --advice",
  ],
  run: async (invocation) => (await import("../commands/monitor/doctor.ts")).doctor(invocation),
});

const status = defineCommand<StatusFlags>({
  name: "status",
  group: "monitor",
  summary: "show the role and progress of each server; fails unless all are serving",
  details:
    "The table, the exit code and the JSON field healthy describe the named servers, or with --cluster all members. " +
    "In both cases the command says when the ensemble is degraded, and sets the JSON field degraded.",
  usageExitCode: NOT_EXAMINED,
  flags: [
    { syntax: "--cluster", description: "check every member, and fail unless all are serving" },
    JSON_FLAG,
    ...MEMBER_FLAGS,
  ],
  examples: ["menagerie status --server zk1:2181", "menagerie status --server zk1:2181 --cluster"],
  run: async (invocation) =>
    (await import("../commands/monitor/ensemble-status.ts")).ensembleStatus(invocation),
});

const top = defineCommand<TopFlags>({
  name: "top",
  group: "monitor",
  summary: "watch servers and their clients in the terminal",
  details: [
    "Without an AdminServer, allow the four-letter commands `cons` for the client list, `conf` for server IDs, " +
      "`mntr` for watch counts and `dump` for names. The command resets no statistics, and opens a session only " +
      "to find the members or to check that you may read the znodes from which it derives names. It shows only the " +
      "paths and users that your credentials let you see. In the following columns, a dash means " +
      "an unknown value. A narrow terminal omits the rightmost columns.",
    "  CONNS              connections, including the one from this command",
    "  QUEUED             requests that are waiting for a reply",
    "  AVG MS             the average latency since the statistics were reset",
    "  LAG                transactions behind the leader; ignore small values",
    "  REQ/S, RECEIVED    packets per second and in total, including pings",
    "  KB/S, BUSY %       traffic and share of a server's time (needs an AdminServer)",
    "  AGE S, TIMEOUT MS  the age of the connection, and the session timeout",
    '  NAME               the name of the session, such as "Kafka broker 2"',
  ].join("\n"),
  usageExitCode: NOT_EXAMINED,
  args: [SERVERS_ARGUMENT],
  flags: [
    {
      syntax: "--interval <duration>",
      description: "the time between updates",
      parse: seconds(1, 3600),
      default: 2,
    },
    {
      syntax: "--sort <order>",
      description: "the order of the clients",
      choices: ["rate", "queued", "received", "newest"],
      default: "rate",
    },
    {
      syntax: "--once",
      description:
        "print one screen as plain text, the default without a terminal; fails if no server responds",
    },
    JSON_FLAG,
    ...MEMBER_FLAGS,
    ...AUTH_FLAGS,
  ],
  examples: ["menagerie top", "menagerie top --server zk1:2181,zk2:2181,zk3:2181 --once"],
  run: async (invocation) => (await import("../commands/monitor/top.ts")).top(invocation),
});

const dashboard = defineCommand<DashboardFlags>({
  name: "dashboard",
  group: "monitor",
  summary: "serve the web dashboard for Menagerie or Apache ZooKeeper, until Ctrl-C",
  details:
    "The TLS flags apply to the client ports and the AdminServers, and a SASL login in --client-configuration is ignored. " +
    "For HTTPS, use a reverse proxy, which may serve the dashboard under any path that ends with a slash.",
  args: [SERVERS_ARGUMENT],
  flags: [
    { syntax: "--port <port>", description: "the port to listen on; 0 for any free port", default: "8180" },
    {
      syntax: "--address <address>",
      description: "the address to listen on; 0.0.0.0 allows remote connections",
      default: "127.0.0.1",
    },
    {
      syntax: "--allow-host <name>",
      description: "an additional host name that browsers may use; may be repeated",
      parse: repeated,
      default: [],
    },
    { syntax: "--read-only", description: "allow no changes, even after signing in" },
    ...MEMBER_FLAGS,
  ],
  examples: ["menagerie dashboard --server zk1:2181,zk2:2181,zk3:2181"],
  run: async (invocation) => (await import("../commands/monitor/dashboard.ts")).dashboard(invocation),
});

/** The commands that observe running servers. */
export const MONITOR_COMMANDS = [status, top, sessions, doctor, dashboard];
