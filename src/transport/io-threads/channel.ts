import { Buffer } from "node:buffer";
import { invariant } from "../../base/invariant.ts";

/** What the main thread asks of an I/O thread. The first group has the names of a socket's methods. */
export const Command = {
  write: 0,
  writeUnframed: 1,
  end: 2,
  destroy: 3,
  destroySoon: 4,
  resetAndDestroy: 5,
  /** Stores the body of a frame in the slot that the record's id names. */
  store: 6,
  /** Writes a stored body, with the bytes before and after it. */
  writeStored: 7,
  /** Asks for a {@link Report.written}. */
  mark: 8,
  /** The number of received bytes that the main thread has taken. */
  taken: 9,
  /** Asks for a {@link Report.probed}. */
  probe: 10,
  /** The answer to {@link Report.began}: null, or the rejection. */
  admit: 11,
  /** Ends the unfinished handshakes. */
  stopAccepting: 12,
} as const;

/** What an I/O thread tells the main thread. */
export const Report = {
  received: 0,
  ended: 1,
  /** The last record of a connection that was opened, with the message of its error if it has one. */
  closed: 2,
  /** The number of bytes that the socket has written so far. */
  written: 3,
  /** All that had reached the thread's sockets before the oldest probe has been reported. */
  probed: 4,
  /** The client has begun a handshake. */
  began: 5,
  opened: 6,
  /** The last record of a connection that was not opened. */
  failed: 7,
  waited: 8,
  logged: 9,
} as const;

/** A record is its kind, its id, the length of its payload, and the payload. */
const ID_AT = 1;
const LENGTH_AT = 5;
const HEADER_BYTES = 9;
/** A long turn sends several batches, so that both threads work at the same time. */
const RECORDS_MAX = 64;
const BATCH_BYTES = 128 * 1024;
const EMPTY = new Uint8Array(0);

/** How a channel reaches the other thread. */
export interface ChannelPorts {
  /** Hands a batch over. Batches arrive in order. */
  post(batch: ArrayBuffer): void;
  /** Calls back when the current work is done. */
  soon(callback: () => void): void;
}

/** Collects records for another thread. Each batch has memory of its own, so the threads never share any. */
export class Channel {
  readonly #ports: ChannelPorts;
  readonly #memory = new ArrayBuffer(BATCH_BYTES);
  readonly #batch = Buffer.from(this.#memory);
  #length = 0;
  #records = 0;
  #isFlushDue = false;

  constructor(ports: ChannelPorts) {
    this.#ports = ports;
  }

  /** Copies the payload, whose memory may be reused at once. */
  send(kind: number, id: number, payload: Uint8Array = EMPTY): void {
    const size = HEADER_BYTES + payload.length;
    if (this.#length + size > BATCH_BYTES) this.flush();
    if (size > BATCH_BYTES) {
      const memory = new ArrayBuffer(size);
      writeRecord(Buffer.from(memory), 0, kind, id, payload);
      this.#ports.post(memory);
      return;
    }
    writeRecord(this.#batch, this.#length, kind, id, payload);
    this.#length += size;
    if (++this.#records === RECORDS_MAX) this.flush();
    else if (!this.#isFlushDue) {
      this.#isFlushDue = true;
      this.#ports.soon(this.#flushDue);
    }
  }

  /** Sends a value for {@link decode}. */
  sendValue(kind: number, id: number, value: unknown): void {
    this.send(kind, id, Buffer.from(JSON.stringify(value)));
  }

  flush(): void {
    if (this.#length === 0) return;
    const batch = this.#memory.slice(0, this.#length);
    this.#length = this.#records = 0;
    this.#ports.post(batch);
  }

  readonly #flushDue = (): void => {
    this.#isFlushDue = false;
    this.flush();
  };
}

function writeRecord(batch: Buffer, at: number, kind: number, id: number, payload: Uint8Array): void {
  batch[at] = kind;
  batch.writeInt32LE(id, at + ID_AT);
  batch.writeInt32LE(payload.length, at + LENGTH_AT);
  batch.set(payload, at + HEADER_BYTES);
}

export type RecordHandler = (kind: number, id: number, payload: Buffer) => void;

/** Passes each record of a batch to `handle`. Whoever keeps a payload keeps the whole batch in memory. */
export function readBatch(memory: ArrayBuffer, handle: RecordHandler): void {
  const batch = Buffer.from(memory);
  let at = 0;
  while (at < batch.length) {
    const length = batch.readInt32LE(at + LENGTH_AT);
    handle(batch[at]!, batch.readInt32LE(at + ID_AT), Buffer.from(memory, at + HEADER_BYTES, length));
    at += HEADER_BYTES + length;
  }
  invariant(at === batch.length, "a batch ends within a record");
}

export function decode<T>(payload: Buffer): T {
  return JSON.parse(payload.toString()) as T;
}
