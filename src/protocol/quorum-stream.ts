import { Buffer } from "node:buffer";
import { foreignHello } from "./foreign-hello.ts";
import { DisallowedError, FIELD_BYTES_MAX, JuteError, JuteReader } from "./jute-reader.ts";
import { vector } from "./record.ts";
import { Id } from "./records/data.ts";
import type { QuorumPacket } from "./records/quorum.ts";

/** The most identities that a REQUEST may carry. A client needs one addauth call for each. */
export const AUTHINFO_COUNT_MAX = 1024;

/**
 * The allowance in a PROPOSAL or INFORM beyond a request's largest field: headers, path, ACL, digest, multi headers.
 */
const DATA_EXTRA_BYTES = 1024 * 1024;

/** Returns the size limit of a packet's data, given the size limit of a request's fields. */
export function packetDataBytesMax(fieldBytesMax: number = FIELD_BYTES_MAX): number {
  return fieldBytesMax + DATA_EXTRA_BYTES;
}

/** Consumes the bytes after a SNAP packet and detects their end (`storage/snapshot/snapshot-decoder.ts`). */
export interface SnapshotConsumer {
  /**
   * Consumes the next chunk, which the caller may reuse afterwards. If the snapshot ends in this chunk, returns how
   * many bytes belonged to it. Otherwise returns undefined. Throws a JuteError if the snapshot is malformed.
   */
  take(bytes: Buffer): number | undefined;
}

/** Returned by {@link QuorumStream.next} once a snapshot and its signature have been read. */
export const SNAPSHOT_END = "snapshotEnd";

const EMPTY = Buffer.alloc(0);
const AUTHINFO = vector(Id);
/** The signature that follows a snapshot: "BenWasHere" as a jute string. */
const SIGNATURE = Buffer.from("\0\0\0\nBenWasHere", "latin1");
/** The size of a packet's fixed start: its type, its zxid and the length of its data. */
const HEAD_BYTES = 16;
/**
 * The largest reassembly buffer that is kept for reuse. The buffer grows with the bytes received, so a peer cannot
 * claim memory just by announcing a length.
 */
const HELD_BYTES = 64 * 1024;
/** While data of a known length arrives, the buffer grows by this factor. Doubling would copy a large value twice. */
const DATA_GROWTH = 16;

/** What the scanner expects next: the packet's head, its authinfo count, an authinfo string's length, or its end. */
const Stage = { head: 0, count: 1, string: 2, end: 3 } as const;

/** What the stream currently carries: packets, a snapshot, or the signature after the snapshot. */
type Mode = "packets" | "snapshot" | "signature";

/**
 * Splits one direction of a learner link into QuorumPackets, which have no length prefix (quorum-protocol 3.1). Push a
 * chunk of any size, then call {@link next} until it returns undefined. A packet contained in one chunk is decoded in
 * place. One that spans chunks is reassembled without rescanning earlier bytes.
 *
 * After a SNAP packet, the learner must call {@link expectSnapshot}, because raw snapshot bytes precede the next
 * packet.
 */
export class QuorumStream {
  readonly #dataBytesMax: number;
  /** The data size limit for the current packet. The first packet may have a different limit from the rest. */
  #limit: number;
  readonly #reader: JuteReader;
  #chunk: Buffer = EMPTY;
  #at = 0;
  /** The reassembly buffer for an incomplete packet. */
  #held: Buffer = Buffer.allocUnsafe(0);
  #heldLength = 0;
  #stage: number = Stage.head;
  /** How many bytes of the current packet are needed before scanning can continue. */
  #need = HEAD_BYTES;
  #stringsLeft = 0;
  #mode: Mode = "packets";
  #taker: SnapshotConsumer | undefined;
  #signatureRead = 0;

  /**
   * @param dataBytesMax the size limit of a packet's data, see {@link packetDataBytesMax}
   * @param firstBytesMax the size limit of the first packet's data
   */
  constructor(dataBytesMax: number = packetDataBytesMax(), firstBytesMax: number = dataBytesMax) {
    this.#dataBytesMax = dataBytesMax;
    this.#limit = firstBytesMax;
    this.#reader = new JuteReader(EMPTY, dataBytesMax);
  }

  /** Adds the next chunk. The previous chunk must have been fully consumed. */
  push(chunk: Uint8Array): void {
    if (this.#at !== this.#chunk.length) throw new Error("the previous chunk was not read completely");
    this.#chunk = Buffer.isBuffer(chunk) ? chunk : Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
    this.#at = 0;
  }

  /** Sends the following bytes to `taker` until the snapshot ends. Call it right after reading a SNAP packet. */
  expectSnapshot(taker: SnapshotConsumer): void {
    this.#mode = "snapshot";
    this.#taker = taker;
    this.#signatureRead = 0;
  }

  /**
   * Returns the next packet. Its data is a view that is valid until the next call of this method or {@link push}.
   * Returns undefined if more bytes are needed, and then holds no reference to the chunk.
   *
   * @throws {@link JuteError} if a packet is malformed or too large. The link must then be closed.
   */
  next(): QuorumPacket | typeof SNAPSHOT_END | undefined {
    if (this.#mode === "packets") return this.#nextPacket();
    if (this.#mode === "snapshot") this.#takeSnapshot();
    return this.#mode === "signature" ? this.#readSignature() : undefined;
  }

  #nextPacket(): QuorumPacket | undefined {
    const chunk = this.#chunk;
    if (this.#heldLength === 0) {
      if (this.#isComplete(chunk, this.#at, chunk.length - this.#at)) {
        const start = this.#at;
        this.#at += this.#need;
        return this.#read(chunk, start);
      }
    }
    while (!this.#isComplete(this.#held, 0, this.#heldLength)) {
      const count = Math.min(this.#need - this.#heldLength, chunk.length - this.#at);
      if (count === 0) {
        this.#chunk = EMPTY;
        this.#at = 0;
        return undefined;
      }
      this.#hold(chunk, this.#at, count);
      this.#at += count;
    }
    this.#heldLength = 0;
    const held = this.#held;
    if (held.length > HELD_BYTES) this.#held = EMPTY;
    return this.#read(held, 0);
  }

  #hold(bytes: Buffer, at: number, count: number): void {
    const length = this.#heldLength + count;
    if (length > this.#held.length) {
      const room =
        this.#stage === Stage.count
          ? Math.min(length * DATA_GROWTH, this.#need)
          : Math.min(this.#held.length * 2, this.#dataBytesMax);
      const grown = Buffer.allocUnsafe(Math.max(length, room, 1024));
      this.#held.copy(grown, 0, 0, this.#heldLength);
      this.#held = grown;
    }
    bytes.copy(this.#held, this.#heldLength, at, at + count);
    this.#heldLength = length;
  }

  /**
   * Continues scanning the packet at `start`, of which `length` bytes are available. Returns true if it is complete, in
   * which case {@link #need} is its total size.
   */
  #isComplete(bytes: Buffer, start: number, length: number): boolean {
    while (length >= this.#need) {
      switch (this.#stage) {
        case Stage.head:
          rejectForeign(bytes.readInt32BE(start));
          this.#need += this.#checked(bytes.readInt32BE(start + HEAD_BYTES - 4), this.#limit, "data") + 4;
          this.#stage = Stage.count;
          break;
        case Stage.count: {
          const count = bytes.readInt32BE(start + this.#need - 4);
          if (count <= 0) return true;
          if (count > AUTHINFO_COUNT_MAX) {
            throw new JuteError(`${count} ids in the authinfo of a packet (limit ${AUTHINFO_COUNT_MAX})`);
          }
          this.#stringsLeft = 2 * count;
          this.#need += 4;
          this.#stage = Stage.string;
          break;
        }
        case Stage.string: {
          // All identities together get the same allowance as the data, which exceeds a client's frame limit.
          const left = HEAD_BYTES + 2 * this.#limit - this.#need;
          this.#need += this.#checked(bytes.readInt32BE(start + this.#need - 4), left, "id");
          if (--this.#stringsLeft > 0) this.#need += 4;
          else this.#stage = Stage.end;
          break;
        }
        default:
          return true;
      }
    }
    return false;
  }

  #checked(length: number, max: number, what: string): number {
    if (length >= -1 && length <= max) return Math.max(0, length);
    throw new (length > 0 ? DisallowedError : JuteError)(
      `Unreasonable length = ${length} of the ${what} of a packet (limit ${max} bytes)`,
    );
  }

  #read(bytes: Buffer, start: number): QuorumPacket {
    this.#stage = Stage.head;
    this.#need = HEAD_BYTES;
    this.#limit = this.#dataBytesMax;
    const reader = this.#reader;
    reader.reset(bytes);
    reader.position = start;
    const type = reader.readInt();
    const zxid = reader.readZxid();
    const data = reader.readBuffer();
    return { type, zxid, data, authinfo: AUTHINFO.read(reader) };
  }

  #takeSnapshot(): void {
    if (this.#at === this.#chunk.length) return;
    const rest = this.#chunk.subarray(this.#at);
    const used = this.#taker!.take(rest);
    if (used === undefined) {
      this.#chunk = EMPTY;
      this.#at = 0;
      return;
    }
    this.#at += used;
    this.#mode = "signature";
    this.#taker = undefined;
  }

  #readSignature(): typeof SNAPSHOT_END | undefined {
    const count = Math.min(SIGNATURE.length - this.#signatureRead, this.#chunk.length - this.#at);
    const end = this.#at + count;
    if (
      SIGNATURE.compare(this.#chunk, this.#at, end, this.#signatureRead, this.#signatureRead + count) !== 0
    ) {
      throw new JuteError("the snapshot is not followed by its signature");
    }
    this.#at = end;
    this.#signatureRead += count;
    if (this.#signatureRead < SIGNATURE.length) return undefined;
    this.#mode = "packets";
    return SNAPSHOT_END;
  }
}

/** Throws if the type field is really the start of another protocol, in which case the stream is unreadable. */
function rejectForeign(type: number): void {
  const foreign = foreignHello(type);
  if (foreign !== undefined) throw new JuteError(foreign);
}
