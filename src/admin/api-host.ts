import type { FastifyPluginAsync } from "fastify";
import type { Log } from "../base/ports.ts";
import type { WorkingMemory } from "../base/working-memory.ts";
import type { FeedPage, FeedScope, FeedStart } from "../protocol/feed.ts";
import type { SessionId } from "../protocol/session-id.ts";
import type { LocalAccess } from "./dashboard-host.ts";

/** A reader of the change feed. */
export interface OpenFeed {
  /** Waits for the next page. The first comes at once. @throws FeedEndedError */
  next(): Promise<FeedPage>;
  close(): void;
}

/** Access to this server's data for the callers of its HTTP API. */
export interface ApiAccess
  extends Pick<
    LocalAccess,
    "requestBytesMax" | "trustsLocalCallers" | "admitsAnonymousReads" | "rejection" | "connect"
  > {
  /** `admin.httpApi`. Only with `on` may every caller write without a verified login. */
  readonly mode: "auto" | "on" | "readOnly" | "off";
  /** `admin.httpApiOrigins` */
  readonly allowedOrigins: readonly string[];
  /** Whether clients must log in by SASL. */
  readonly requiresSasl: boolean;
  /** Grants the memory for large replies. */
  readonly memory: WorkingMemory;
  /** `admin.dashboardHosts` and the hosts of the members. */
  allowedHosts(): readonly string[];
  /** False while the server has no leader. */
  isServing(): boolean;
  /** Resolves when the server is not holding its clients for a new leader, which is usually at once. */
  afterElection(): Promise<void>;
  /** Whether a session on a connection from {@link connect} is an administrator's. */
  isAdministrator(session: string): boolean;
  /** Reads a session without renewing it. Undefined if it has ended or the password is wrong. */
  sessionState(
    id: SessionId,
    password: Uint8Array,
  ): { readonly timeoutMs: number; readonly ephemerals: readonly string[] } | undefined;
  /**
   * Opens the change feed with the present identities of a session on a connection from {@link connect}.
   *
   * @throws FeedEndedError
   */
  follow(session: string, scope: FeedScope, start: FeedStart): OpenFeed;
}

/** What the HTTP API gets from the server that it runs in. */
export interface ApiHost extends ApiAccess {
  readonly log: Log;
  readonly trustsForwardedFor: boolean;
}

/** The HTTP API. It gets a fastify instance of its own, and every request below `/v1`. */
export type ApiPlugin = FastifyPluginAsync<{ readonly host: ApiHost }>;
