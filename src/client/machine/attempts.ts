import { formatAddress, type ServerAddress } from "../connect-string.ts";
import { ConnectionError } from "../errors.ts";
import type { ClientMachineOptions } from "./machine-options.ts";
import type { LinkFailure } from "./ready.ts";
import { ServerList } from "./server-list.ts";

/**
 * Bounds for the timeout of one connection attempt (TCP, TLS, handshake and SASL). Within them, the timeout is the
 * session timeout divided by the number of servers.
 */
const ATTEMPT_MS_MIN = 1_000;
const ATTEMPT_MS_MAX = 10_000;
const RESUME_MS_MAX = 2_500;
/** The maximum random delay after a connection loss, so that a dead server's clients do not all reconnect at once. */
const LOSS_JITTER_MS = 100;

/**
 * How long a server may take to resume a session that has little time left. That needs a round trip to the leader, but
 * no flush. Each timeout doubles the next, in case all servers are slow.
 */
export function resumeAttemptMs(sessionTimeoutMs: number, timeouts: number): number {
  return Math.min(sessionTimeoutMs / 6, RESUME_MS_MAX) * 2 ** timeouts;
}

/** Tracks connection attempts: which server to try next, how long to wait first, and why earlier attempts failed. */
export class Attempts {
  readonly list: ServerList;
  readonly #options: ClientMachineOptions;
  readonly #failures = new Map<string, ConnectionError>();
  /** The number of rounds in which every server has failed. */
  #rounds = 0;
  /** The attempts that have timed out since the last connection. */
  #timeouts = 0;
  /** Whether a failed move has used up a part of the session's timeout. */
  followsMove = false;
  /** The error of the most recent failed attempt or lost connection. */
  #lastFailure: ConnectionError | undefined;
  /** The error of a server that lacks the client's data, until the next connection. */
  rollback: ConnectionError | undefined;

  constructor(options: ClientMachineOptions) {
    this.list = new ServerList(options.servers, options.rng, options.isShuffled, options.preferredServers);
    this.#options = options;
  }

  /** Why a call has no connection. A rollback comes first, because it may need somebody to act. */
  get lastFailure(): ConnectionError | undefined {
    return this.rollback ?? this.#lastFailure;
  }

  /** The latest error for each server. A successful connection clears that server's entry. */
  get failures(): readonly ConnectionError[] {
    return [...this.#failures.values()];
  }

  /** How long one attempt may take. A new session waits for the disks, so its time grows if the link hedges it. */
  timeoutMs(isNewSession: boolean): number {
    const { sessionTimeoutMs, movesSession } = this.#options;
    const ms = Math.min(ATTEMPT_MS_MAX, Math.max(ATTEMPT_MS_MIN, sessionTimeoutMs / this.list.size));
    if (isNewSession && movesSession)
      return Math.max(ms, Math.min(ms * 2 ** this.#timeouts, sessionTimeoutMs));
    return this.followsMove ? Math.min(ms, resumeAttemptMs(sessionTimeoutMs, this.#timeouts)) : ms;
  }

  succeeded(server: ServerAddress): void {
    this.list.succeeded();
    this.#rounds = this.#timeouts = 0;
    this.rollback = undefined;
    this.#failures.delete(formatAddress(server));
  }

  /** Records the failure and returns the delay in milliseconds before the next attempt. */
  failed(server: ServerAddress, failure: LinkFailure, wasServing: boolean): number {
    const { kind, message, cause, silentServer } = failure;
    if (kind === "timeout") this.#timeouts++;
    // The session has no time to wait for the same servers again.
    if (silentServer !== undefined) this.list.continueAfter(silentServer);
    if (wasServing && (silentServer !== undefined || this.followsMove))
      this.list.avoid(server, silentServer ?? server);
    const name = formatAddress(server);
    this.#lastFailure = new ConnectionError(kind, `${name} ${message}`, { server: name, cause });
    this.#failures.set(name, this.#lastFailure);
    if (failure.problem?.code === "ROLLED_BACK") this.rollback = this.#lastFailure;
    const { rng, backoffInitialMs, backoffMaxMs } = this.#options;
    if (wasServing) return rng.below(Math.min(LOSS_JITTER_MS, backoffInitialMs) + 1);
    if (!this.list.isRoundDone) return 0;
    // The backoff doubles each round. A random 50 to 100 % of it keeps clients from retrying in lockstep.
    const backoffMs = Math.min(backoffMaxMs, backoffInitialMs * 2 ** Math.min(this.#rounds++, 20));
    return backoffMs / 2 + rng.below(Math.floor(backoffMs / 2) + 1);
  }
}
