import { onAbort } from "../base/on-abort.ts";
import type { CallOptions } from "./call-options.ts";
import type { ClientPorts } from "./client-ports.ts";
import {
  AbortedError,
  ConnectionError,
  KeeperError,
  type Outcome,
  SessionExpiredError,
  ZooKeeperError,
} from "./errors.ts";
import { RETRY, type RetryOptions } from "./retry-options.ts";
import type { Session } from "./types.ts";

/**
 * Which failures allow another attempt. A `read` has no effect. An `idempotent` write has the same effect if it is
 * executed twice. Any other `write` is repeated only if it was certainly not applied.
 */
export type Effect = "read" | "idempotent" | "write";

/** Repeats failed calls, as far as the client's or the call's policy asks for it and it is safe. */
export class RetryPolicy {
  readonly #ports: ClientPorts;
  readonly #fallback: CallOptions["retry"];
  readonly #deadlineMs: number;
  readonly #machine: { readonly session: Session | undefined; readonly endError: unknown };
  /** Each function ends a delay. */
  readonly #delays = new Set<() => void>();

  constructor(
    ports: ClientPorts,
    { retry, requestDeadlineMs }: Pick<CallOptions, "retry"> & { readonly requestDeadlineMs: number },
    machine: { readonly session: Session | undefined; readonly endError: unknown },
  ) {
    this.#ports = ports;
    this.#fallback = retry;
    this.#deadlineMs = requestDeadlineMs;
    this.#machine = machine;
  }

  applies(options: CallOptions | undefined): boolean {
    return Boolean(options?.retry ?? this.#fallback);
  }

  /** Runs `attempt` until it succeeds or may not be repeated. One deadline covers all attempts. */
  run<T, O extends CallOptions>(effect: Effect, options: O, attempt: (options: O) => Promise<T>): Promise<T> {
    return this.applies(options) ? this.#repeat(effect, options, attempt) : attempt(options);
  }

  /** Ends all delays, so that the calls fail at once after the client has ended. */
  cancelDelays(): void {
    for (const end of this.#delays) end();
  }

  async #repeat<T, O extends CallOptions>(
    effect: Effect,
    options: O,
    attempt: (options: O) => Promise<T>,
  ): Promise<T> {
    const { clock, rng } = this.#ports;
    const { attemptsMax, initialMs, maxMs } = RETRY.read(policyOf(options.retry ?? this.#fallback), "retry");
    const endMs = clock.now().elapsedMs + (options.deadlineMs ?? this.#deadlineMs);
    let session = this.#machine.session;
    let outcome: Outcome = "not-applied";
    for (let count = 1; ; count++) {
      try {
        return await attempt({
          ...options,
          retry: false,
          deadlineMs: Math.max(1, endMs - clock.now().elapsedMs),
        });
      } catch (error) {
        if (!(error instanceof ZooKeeperError)) throw error;
        // The failure of a later attempt does not rule out that an earlier one was applied.
        if (outcome === "unknown") error.withOutcome(outcome);
        outcome = error.outcome;
        if (count >= attemptsMax || !this.#isRepeatable(effect, error)) throw error;
        const longestMs = Math.min(maxMs, initialMs * 2 ** Math.min(count - 1, 31));
        const delayMs = longestMs - rng.below((longestMs >> 1) + 1);
        if (clock.now().elapsedMs + delayMs >= endMs) throw error;
        session ??= this.#machine.session;
        await this.#delay(delayMs, options.signal);
        if (options.signal?.aborted === true)
          throw new AbortedError("the call was aborted between two attempts", outcome, options.signal.reason);
        // A write may depend on a lock of its session, and so may the write that follows a read, as in `updateJson`.
        if (session === undefined || this.#machine.session?.id.equals(session.id) !== true)
          throw new SessionExpiredError("the session expired before the call could be repeated", outcome);
      }
    }
  }

  #isRepeatable(effect: Effect, error: unknown): boolean {
    if (this.#machine.endError !== undefined) return false;
    if (!(error instanceof ConnectionError || error instanceof KeeperError) || !error.retryable) return false;
    return effect !== "write" || error.outcome === "not-applied";
  }

  #delay(delayMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        stopListening?.();
        this.#delays.delete(end);
        resolve();
      };
      const cancel = this.#ports.timer.after(delayMs, end);
      const stopListening = signal && onAbort(signal, end);
      this.#delays.add(end);
    });
  }
}

function policyOf(retry: CallOptions["retry"]): RetryOptions {
  if (typeof retry === "number") return { attemptsMax: retry + 1 };
  return typeof retry === "object" ? retry : {};
}
