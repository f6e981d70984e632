// Input: the clock. Output: notices by which a mover distinguishes a slow server from a dead machine.
import { MoveNotice, writeMoveNotice } from "../../../protocol/move-wire.ts";
import { ZXID_ZERO } from "../../../protocol/zxid.ts";
import type { Connection } from "../connections/connection.ts";
import type { Context } from "../context.ts";

/** The interval for a connection that waits for a reply. A session of 4 s tolerates twice as much silence. */
const WAITING_INTERVAL_MS = 250;
const IDLE_INTERVAL_MS = 1000;
/** Above 2,000 clients, the idle interval grows, which limits the rate of heartbeats. */
const IDLE_MS_PER_CLIENT = 0.5;
/** Members exchange pings twice in a tick. Erring costs little, because a session moves only to a member that serves. */
const CUT_OFF_TICKS = 3 / 4;

/** Sends heartbeats to the connections that have negotiated moves. They wait for no disk and no commit. */
export class Heartbeats {
  nextDeadline = 0;
  readonly #context: Context;
  #idleIntervalMs = IDLE_INTERVAL_MS;
  #idleDueMs = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Whether this member has lost contact with the quorum. It then falls silent, so that its sessions move
   * to a member that can serve them. If no member can, they stay.
   */
  get isCutOff(): boolean {
    const { options, provided, turn } = this.#context;
    const limitMs = options.tickTimeMs * CUT_OFF_TICKS;
    if (provided.leader !== undefined) return (provided.leader.unconfirmedMs ?? 0) >= limitMs;
    return provided.quorum?.hasContactSince(turn.elapsedMs - limitMs) === false;
  }

  send(connection: Connection): void {
    writeMoveNotice(
      this.#context.outbox.writer(connection),
      MoveNotice.heartbeat,
      ZXID_ZERO,
      this.#idleIntervalMs,
    );
  }

  tick(): void {
    const { connections, turn } = this.#context;
    if (turn.elapsedMs < this.nextDeadline) return;
    const clients = [...connections.byId.values()].filter(
      ({ move, phase }) => move !== null && phase === "open",
    );
    const includesIdle = turn.elapsedMs >= this.#idleDueMs;
    if (includesIdle) {
      this.#idleIntervalMs = Math.max(IDLE_INTERVAL_MS, Math.ceil(clients.length * IDLE_MS_PER_CLIENT));
      this.#idleDueMs = turn.elapsedMs + this.#idleIntervalMs;
    }
    this.nextDeadline = Math.min(turn.elapsedMs + WAITING_INTERVAL_MS, this.#idleDueMs);
    if (this.isCutOff) return;
    for (const connection of clients) if (includesIdle || isWaiting(connection)) this.send(connection);
  }
}

function isWaiting({ requestBytes, inbox }: Connection): boolean {
  return requestBytes > 0 || inbox !== undefined;
}
