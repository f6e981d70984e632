import { PingHabit, UncheckedOutput } from "../../../protocol/flow-control.ts";

/** What has passed between the server and one client. `liveness.ts` decides from it whether the client is alive. */
export class ClientActivity {
  /** When the client's last request or ping arrived. */
  heardMs = 0;
  /** The kind of the last frame. A `proxyPing` is a ping that a proxy has sent on behalf of its silent client. */
  lastFrame: "request" | "ping" | "proxyPing" = "request";
  /** The time of the last sign of life, which is a frame or the progress of the output. */
  aliveMs = 0;
  /**
   * When the connection was found blocked in both directions, with neither side reading. It is set again only after a
   * new sign of life.
   */
  deadlockedMs: number = Number.NEGATIVE_INFINITY;
  /** The output that the client may not have received yet. */
  readonly unchecked: UncheckedOutput = new UncheckedOutput();
  /** Whether a request other than a ping has had its reply since the last sign of life. */
  hasNewReply = false;
  /** When the server last replied to a request other than a ping, or saw the client's machine accept such a reply. */
  repliedMs = 0;
  /** The bytes of the watch events that follow the last reply. Taking only those is no sign of life. */
  eventBytes = 0;
  readonly pingHabit: PingHabit = new PingHabit();

  /** Records the reply to a request other than a ping. */
  replied(nowMs: number, timeoutMs: number): void {
    this.pingHabit.replied(nowMs, timeoutMs);
    this.hasNewReply = true;
    this.repliedMs = nowMs;
    this.eventBytes = 0;
  }
}
