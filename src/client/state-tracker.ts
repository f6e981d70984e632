import { listOf, oneOf, type Schema } from "../base/arguments/index.ts";
import type { Timer } from "../base/ports.ts";
import { queueMicrotask } from "../base/real-time.ts";
import { CALL, type CallOptions } from "./call-options.ts";
import { AbortedError, DeadlineError, MisuseError, type ZooKeeperError } from "./errors.ts";
import type { ClientState } from "./types.ts";

const FINAL: ReadonlySet<ClientState> = new Set(["authFailed", "closed"]);

const aState = oneOf(
  "connecting",
  "connected",
  "connectedReadOnly",
  "suspended",
  "expired",
  "authFailed",
  "closed",
);
const someStates: Schema<ClientState | readonly ClientState[]> = aState.or(listOf(aState, "states"));

/** Holds the client's current state and notifies the listeners and `when` calls that wait for changes. */
export class StateTracker {
  readonly #listeners = new Set<(state: ClientState) => void>();
  readonly #timer: Timer;
  readonly #endError: () => ZooKeeperError | undefined;
  #current: ClientState = "connecting";

  /** @param endError returns the error that has ended the client, if it has ended */
  constructor(timer: Timer, endError: () => ZooKeeperError | undefined) {
    this.#timer = timer;
    this.#endError = endError;
  }

  get current(): ClientState {
    return this.#current;
  }

  on(listener: (state: ClientState) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Sets the state and notifies the listeners asynchronously, in registration order. */
  changed(state: ClientState): void {
    this.#current = state;
    for (const listener of [...this.#listeners]) queueMicrotask(() => listener(state));
  }

  /** Implements `Client.when`. */
  async when(state: ClientState | readonly ClientState[], options?: CallOptions): Promise<ClientState> {
    someStates.check(state, "when", "state");
    if (state.length === 0) throw new MisuseError("when: state must name at least one state");
    const { signal, deadlineMs = Number.POSITIVE_INFINITY } = CALL.validate(options, "when");
    const wanted = typeof state === "string" ? [state] : state;
    const late = new AbortController();
    const cancel =
      deadlineMs === Number.POSITIVE_INFINITY ? undefined : this.#timer.after(deadlineMs, () => late.abort());
    const signals = [late.signal, ...(signal === undefined ? [] : [signal])];
    try {
      return await this.#firstOf(wanted, signals);
    } catch (error) {
      if (late.signal.aborted && error instanceof AbortedError && signal?.aborted !== true)
        throw new DeadlineError(
          `the deadline passed before the client was ${wanted.join(" or ")}`,
          "not-applied",
        );
      throw error;
    } finally {
      cancel?.();
    }
  }

  /** Resolves with the first of `states` that is reached; rejects when none can be reached any more. */
  #firstOf(states: readonly ClientState[], signals: readonly AbortSignal[]): Promise<ClientState> {
    const fired = (): AbortSignal | undefined => signals.find((signal) => signal.aborted);
    return new Promise((resolve, reject) => {
      const done = (settle: () => void): void => {
        this.#listeners.delete(probe);
        for (const signal of signals) signal.removeEventListener("abort", abort);
        settle();
      };
      const probe = (state: ClientState): void => {
        if (states.includes(state)) {
          done(() => resolve(state));
          return;
        }
        const error = FINAL.has(state) || state === "expired" ? this.#endError() : undefined;
        if (error !== undefined) done(() => reject(error));
      };
      const abort = (): void =>
        done(() =>
          reject(new AbortedError("the wait for a state was aborted", "not-applied", fired()?.reason)),
        );
      this.#listeners.add(probe);
      if (fired() !== undefined) abort();
      else {
        for (const signal of signals) signal.addEventListener("abort", abort);
        probe(this.#current);
      }
    });
  }
}
