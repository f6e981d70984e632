import { ErrorCode } from "../../src/protocol/error-code.ts";
import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import { Stat } from "../../src/protocol/records/data.ts";
import {
  GetAllChildrenNumberRequest,
  GetDataRequest,
  GetDataResponse,
  SyncRequest,
  WatcherEvent,
} from "../../src/protocol/records/proto.ts";
import { encodeFrame, existsFrame, PING, XID_AT } from "./templates.ts";
import { type FrameSink, WireConnection } from "./wire-connection.ts";

export interface SetupReply {
  readonly err: number;
  readonly body: Buffer;
}

interface Waiter {
  readonly resolve: (reply: SetupReply) => void;
  readonly reject: (error: Error) => void;
}

/** A small promise-based client without the error recovery of a library. */
export class SetupClient implements FrameSink {
  readonly #connection: WireConnection;
  readonly #waiters: Waiter[] = [];
  readonly #watches = new Map<string, () => void>();
  #xid = 0;
  #loss: Error | undefined;
  #onLoss: ((error: Error) => void) | undefined;
  #onOpen: ((error?: Error) => void) | undefined;
  #isClosed = false;

  private constructor(port: number) {
    this.#connection = new WireConnection(port, this);
  }

  static async connect(port: number): Promise<SetupClient> {
    const client = new SetupClient(port);
    await new Promise<void>((resolve, reject) => {
      client.#onOpen = (error) => (error === undefined ? resolve() : reject(error));
    });
    return client;
  }

  /** Sends a frame (its xid is set here) and resolves with the reply, whatever its err. */
  request(frame: Buffer): Promise<SetupReply> {
    if (this.#loss !== undefined) return Promise.reject(this.#loss);
    frame.writeInt32BE(++this.#xid, XID_AT);
    this.#connection.writeSoon(Buffer.from(frame));
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  /** Like {@link request}, but throws for a non-zero err. */
  async demand(frame: Buffer, what: string): Promise<Buffer> {
    const { err, body } = await this.request(frame);
    if (err !== 0) throw new Error(`${what} was answered with error ${err}`);
    return body;
  }

  async getData(path: string): Promise<{ data: Uint8Array | null; stat: Stat }> {
    const frame = encodeFrame(OpCode.getData, (w) => GetDataRequest.write(w, { path, watch: false }));
    return GetDataResponse.decode(await this.demand(frame, `getData ${path}`));
  }

  /** Reads a znode and calls `onEvent` at its next change. Resolves with undefined, and sets no watch, if it is missing. */
  async watch(path: string, onEvent: () => void): Promise<Stat | undefined> {
    this.#watches.set(path, onEvent);
    const frame = encodeFrame(OpCode.getData, (w) => GetDataRequest.write(w, { path, watch: true }));
    const { err, body } = await this.request(frame);
    if (err !== ErrorCode.NONODE) return GetDataResponse.decode(body).stat;
    this.#watches.delete(path);
    return undefined;
  }

  /** Pings until the connection is lost. */
  keepAlive(intervalMs: number, onLoss: (error: Error) => void): void {
    const timer = setInterval(() => this.#connection.write(PING), intervalMs);
    this.#onLoss = (error) => {
      clearInterval(timer);
      onLoss(error);
    };
  }

  async exists(path: string): Promise<Stat | undefined> {
    const { err, body } = await this.request(existsFrame(path, false));
    return err === ErrorCode.NONODE ? undefined : Stat.decode(body);
  }

  /** Ensures that later reads see every write that any server has acknowledged. */
  async sync(): Promise<void> {
    await this.demand(
      encodeFrame(OpCode.sync, (w) => SyncRequest.write(w, { path: "/" })),
      "sync",
    );
  }

  async countDescendants(path: string): Promise<number> {
    const frame = encodeFrame(OpCode.getAllChildrenNumber, (w) =>
      GetAllChildrenNumberRequest.write(w, { path }),
    );
    return new JuteReader(await this.demand(frame, `getAllChildrenNumber ${path}`)).readInt();
  }

  /** Closes the session cleanly, so that the server does not have to expire it. */
  async close(): Promise<void> {
    await this.request(encodeFrame(OpCode.closeSession, () => undefined));
    this.#isClosed = true;
    this.#connection.destroy();
  }

  opened(sessionTimeoutMs: number): void {
    this.#onOpen?.(sessionTimeoutMs > 0 ? undefined : new Error("the server refused a new session"));
  }

  frame(bytes: Buffer, start: number, end: number): void {
    const xid = bytes.readInt32BE(start);
    if (xid === Xid.notification) {
      const path = WatcherEvent.decode(bytes.subarray(start + 16, end)).path!;
      const onEvent = this.#watches.get(path);
      if (onEvent === undefined) this.closed(new Error(`an unexpected event for ${path}`));
      this.#watches.delete(path);
      onEvent?.();
    }
    if (xid < 0) return;
    const waiter = this.#waiters.shift();
    waiter?.resolve({
      err: bytes.readInt32BE(start + 12),
      body: Buffer.from(bytes.subarray(start + 16, end)),
    });
  }

  turnEnd(): void {}

  closed(error: Error | undefined): void {
    if (this.#isClosed) return;
    const reason = error ?? new Error("the server closed the connection");
    this.#loss = reason;
    this.#onLoss?.(reason);
    this.#onOpen?.(reason);
    for (const { reject } of this.#waiters.splice(0)) reject(reason);
  }
}
