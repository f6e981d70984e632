import type { ConnectionFlags } from "./flags.ts";

/** The options of `menagerie proxy`. */
export interface ProxyFlags extends ConnectionFlags {
  readonly listen: string;
  readonly http?: string | undefined;
  readonly prefer?: string | undefined;
  readonly fixedServers?: boolean | undefined;
  readonly saslMovesOnly?: boolean | undefined;
  readonly showClientAddresses?: boolean | undefined;
  readonly maxConnections: number;
  readonly maxFrameBytes: number;
  readonly stopTimeout: number;
  readonly logFormat: "text" | "json";
}

/** The limits of a proxy for which no flag is given. */
export const PROXY_DEFAULTS = { maxConnections: 10_000, maxFrameBytes: 64 * 1024 * 1024, stopTimeout: 10 };
