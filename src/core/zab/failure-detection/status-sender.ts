import { FINALIZE_WAIT_MS } from "../../election/fast-leader-election.ts";
import { stateIn } from "../../election/notification.ts";
import type { PeerContext } from "../peer-context.ts";
import { encodeStatus, type StatusMessage } from "./status-message.ts";

/** One message can double Apache's wait, and the rest is a margin. */
const QUIET_MS = 3 * FINALIZE_WAIT_MS;

/**
 * Sends status messages without stalling an election. Apache restarts its wait for a better vote at every notification,
 * even one that it ignores. So a server that has just voted or won gets only one message, unless it replies.
 */
export class StatusSender {
  readonly #context: PeerContext;
  readonly #paused = new Map<number, { readonly untilMs: number; hasSent: boolean }>();

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Takes every message from the election port, before any reply to it is sent. */
  received(from: number, payload: Uint8Array): void {
    if (stateIn(payload) === "looking") this.pauseFor(from);
    else this.#paused.delete(from);
  }

  /** Call it when `sid` may begin to wait for a better vote. */
  pauseFor(sid: number): void {
    const { nowMs } = this.#context;
    for (const [other, { untilMs }] of this.#paused) if (untilMs <= nowMs) this.#paused.delete(other);
    this.#paused.set(sid, { untilMs: nowMs + QUIET_MS, hasSent: false });
  }

  send(members: Iterable<number>, message: StatusMessage): void {
    const { nowMs, peerOutbox, sid } = this.#context;
    const payload = encodeStatus(sid, message);
    for (const to of members) {
      const pause = this.#paused.get(to);
      if (pause?.hasSent && nowMs < pause.untilMs) continue;
      if (pause !== undefined) pause.hasSent = true;
      peerOutbox.notify([{ to, payload }]);
    }
  }
}
