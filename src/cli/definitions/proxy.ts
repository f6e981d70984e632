import { defineCommand } from "../frame/definition.ts";
import { CONNECTION_FLAGS } from "../frame/flags.ts";
import { PROXY_DEFAULTS, type ProxyFlags } from "../frame/proxy-flags.ts";
import { seconds, wholeNumber } from "../frame/values.ts";

export const proxy = defineCommand<ProxyFlags>({
  name: "proxy",
  group: "run",
  summary: "keep any client connected while servers restart or fail",
  details:
    "Run it beside an application, and give the application its address as the connect string. When a " +
    "server stops or fails, the proxy moves the sessions to another one. Every client gets the identity " +
    "that the TLS and login flags give to the proxy, except for the SASL login with --sasl-moves-only.",
  flags: [
    ...CONNECTION_FLAGS,
    {
      syntax: "--listen <address>",
      description: "where clients connect, as a port on localhost or as host:port",
      default: "localhost:2181",
    },
    {
      syntax: "--http <address>",
      description: "serve /metrics, /health/live and /health/ready, on a port of localhost or at host:port",
    },
    {
      syntax: "--prefer <servers>",
      description:
        "the near servers; sessions use the others only while none of these serves, and return within a minute",
    },
    {
      syntax: "--fixed-servers",
      description: "use only --server, and do not follow the ensemble's membership",
    },
    {
      syntax: "--sasl-moves-only",
      description: "use the SASL login only to move clients that have logged in with the same credentials",
    },
    {
      syntax: "--show-client-addresses",
      description:
        "show the servers' addresses to watchers of /zookeeper/config, which may then bypass the proxy",
    },
    {
      syntax: "--max-connections <number>",
      description: "refuse further clients above this number",
      parse: wholeNumber(1),
      default: PROXY_DEFAULTS.maxConnections,
    },
    {
      syntax: "--max-frame-bytes <bytes>",
      description: "close a connection whose request or reply is larger",
      parse: wholeNumber(1024, 1024 ** 3),
      default: PROXY_DEFAULTS.maxFrameBytes,
    },
    {
      syntax: "--stop-timeout <duration>",
      description: "how long a stop waits for the replies to accepted requests",
      parse: seconds(0, 3600),
      default: PROXY_DEFAULTS.stopTimeout,
    },
    {
      syntax: "--log-format <format>",
      description: "the format of the log",
      choices: ["text", "json"],
      default: "text",
    },
  ],
  examples: [
    "menagerie proxy --server zk1:2181,zk2:2181,zk3:2181 --listen 127.0.0.1:2181",
    "menagerie proxy --server zk1:2281 --ca ca.pem --auth-file app.txt --http 7000  # with TLS and a login",
  ],
  run: async (invocation) => (await import("../commands/proxy.ts")).proxy(invocation),
});
