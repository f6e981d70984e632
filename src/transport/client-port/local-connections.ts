import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { OUTPUT_BYTES_MAX } from "../../protocol/flow-control.ts";
import { SharedReader } from "../sockets/accepted-socket.ts";
import { peerAddressText } from "../sockets/peer-address.ts";
import { ClientConnection, type Encryption, type ListenerContext } from "./client-connection.ts";
import { ConnectionCounts, type ConnectionLimits } from "./connection-counts.ts";

/** The same options as a client port has. */
export interface LocalConnectionsOptions
  extends ConnectionLimits,
    Omit<ListenerContext, "reader" | "outputBytesMax"> {
  readonly nextConnectionId: () => number;
}

/** Client connections that stay inside the process. They have the limits of a client port. */
export class LocalConnections {
  readonly #context: ListenerContext & LocalConnectionsOptions;
  readonly #counts: ConnectionCounts;
  readonly #ids = new Set<number>();

  constructor(options: LocalConnectionsOptions) {
    this.#context = { ...options, reader: new SharedReader(), outputBytesMax: OUTPUT_BYTES_MAX };
    this.#counts = new ConnectionCounts(options);
  }

  /** The ids of the open connections. */
  get ids(): ReadonlySet<number> {
    return this.#ids;
  }

  /**
   * Opens a connection on behalf of a remote peer, and returns the client's end.
   *
   * @throws Error if a limit has been reached
   */
  open(address: string, port: number, encryption: Encryption | undefined): Duplex {
    const context = this.#context;
    const peerAddress = peerAddressText(address);
    const rejection = this.#counts.admit(peerAddress);
    if (rejection !== undefined) throw new Error(rejection);
    const client: PipeEnd = new PipeEnd(0, () => server, context.timer);
    const server: PipeEnd = new PipeEnd(port, () => client, context.timer);
    const id = context.nextConnectionId();
    this.#ids.add(id);
    server.once("close", () => {
      this.#ids.delete(id);
      this.#counts.release(peerAddress);
    });
    context.handler.opened(
      new ClientConnection(id, server as Duplex as Socket, peerAddress, context, encryption),
    );
    return client;
  }
}

/** One end of a pipe in memory, with those members of a socket that `ClientConnection` uses. */
class PipeEnd extends Duplex {
  readonly remotePort: number;
  readonly #other: () => PipeEnd;
  readonly #timer: ListenerContext["timer"];
  /** Completes the other end's write, once this end has room again. */
  #whenRead: (() => void) | undefined;

  constructor(remotePort: number, other: () => PipeEnd, timer: ListenerContext["timer"]) {
    super();
    this.remotePort = remotePort;
    this.#other = other;
    this.#timer = timer;
    this.once("end", () => {
      if (other().destroyed) this.destroy();
      else other().once("close", () => this.destroy());
    });
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  resetAndDestroy(): void {
    this.destroy();
  }

  /** Needed beside `_writev`, which `RecordWriter` turns off for a caller who uses HTTPS. */
  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.#send([{ chunk }], done);
  }

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    this.#send(chunks, done);
  }

  #send(chunks: { chunk: Buffer }[], done: () => void): void {
    // The bytes are copied because the writer reuses its memory. They arrive in a later turn, as over a socket, because
    // neither side may be called back while it is writing.
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk));
    this.#timer.soon(() => {
      const other = this.#other();
      if (other.destroyed || other.push(bytes)) done();
      else other.#whenRead = done;
    });
  }

  override _read(): void {
    const done = this.#whenRead;
    this.#whenRead = undefined;
    done?.();
  }

  override _final(done: () => void): void {
    this.#other().push(null);
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this._read();
    this.#timer.soon(() => this.#other().push(null));
    done(error);
  }
}
