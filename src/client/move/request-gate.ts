import { Fifo } from "../../base/fifo.ts";
import type { ConnectionTracker } from "./connection-tracker.ts";
import type { FrameRelay } from "./frame-relay.ts";
import type { RequestKind } from "./request-kind.ts";

/**
 * Holds the application's requests back, in order, until `SessionMover` may send them. A request waits during a move,
 * and while sending it behind the pending requests would make a move unsafe ({@link RequestKind}). The tracker records
 * each request that is sent.
 */
export class RequestGate {
  /** The size of the held requests. */
  bytes = 0;
  readonly #held = new Fifo<Uint8Array>();
  readonly #tracker: ConnectionTracker;
  readonly #kindOf: (frame: Uint8Array) => RequestKind;

  constructor(tracker: ConnectionTracker, kindOf: (frame: Uint8Array) => RequestKind) {
    this.#tracker = tracker;
    this.#kindOf = kindOf;
  }

  /** Returns true if the request is to be sent now, and holds it otherwise. While `isClosed`, only pings pass. */
  passes(frame: Uint8Array, isClosed: boolean, nowMs: number): boolean {
    const kind = this.#kindOf(frame);
    // A ping overtakes the held requests, because the session could otherwise expire while they wait.
    const passes = kind === "ping" || (!isClosed && this.#held.length === 0 && this.#tracker.admits(kind));
    if (passes) this.#tracker.sent(frame, kind, nowMs);
    else this.hold(frame);
    return passes;
  }

  hold(frame: Uint8Array): void {
    this.#held.push(frame);
    this.bytes += frame.length;
  }

  /** Sends the held requests that may go now. */
  release(out: FrameRelay, nowMs: number): void {
    for (let frame = this.#held.peek(); frame !== undefined; frame = this.#held.peek()) {
      const kind = this.#kindOf(frame);
      if (!this.#tracker.admits(kind)) return;
      this.#held.shift();
      this.bytes -= frame.length;
      this.#tracker.sent(frame, kind, nowMs);
      out.addFrame(frame);
    }
  }

  /** Sends all held requests without tracking them, for a server that offers no moves. */
  releaseUntracked(out: FrameRelay): void {
    for (const frame of this.#held.drain()) out.addFrame(frame);
    this.bytes = 0;
  }
}
