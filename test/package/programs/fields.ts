import type { ConnectOptions } from "menagerie";
import type { Config, RunningServer } from "menagerie/server";

export const fields = (options: ConnectOptions, server: RunningServer, config: Config): unknown[] => [
  options.sessionTimeoutMs,
  options.afterExpiry,
  server.clientPort,
  config.notices,
];
