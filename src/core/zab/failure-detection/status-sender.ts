import { FINALIZE_WAIT_MS } from "../../election/fast-leader-election.ts";
import { stateIn } from "../../election/notification.ts";
import type { PeerContext } from "../peer-context.ts";
import { encodeStatus, type StatusMessage } from "./status-message.ts";

/** One message can double Apache's wait, and the rest is a margin. */
const QUIET_MS = 3 * FINALIZE_WAIT_MS;

/**
 * Sends status messages without stalling an election. Apache restarts its wait for a better vote at every notification,
 * even one that it ignores. So a server that has just voted gets only one message, unless it replies.
 */
export class StatusSender {
  readonly #context: PeerContext;
  /** The servers whose last message was a vote in an election. */
  readonly #voting = new Map<number, { readonly untilMs: number; hasSent: boolean }>();

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Takes every message from the election port, before any reply to it is sent. */
  received(from: number, payload: Uint8Array): void {
    const { nowMs } = this.#context;
    for (const [sid, { untilMs }] of this.#voting) if (untilMs <= nowMs) this.#voting.delete(sid);
    if (stateIn(payload) === "looking") this.#voting.set(from, { untilMs: nowMs + QUIET_MS, hasSent: false });
    else this.#voting.delete(from);
  }

  send(members: Iterable<number>, message: StatusMessage): void {
    const { nowMs, peerOutbox, sid } = this.#context;
    const payload = encodeStatus(sid, message);
    for (const to of members) {
      const voting = this.#voting.get(to);
      if (voting?.hasSent && nowMs < voting.untilMs) continue;
      if (voting !== undefined) voting.hasSent = true;
      peerOutbox.notify([{ to, payload }]);
    }
  }
}
