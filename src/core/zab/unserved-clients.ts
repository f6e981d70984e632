import type { ConnectionId } from "../connection-id.ts";
import type { ConnectionOpened } from "../ready.ts";

/**
 * Tracks client connections that open while this member is not serving. They stay open because they may send a
 * four-letter word, which the host serves itself. They are closed if they stay silent, or request a session when this
 * member neither serves nor keeps clients waiting for the next leader (`client-hold.ts`). `Peer` makes that
 * decision when the first frame arrives.
 */
export class UnservedClients {
  readonly #silenceMaxMs: number;
  /** Each connection with the time by which it must send something, oldest first. */
  readonly #waiting = new Map<
    ConnectionId,
    { readonly opened: ConnectionOpened; readonly deadlineMs: number }
  >();

  /** @param silenceMaxMs the usual timeout for connections without a session (`zookeeper.sessionlessCnxnTimeout`) */
  constructor(silenceMaxMs: number) {
    this.#silenceMaxMs = silenceMaxMs;
  }

  get nextDeadline(): number {
    for (const { deadlineMs } of this.#waiting.values()) return deadlineMs;
    return Number.POSITIVE_INFINITY;
  }

  opened(opened: ConnectionOpened, nowMs: number): void {
    this.#waiting.set(opened.connection, { opened, deadlineMs: nowMs + this.#silenceMaxMs });
  }

  /** Stops tracking a connection that has sent a frame or closed. Returns how it opened, if it was tracked. */
  take(connection: ConnectionId): ConnectionOpened | undefined {
    const waiting = this.#waiting.get(connection);
    if (waiting !== undefined) this.#waiting.delete(connection);
    return waiting?.opened;
  }

  /** Removes and returns the connections that have timed out. */
  takeSilent(nowMs: number): ConnectionId[] {
    const silent: ConnectionId[] = [];
    for (const [connection, { deadlineMs }] of this.#waiting) {
      if (deadlineMs > nowMs) break;
      silent.push(connection);
    }
    for (const connection of silent) this.#waiting.delete(connection);
    return silent;
  }
}
