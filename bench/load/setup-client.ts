import { ErrorCode } from "../../src/protocol/error-code.ts";
import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { Stat } from "../../src/protocol/records/data.ts";
import {
  GetAllChildrenNumberRequest,
  GetDataRequest,
  GetDataResponse,
  SyncRequest,
} from "../../src/protocol/records/proto.ts";
import { encodeFrame, existsFrame, XID_AT } from "./templates.ts";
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
  #xid = 0;
  #loss: Error | undefined;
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
    this.#onOpen?.(reason);
    for (const { reject } of this.#waiters.splice(0)) reject(reason);
  }
}
