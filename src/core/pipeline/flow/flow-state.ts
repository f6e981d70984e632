// A connection's frames that cannot run yet wait in its *inbox* (`inbox.ts`). A *turn* is one pass of the event loop,
// and the *host* is the code around the core that performs the I/O.
import { invariant } from "../../../base/invariant.ts";

/**
 * Why a connection waits. Each state says what must be true of the connection, and names the one event that makes the
 * server look at it again. If that condition were false, the event would never come, and the connection would wait for
 * ever. `flow-invariants.ts` checks the conditions.
 */
export type Wait =
  /** It has no inbox. Its next frame runs on arrival, or begins an inbox. */
  | "none"
  /** It has an inbox and is in `Inboxes.ready`, so a part of the inbox runs at the next `nextTurn`. */
  | "ready"
  /** It has an inbox and is `connecting`. The reply to its handshake ends the wait. */
  | "handshake"
  /** It has an inbox and is `leaving` ({@link Service}). The host closes it, or serves it again. */
  | "stop"
  /** It has an inbox and a request in flight, whose completion may make room for the next one. */
  | "window"
  /** One of the operator's client limits delays its inbox, which a tick retries. */
  | "limit"
  | HostWait;

/**
 * In these states the host has yet to report `outputTaken`, and nothing else ends the wait. The connection need not
 * have an inbox. The reads in its session's queue wait too, and its requests in flight count towards no limit of the
 * server.
 */
type HostWait =
  /** It has had its share of this turn, or its next read waits for memory. */
  | "turn"
  /** The host has found that its client takes the output too slowly. */
  | "client";

/** Which requests of a connection still run. */
export type Service =
  | "serving"
  /**
   * The server is about to close it, for example to stop. Only pings run, and the frames that `Inbox.accepted` counts.
   */
  | "leaving"
  /** Its socket has closed. It has an inbox, whose writes still run, and is forgotten with the last of them. */
  | "ended";

/** The state of one connection in flow control (docs/internals/flow-control.md). Only these transitions change it. */
export class FlowState {
  #wait: Wait = "none";
  #service: Service = "serving";

  get wait(): Wait {
    return this.#wait;
  }

  get service(): Service {
    return this.#service;
  }

  get awaitsHost(): boolean {
    return this.#wait === "turn" || this.#wait === "client";
  }

  /** Records what the inbox waits for. */
  waitFor(reason: Exclude<Wait, HostWait>): void {
    invariant(!this.awaitsHost, "only the host ends a wait for the host");
    this.#wait = reason;
  }

  awaitHost(): void {
    invariant(!this.awaitsHost, "the host would report the same output twice");
    this.#wait = "turn";
  }

  outputBlocked(): void {
    invariant(this.awaitsHost, "the host would not report the end of the wait");
    this.#wait = "client";
  }

  /** `Inboxes.update` must follow in the same step, to find the next reason to wait. */
  outputTaken(): void {
    invariant(this.awaitsHost, "the connection does not wait for the host");
    this.#wait = "none";
  }

  setLeaving(isLeaving: boolean): void {
    invariant(this.#service !== "ended", "a closed socket cannot be served again");
    this.#service = isLeaving ? "leaving" : "serving";
  }

  socketClosed(): void {
    invariant(this.#service !== "leaving", "the inbox of a leaving connection would never run");
    this.#service = "ended";
  }
}
