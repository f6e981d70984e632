import { FINALIZE_WAIT_MS } from "../../election/fast-leader-election.ts";
import { stateIn } from "../../election/notification.ts";
import type { PeerContext } from "../peer-context.ts";
import { encodeStatus, type StatusMessage } from "./status-message.ts";

/** Apache waits `FINALIZE_WAIT_MS` for a better vote. One message can double that wait, and the rest is a margin. */
const QUIET_MS = 3 * FINALIZE_WAIT_MS;

/**
 * Sends status messages (`status-message.ts`) without stalling the election of an Apache server. Apache ends an
 * election, and repeats its own vote, only after a time without any notification, so regular status messages would keep
 * it from doing either. A server that has just voted or won therefore is sent one message, and then none during a
 * *pause*. The pause ends early if that server replies. docs/internals/leader-changes.md#status-messages explains the
 * two lengths of that pause.
 */
export class StatusSender {
  readonly #context: PeerContext;
  /** By server id: when its pause began, and whether it has had the one message that the pause allows. */
  readonly #paused = new Map<number, { readonly sinceMs: number; hasSent: boolean }>();

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Takes every message from the election port, before any reply to it is sent. */
  received(from: number, payload: Uint8Array): void {
    if (stateIn(payload) === "looking") this.pauseFor(from);
    else this.#paused.delete(from);
  }

  /** Begins a pause for server `sid`. Call it when that server may begin to wait for a better vote. */
  pauseFor(sid: number): void {
    const { nowMs } = this.#context;
    for (const [other, { sinceMs }] of this.#paused)
      if (nowMs - sinceMs >= this.#reportPauseMs) this.#paused.delete(other);
    this.#paused.set(sid, { sinceMs: nowMs, hasSent: false });
  }

  /**
   * The length of the pause for `silent` and `extend`. These are repeated for as long as a leader is silent, and Apache
   * needs ever longer silences to repeat its vote.
   */
  get #reportPauseMs(): number {
    return Math.max(QUIET_MS, this.#context.syncLimitMs);
  }

  /** Ends all pauses, because the election is over. */
  established(): void {
    this.#paused.clear();
  }

  /**
   * Sends the message to each of `members`, unless a pause forbids it. A message that is left out is not sent later.
   */
  send(members: Iterable<number>, message: StatusMessage): void {
    const { nowMs, peerOutbox, sid } = this.#context;
    const payload = encodeStatus(sid, message);
    const pauseMs = message.kind === "silent" || message.kind === "extend" ? this.#reportPauseMs : QUIET_MS;
    for (const to of members) {
      const pause = this.#paused.get(to);
      if (pause?.hasSent && nowMs - pause.sinceMs < pauseMs) continue;
      if (pause !== undefined) pause.hasSent = true;
      peerOutbox.notify([{ to, payload }]);
    }
  }
}
