import { Buffer } from "node:buffer";
import type { ApiHost } from "../admin/api-host.ts";
import { type Client, type ConnectOptions, Int64, SessionExpiredError } from "../client/index.ts";
import { ApiError, badRequest } from "./api-error.ts";
import { type ApiCaller, logIn } from "./sessions.ts";

/** A lease as callers see it. */
export interface ApiLease {
  readonly lease: string;
  readonly session: string;
  readonly ttlMs: number;
}

/** A lease with the paths of its znodes. */
export interface LeaseState extends ApiLease {
  readonly znodes: readonly string[];
}

/** Describes the session of a client as a lease. */
export function leaseOf(client: Client): ApiLease {
  const { id, password, timeoutMs } = client.session!;
  const lease = `${id}-${password.toHex()}-${timeoutMs}`;
  return { lease, session: String(id), ttlMs: timeoutMs };
}

/**
 * A lease is a session that has no connection between requests. Its name holds all that is needed to resume it. So it
 * works on every server and outlives the one that granted it, and it expires like any other session.
 */
export class Leases {
  readonly #host: ApiHost;
  /** The last request of each lease in use. Requests are serialised, because a session has one connection at a time. */
  readonly #lastUses = new Map<string, Promise<unknown>>();

  constructor(host: ApiHost) {
    this.#host = host;
  }

  grant(caller: ApiCaller, ttlMs: number): Promise<ApiLease> {
    return this.#visit(caller, { sessionTimeoutMs: ttlMs }, async (client) => leaseOf(client));
  }

  /** Describes a lease without resuming its session, so that a reader does not keep it alive. */
  read(lease: string): LeaseState {
    const { id, password } = optionsOf(lease).session;
    const state = this.#host.sessionState(id, password);
    if (state === undefined) throw leaseEnded();
    return { lease, session: String(id), ttlMs: state.timeoutMs, znodes: state.ephemerals.toSorted() };
  }

  /** Runs `work` in the lease's session, with the caller's identities. This also renews the lease. */
  async use<T>(caller: ApiCaller, lease: string, work: (client: Client) => Promise<T>): Promise<T> {
    const options = optionsOf(lease);
    const visit = () => this.#visit(caller, options, work);
    const use = this.#lastUses.get(lease)?.then(visit, visit) ?? visit();
    this.#lastUses.set(lease, use);
    try {
      return await use;
    } catch (error) {
      if (!(error instanceof SessionExpiredError) || error.outcome === "unknown") throw error;
      throw leaseEnded();
    } finally {
      if (this.#lastUses.get(lease) === use) this.#lastUses.delete(lease);
    }
  }

  /**
   * Revokes a lease. A client's `close` does not report whether the server received it, so the lease is tried again.
   */
  async revoke(caller: ApiCaller, lease: string): Promise<void> {
    const close = () => this.use(caller, lease, (client) => client.close());
    await close();
    const error = await close().catch((thrown: unknown) => thrown);
    if (error instanceof ApiError && error.code === "SESSIONEXPIRED") return;
    throw new ApiError(504, "UNKNOWN", "The answer was lost, so the lease may still exist. Revoke it again.");
  }

  async #visit<T>(
    caller: ApiCaller,
    options: ConnectOptions,
    work: (client: Client) => Promise<T>,
  ): Promise<T> {
    const { client } = await logIn(this.#host, caller, { ...options, afterExpiry: "end" });
    try {
      return await work(client);
    } finally {
      await client.close({ session: "keep" });
    }
  }
}

function leaseEnded(): ApiError {
  return new ApiError(
    410,
    "SESSIONEXPIRED",
    "The lease has ended, and its znodes are deleted. Get a new one.",
  );
}

function optionsOf(lease: string) {
  const [, id, password, ttlMs] = /^(0x[\da-f]{1,16})-([\da-f]{32})-(\d{1,10})$/.exec(lease) ?? [];
  if (id === undefined || Number(id) === 0)
    throw badRequest('This is not a lease. Use the field "lease" from the answer of POST /v1/leases.');
  return {
    session: { id: Int64.fromBigInt(BigInt(id)), password: Buffer.from(password!, "hex") },
    sessionTimeoutMs: Number(ttlMs),
  };
}
