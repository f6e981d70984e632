import { JuteWriter } from "../protocol/jute-writer.ts";
import { hasMoveMarks, MoveNotice, writeMoveNotice } from "../protocol/move-wire.ts";
import { ZXID_ZERO } from "../protocol/zxid.ts";
import type { ClientConnection, ClientHandler } from "../transport/client-port/client-connection.ts";
import {
  type ClientListener,
  type ClientListenerOptions,
  listenForClients,
} from "../transport/client-port/client-listener.ts";

/** Sits between a test server and its client sockets, so that a test can drop connections or delay their requests. */
export class ClientSide {
  /** The open connections, each with the callbacks that wait for its close. */
  readonly #connections = new Map<ClientConnection, (() => void)[]>();
  readonly #heldCallbacks: (() => void)[] = [];
  #isStopped = false;
  /** The frames buffered since {@link holdFrames}, or undefined while frames are delivered normally. */
  #undelivered: (() => void)[] | undefined;
  readonly #asksToMove = new WeakMap<ClientConnection, boolean>();

  get connectionCount(): number {
    return this.#connections.size;
  }

  /** A replacement for `listenForClients` that routes connections through this object. */
  readonly listen = (options: ClientListenerOptions): Promise<ClientListener> =>
    listenForClients({ ...options, handler: this.observe(options.handler) });

  /**
   * Drops all open connections and resolves once the server has seen them close. Clients may reconnect before then.
   * @param forbidsMoves whether the server offers moves, and the clients must see the loss nevertheless
   */
  async dropAll(forbidsMoves = false): Promise<void> {
    const closes = [...this.#connections.values()].map(
      (waiting) => new Promise<void>((resolve) => waiting.push(resolve)),
    );
    for (const connection of [...this.#connections.keys()]) {
      if (forbidsMoves && this.#asksToMove.get(connection) === true) connection.send(stayNotice(), true);
      else connection.destroy();
    }
    await Promise.all(closes);
  }

  /** Holds back four-letter words until {@link go}. They bypass the state machine, so pausing it does not stop them. */
  stop(): void {
    this.#isStopped = true;
  }

  go(): void {
    this.#isStopped = false;
    for (const deliver of this.#heldCallbacks.splice(0)) deliver();
  }

  /** Buffers client frames until {@link releaseFrames}. The server keeps running and can still send to its clients. */
  holdFrames(): void {
    this.#undelivered ??= [];
  }

  /** Ends {@link holdFrames} and delivers the buffered frames of connections that are still open. */
  releaseFrames(): void {
    const undelivered = this.#undelivered ?? [];
    this.#undelivered = undefined;
    for (const deliver of undelivered) deliver();
  }

  /** Wraps `handler` so that this object can track its connections and hold back their input. */
  observe(handler: ClientHandler): ClientHandler {
    return {
      opened: (connection) => {
        this.#connections.set(connection, []);
        handler.opened(connection);
      },
      frame: (connection, bytes) => {
        if (!this.#asksToMove.has(connection)) this.#asksToMove.set(connection, hasMoveMarks(bytes));
        if (this.#undelivered === undefined) {
          handler.frame(connection, bytes);
          return;
        }
        const kept = Buffer.from(bytes);
        this.#undelivered.push(() => {
          if (connection.isOpen) handler.frame(connection, kept);
        });
      },
      command: (connection, word, argument) => {
        const bytes = Buffer.from(argument);
        const deliver = (): void => handler.command(connection, word, bytes);
        if (this.#isStopped) this.#heldCallbacks.push(deliver);
        else deliver();
      },
      unread: (connection, unreadMs) => handler.unread?.(connection, unreadMs),
      closed: (connection) => {
        for (const resolve of this.#connections.get(connection) ?? []) resolve();
        this.#connections.delete(connection);
        handler.closed(connection);
      },
    };
  }
}

function stayNotice(): Uint8Array {
  const writer = new JuteWriter();
  writeMoveNotice(writer, MoveNotice.stay, ZXID_ZERO, 0);
  return writer.bytes();
}
