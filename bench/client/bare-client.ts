import { Fifo } from "../../src/base/fifo.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { HEADER, LENGTH } from "../load/templates.ts";
import { type FrameSink, WireConnection } from "../load/wire-connection.ts";
import { EPHEMERAL_SEQUENTIAL, type Library, NO_DATA } from "./library.ts";

/** The list with the one entry `world:anyone:cdrwa`, encoded. */
const OPEN_ACL = Buffer.from("\0\0\0\x01\0\0\0\x1f\0\0\0\x05world\0\0\0\x06anyone");
const ERR_AT = 12;
const KEEP_ALIVE_MS = 10_000;

/**
 * A minimal Node.js client: it writes requests to a socket and resolves a promise for each reply. It validates no
 * arguments, has no deadlines, and decodes only the error code and the path of a create.
 */
export class BareClient implements Library, FrameSink {
  readonly #connection: WireConnection;
  readonly #onOpen: (client: BareClient) => void;
  readonly #out = new JuteWriter();
  readonly #waiting = new Fifo<(createdPath: string) => void>();
  #frameAt = 0;

  constructor(port: number, onOpen: (client: BareClient) => void) {
    this.#onOpen = onOpen;
    this.#connection = new WireConnection(port, this);
  }

  get(path: string): Promise<unknown> {
    this.#begin(OpCode.getData, path).writeBoolean(false);
    return this.#reply();
  }

  list(path: string): Promise<unknown> {
    this.#begin(OpCode.getChildren, path).writeBoolean(false);
    return this.#reply();
  }

  set(path: string, data: Buffer): Promise<unknown> {
    this.#begin(OpCode.setData, path).writeBuffer(data);
    this.#out.writeInt(-1);
    return this.#reply();
  }

  create(path: string, data: Buffer, flags = 0): Promise<string> {
    this.#begin(OpCode.create, path).writeBuffer(data);
    this.#out.writeRaw(OPEN_ACL);
    this.#out.writeInt(flags);
    return this.#reply();
  }

  locker(path: string): () => Promise<void> {
    return async () => {
      const created = this.create(`${path}/_c_${crypto.randomUUID()}-lock-`, NO_DATA, EPHEMERAL_SEQUENTIAL);
      await this.list(path);
      this.#begin(OpCode.delete, await created).writeInt(-1);
      await this.#reply();
    };
  }

  opened(): void {
    setInterval(() => this.get("/"), KEEP_ALIVE_MS);
    this.#onOpen(this);
  }

  frame(bytes: Buffer, start: number, end: number): void {
    const err = bytes.readInt32BE(start + ERR_AT);
    if (err !== 0) throw new Error(`a call was answered with error ${err}`);
    const isCreate = bytes.readInt32BE(start) === OpCode.create;
    this.#waiting.shift()!(isCreate ? bytes.toString("latin1", start + HEADER + LENGTH, end) : "");
  }

  turnEnd(): void {}

  closed(error: Error | undefined): void {
    throw error ?? new Error("the server closed the connection");
  }

  #begin(op: number, path: string): JuteWriter {
    const out = this.#out;
    this.#frameAt = out.length;
    if (out.length === 0) process.nextTick(this.#flush);
    out.writeInt(0);
    // The server only echoes the xid, so the xid can encode which operation a reply belongs to.
    out.writeInt(op);
    out.writeInt(op);
    out.writeString(path);
    return out;
  }

  #reply(): Promise<string> {
    this.#out.setInt(this.#frameAt, this.#out.length - this.#frameAt - LENGTH);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  readonly #flush = (): void => {
    this.#connection.write(this.#out.bytes());
    this.#out.reset();
  };
}
