import { listOf, oneOf, type Schema } from "../base/arguments/index.ts";
import { Emitter } from "../base/emitter.ts";
import { onAbort } from "../base/on-abort.ts";
import type { Timer } from "../base/ports.ts";
import { CALL, type CallOptions } from "./call-options.ts";
import { AbortedError, DeadlineError, MisuseError, type ZooKeeperError } from "./errors.ts";
import type { ClientState } from "./types.ts";

const MAY_BE_FINAL: ReadonlySet<ClientState> = new Set(["expired", "authFailed", "closed"]);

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
  readonly changes = new Emitter<ClientState>();
  readonly #timer: Timer;
  readonly #endError: () => ZooKeeperError | undefined;
  readonly #obstacle: () => ZooKeeperError | undefined;
  #current: ClientState = "connecting";

  /**
   * @param endError returns the error that has ended the client, if it has ended
   * @param obstacle returns the error that keeps the client from connecting until somebody acts, if there is one
   */
  constructor(
    timer: Timer,
    endError: () => ZooKeeperError | undefined,
    obstacle: () => ZooKeeperError | undefined = () => undefined,
  ) {
    this.#obstacle = obstacle;
    this.#timer = timer;
    this.#endError = endError;
  }

  get current(): ClientState {
    return this.#current;
  }

  /** Sets the state and notifies the listeners asynchronously, in registration order. */
  changed(state: ClientState): void {
    this.#current = state;
    this.changes.emit(state);
  }

  /** Implements `Client.when`. */
  async when(state: ClientState | readonly ClientState[], options?: CallOptions): Promise<ClientState> {
    someStates.check(state, "when", "state");
    if (state.length === 0) throw new MisuseError("when: state must name at least one state");
    const { signal, deadlineMs = Number.POSITIVE_INFINITY } = CALL.validate(options, "when");
    const wanted = typeof state === "string" ? [state] : state;
    return await new Promise((resolve, reject) => {
      const stop = (): void => {
        cancel?.();
        stopListening();
        ignoreSignal?.();
      };
      const fail = (error: ZooKeeperError): void => {
        stop();
        reject(error);
      };
      const abort = (): void =>
        fail(new AbortedError("the wait for a state was aborted", "not-applied", signal?.reason));
      const expire = (): void => {
        const cause = this.#obstacle();
        const why = cause === undefined ? "" : `: ${cause.message}`;
        fail(
          new DeadlineError(
            `the deadline passed before the client was ${wanted.join(" or ")}${why}`,
            "not-applied",
            cause,
          ),
        );
      };
      const probe = (reached: ClientState): void => {
        if (wanted.includes(reached)) {
          stop();
          resolve(reached);
          return;
        }
        const error = MAY_BE_FINAL.has(reached) ? this.#endError() : undefined;
        if (error !== undefined) fail(error);
      };
      const cancel =
        deadlineMs === Number.POSITIVE_INFINITY ? undefined : this.#timer.after(deadlineMs, expire);
      const stopListening = this.changes.on(probe);
      const ignoreSignal = signal && onAbort(signal, abort);
      if (signal?.aborted === true) abort();
      else probe(this.#current);
    });
  }
}
