import { Buffer } from "node:buffer";
import { Int64 } from "../../protocol/int64.ts";
import { JuteError, JuteReader } from "../../protocol/jute-reader.ts";
import { vector } from "../../protocol/record.ts";
import { ACL, type StatPersisted } from "../../protocol/records/data.ts";
import { isExactZxid, type Zxid, zxidFromHalves } from "../../protocol/zxid.ts";
import { ADLER_START, adlerOf } from "../checksum.ts";
import {
  BINARY_DIGEST_VERSION,
  END_MARK,
  LAST_ZXID_BYTES,
  SEAL_BYTES,
  SNAPSHOT_HEADER_BYTES,
  SNAPSHOT_MAGIC,
  SNAPSHOT_VERSION,
  TruncatedSnapshotError,
} from "./snapshot-format.ts";
import type { SnapshotSink } from "./snapshot-port.ts";

/** The snapshot has a newer format. This is not corruption, so recovery must not fall back to an older snapshot. */
export class NewerSnapshotError extends Error {
  override readonly name = "NewerSnapshot";
}

const ACLS = vector(ACL);
/** The size of the fixed fields that end a node: its ACL id and its StatPersisted. */
export const NODE_END_BYTES = 8 + 60;
/** An upper bound on what follows the first seal: the digest section, possibly in text form, and the last zxid. */
const END_BYTES_MAX = 4096;
/** The highest plausible future format version. A higher number counts as corruption, so an older snapshot is tried. */
const NEWER_VERSION_MAX = 15;
/** How many bytes of a new chunk are first joined to the previous chunk's leftover, to try to complete it. */
const JOIN_BYTES = 4096;
/**
 * The size limit of a path or data field, which bounds how much a corrupt length makes us buffer. It is generous
 * because `jute.maxbuffer` may have been higher when the znode was written, and that znode must stay readable.
 */
export const SNAPSHOT_FIELD_BYTES_MAX: number = 128 * 1024 * 1024;
/** An ACL that still cannot be decoded from this many bytes is considered corrupt. */
const ACL_BYTES_MAX = 16 * 1024 * 1024;

/** The most sessions or ACLs in a snapshot, which is the capacity of a V8 Map. It also rejects garbage input early. */
const ENTRIES_MAX = 2 ** 24;

const EMPTY = Buffer.alloc(0);

type Part = "header" | "sessions" | "ACL map" | "nodes" | "first seal" | "end";

export interface SnapshotDecoderOptions {
  readonly fieldBytesMax?: number | undefined;
  /** Whether this is the form sent between servers: only sessions, ACLs and nodes, with no header, seals or trailer. */
  readonly isBare?: boolean;
  /** What happens to a znode whose data exceeds the limit. With "buffer", the caller must watch `excess`. */
  readonly oversized?: "reject" | "skip" | "buffer";
}

/**
 * Decodes an uncompressed snapshot from chunks of any size and streams its contents to a sink, so neither the file nor
 * a second tree is held in memory. The sink's contents are valid only after `finish` succeeds (or `take` reports the
 * end of a bare stream), so each attempt needs a fresh sink. Throws a JuteError for malformed input.
 */
export class SnapshotDecoder {
  readonly #sink: SnapshotSink;
  readonly #fieldBytesMax: number;
  readonly #isBare: boolean;
  readonly #oversized: NonNullable<SnapshotDecoderOptions["oversized"]>;
  readonly #reader: JuteReader;
  #excess: JuteError | undefined;
  /** The remaining bytes of a skipped znode. They are only added to the checksum. */
  #skipLeft = 0;
  /** The start of an incomplete item, left over from the previous chunk. */
  #rest: Buffer = EMPTY;
  /** The memory of `#rest`, with room to grow. It is reused, or large znodes would each leave copies as garbage. */
  #restMemory: Buffer = this.#rest;
  /** The size that `#rest` must reach before decoding is worth retrying, or 0 if unknown. */
  #restNeeded = 0;
  /** The buffer currently being decoded. */
  #input: Buffer = this.#rest;
  /** How many bytes of {@link #input} have been added to the checksum. */
  #absorbed = 0;
  #part: Part = "header";
  /** The number of sessions or ACLs left in the current section. Undefined until its count has been read. */
  #count: number | undefined;
  #checksum = ADLER_START;
  #lastZxid: Zxid | undefined;

  constructor(sink: SnapshotSink, options: SnapshotDecoderOptions = {}) {
    this.#sink = sink;
    this.#isBare = options.isBare ?? false;
    if (this.#isBare) this.#part = "sessions";
    this.#fieldBytesMax = Math.max(options.fieldBytesMax ?? 0, SNAPSHOT_FIELD_BYTES_MAX);
    this.#oversized = options.oversized ?? "reject";
    // The lengths in a znode are checked before it is read, and an ACL has its own limit.
    this.#reader = new JuteReader(this.#input, 2 ** 31 - 1);
  }

  /** The error with which the first oversized znode would have been rejected. It is set as soon as its length is read. */
  get excess(): JuteError | undefined {
    return this.#excess;
  }

  /** The last-zxid section, if the file has one; known after {@link finish}. */
  get lastZxid(): Zxid | undefined {
    return this.#lastZxid;
  }

  /** Decodes the next chunk. The caller may reuse the buffer afterwards. */
  push(bytes: Uint8Array): void {
    const chunk = asBuffer(bytes);
    const from = this.#finishRest(chunk);
    const used = this.#consume(chunk.subarray(from));
    this.#keep(chunk.subarray(from + used));
    if (this.#part === "end" && this.#rest.length > END_BYTES_MAX) {
      throw new JuteError(`more than ${END_BYTES_MAX} bytes follow the nodes of the snapshot`);
    }
  }

  /**
   * Like {@link push}, for a bare stream that is followed by other data. If the snapshot ends in this chunk, returns
   * how many bytes belonged to it. Otherwise returns undefined.
   */
  take(bytes: Uint8Array): number | undefined {
    const chunk = asBuffer(bytes);
    const from = this.#finishRest(chunk);
    const used = this.#part === "end" ? from : from + this.#consume(chunk.subarray(from));
    if (this.#part === "end") return used;
    this.#keep(chunk.subarray(used));
    return undefined;
  }

  /** Appends to `#rest`. Its buffer grows by doubling, because a large znode can arrive in many small chunks. */
  #keep(left: Buffer): void {
    const before = this.#rest.length;
    const length = before + left.length;
    if (length > this.#restMemory.length) {
      const memory = Buffer.allocUnsafe(length * 2);
      this.#rest.copy(memory);
      this.#restMemory = memory;
    }
    left.copy(this.#restMemory, before);
    this.#rest = this.#restMemory.subarray(0, length);
  }

  /**
   * Completes the item left over from the previous chunk, copying as little of `chunk` as possible. Returns the
   * offset in `chunk` at which to continue, or its length if the item is still incomplete.
   */
  #finishRest(chunk: Buffer): number {
    const rest = this.#rest;
    if (rest.length === 0 || this.#part === "end") return 0;
    if (rest.length < this.#restNeeded) {
      const missing = chunk.subarray(0, this.#restNeeded - rest.length);
      this.#keep(missing);
      if (this.#rest.length === this.#restNeeded) {
        this.#consume(this.#rest);
        this.#rest = EMPTY;
      }
      return missing.length;
    }
    for (let take = JOIN_BYTES; ; take *= 8) {
      const joined = Buffer.concat([rest, chunk.subarray(0, take)]);
      const used = this.#consume(joined);
      const isDone = used >= rest.length;
      this.#rest = this.#restMemory = isDone ? EMPTY : joined.subarray(used);
      if (isDone) return used - rest.length;
      if (take >= chunk.length) return chunk.length;
    }
  }

  /** Decodes all complete items in `input` and returns the number of bytes consumed. */
  #consume(input: Buffer): number {
    // The chunk was buffered in `#rest`. Decoding now would reset the count of bytes that the partial item still needs.
    if (input.length === 0) return 0;
    this.#input = input;
    this.#reader.reset(input);
    this.#absorbed = 0;
    while (this.#part !== "end" && this.#readPart());
    const used = this.#reader.position;
    this.#absorb(used);
    return used;
  }

  /** Marks the end of the input. Verifies that the snapshot is complete and checks its remaining seals. */
  finish(): void {
    if (this.#part !== "end") throw new TruncatedSnapshotError(`the snapshot ends inside its ${this.#part}`);
    this.#readEnd();
  }

  #absorb(end: number): void {
    if (end <= this.#absorbed || this.#isBare) return;
    this.#checksum = adlerOf(this.#input.subarray(this.#absorbed, end), this.#checksum);
    this.#absorbed = end;
  }

  /** Decodes the available part of the current section. Returns true if it finished and moved to the next section. */
  #readPart(): boolean {
    switch (this.#part) {
      case "header":
        return this.#readHeader() && this.#advanceTo("sessions");
      case "sessions":
        return this.#readSessions() && this.#advanceTo("ACL map");
      case "ACL map":
        return this.#readAcls() && this.#advanceTo("nodes");
      case "nodes":
        return this.#readNodes() && this.#advanceTo(this.#isBare ? "end" : "first seal");
      case "first seal":
        return this.#readSeal("first seal") && this.#advanceTo("end");
      case "end":
        return false;
    }
  }

  #advanceTo(part: Part): true {
    this.#part = part;
    this.#count = undefined;
    return true;
  }

  #readHeader(): boolean {
    if (this.#reader.remaining < SNAPSHOT_HEADER_BYTES) return false;
    const magic = this.#reader.readInt();
    const version = this.#reader.readInt();
    this.#reader.readLong();
    if (magic !== SNAPSHOT_MAGIC)
      throw new JuteError(`it starts with 0x${(magic >>> 0).toString(16)}, not with ZKSN`);
    if (version > SNAPSHOT_VERSION && version <= NEWER_VERSION_MAX) {
      throw new NewerSnapshotError(
        `it has format version ${version}; this server supports ${SNAPSHOT_VERSION}`,
      );
    }
    if (version !== SNAPSHOT_VERSION) throw new JuteError(`format version ${version} is not supported`);
    return true;
  }

  #readSessions(): boolean {
    if (!this.#readCount()) return false;
    for (; this.#count! > 0; this.#count!--) {
      if (this.#reader.remaining < 12) return false;
      const id = this.#reader.readInt64();
      this.#sink.session(id, this.#reader.readInt());
    }
    return true;
  }

  #readAcls(): boolean {
    if (!this.#readCount()) return false;
    for (; this.#count! > 0; this.#count!--) {
      const start = this.#reader.position;
      if (this.#reader.remaining < 12) return false;
      let aclId: number;
      let acl: readonly ACL[];
      try {
        aclId = this.#reader.readLong();
        acl = ACLS.read(this.#reader) ?? [];
      } catch (error) {
        // The ACL may simply continue in the next chunk, so rewind and wait for more bytes.
        if (!(error instanceof JuteError) || this.#input.length - start > ACL_BYTES_MAX) throw error;
        this.#reader.position = start;
        return false;
      }
      this.#sink.acl(aclId, acl);
    }
    return true;
  }

  #readCount(): boolean {
    if (this.#count !== undefined) return true;
    if (this.#reader.remaining < 4) return false;
    this.#count = this.#reader.readInt();
    if (this.#count < 0 || this.#count > ENTRIES_MAX)
      throw new JuteError(
        `${this.#count} as the number of entries of the ${this.#part} (0 to ${ENTRIES_MAX})`,
      );
    return true;
  }

  #readNodes(): boolean {
    const reader = this.#reader;
    const sink = this.#sink;
    while (this.#isNodeComplete()) {
      const path = reader.readString()!;
      if (path === END_MARK) return true;
      const data = reader.readBuffer();
      const at = reader.position;
      reader.position = at + NODE_END_BYTES;
      sink.node(path, data, longAt(this.#input, at), statAt(this.#input, at + 8));
      if (sink.encodedNodes !== undefined) reader.position = sink.encodedNodes(this.#input, reader.position);
    }
    return false;
  }

  /** Whether the next node, or the end marker, is fully buffered. Throws if a length exceeds the limit. */
  #isNodeComplete(): boolean {
    if (this.#skipLeft > 0) {
      const skipped = Math.min(this.#skipLeft, this.#reader.remaining);
      this.#reader.position += skipped;
      this.#skipLeft -= skipped;
    }
    const { position, remaining } = this.#reader;
    this.#restNeeded = 0;
    if (remaining < 5) return false;
    const input = this.#input;
    const pathBytes = input.readInt32BE(position);
    if (pathBytes < 0 || pathBytes > this.#fieldBytesMax) throw this.#unreasonable(pathBytes);
    if (pathBytes === 1 && input[position + 4] === END_MARK.charCodeAt(0)) return true;
    if (remaining < 8 + pathBytes) return false;
    const dataBytes = input.readInt32BE(position + 4 + pathBytes);
    if (dataBytes < -1) throw this.#unreasonable(dataBytes);
    const needed = 8 + pathBytes + Math.max(0, dataBytes) + NODE_END_BYTES;
    if (dataBytes > this.#fieldBytesMax) {
      this.#excess ??= this.#unreasonable(dataBytes);
      if (this.#oversized === "reject") throw this.#excess;
      if (this.#oversized === "skip") {
        this.#skipLeft = needed;
        return this.#isNodeComplete();
      }
    }
    if (remaining >= needed) return true;
    this.#restNeeded = needed;
    return false;
  }

  #unreasonable(length: number): JuteError {
    return new JuteError(`Unreasonable length = ${length} in the nodes (limit ${this.#fieldBytesMax} bytes)`);
  }

  #readSeal(what: string): boolean {
    if (this.#reader.remaining < SEAL_BYTES) return false;
    this.#absorb(this.#reader.position);
    const expected = this.#checksum;
    const high = this.#reader.readInt();
    const low = this.#reader.readInt() >>> 0;
    const mark = this.#reader.readString();
    if (high === 0 && low === expected && mark === END_MARK) return true;
    throw new JuteError(
      `the ${what} does not match the bytes before it (0x${low.toString(16)}, 0x${expected.toString(16)})`,
    );
  }

  /** Reads the optional trailing sections, identified by their size: 0, 33, 21 or 54 bytes (storage-formats 3.3). */
  #readEnd(): void {
    const reader = this.#reader;
    this.#input = this.#rest;
    reader.reset(this.#rest);
    this.#absorbed = 0;
    if (reader.remaining !== 0 && reader.remaining !== LAST_ZXID_BYTES) {
      const zxid = reader.readZxid();
      const version = reader.readInt();
      const treeDigest =
        version >= BINARY_DIGEST_VERSION ? reader.readInt64() : parseOldDigest(reader.readString());
      this.#requireSeal("seal of the digest");
      this.#sink.digest({ zxid, version, treeDigest });
    }
    if (reader.remaining !== 0) {
      this.#lastZxid = reader.readZxid();
      this.#requireSeal("seal of the last zxid");
    }
    if (reader.remaining !== 0)
      throw new JuteError(`${reader.remaining} bytes follow the end of the snapshot`);
  }

  #requireSeal(what: string): void {
    if (!this.#readSeal(what)) throw new JuteError(`the ${what} is cut off`);
  }
}

/**
 * Decodes a StatPersisted: long czxid, mzxid, ctime, mtime; int version, cversion, aversion; long ephemeralOwner,
 * pzxid. Startup reads millions of these, so there are no bounds checks. All 60 bytes must be present.
 */
function statAt(bytes: Buffer, at: number): StatPersisted {
  return {
    czxid: zxidAt(bytes, at),
    mzxid: zxidAt(bytes, at + 8),
    ctime: longAt(bytes, at + 16),
    mtime: longAt(bytes, at + 24),
    version: intAt(bytes, at + 32),
    cversion: intAt(bytes, at + 36),
    aversion: intAt(bytes, at + 40),
    ephemeralOwner: int64At(bytes, at + 44),
    pzxid: zxidAt(bytes, at + 52),
  };
}

function intAt(bytes: Buffer, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

/** Reads an int64 as a number. */
export function longAt(bytes: Buffer, at: number): number {
  return intAt(bytes, at) * 0x1_0000_0000 + (intAt(bytes, at + 4) >>> 0);
}

function int64At(bytes: Buffer, at: number): Int64 {
  const hi = intAt(bytes, at);
  const lo = intAt(bytes, at + 4);
  return hi === 0 && lo === 0 ? Int64.ZERO : new Int64(hi, lo);
}

function zxidAt(bytes: Buffer, at: number): Zxid {
  const zxid = zxidFromHalves(intAt(bytes, at), intAt(bytes, at + 4));
  if (!isExactZxid(zxid))
    throw new JuteError(`a zxid of 0x${bytes.toString("hex", at, at + 8)} in a node's stat`);
  return zxid;
}

/** Digests below version 2 were hex text. */
function parseOldDigest(text: string | null): Int64 {
  if (text === null || !/^[0-9a-fA-F]{1,16}$/.test(text))
    throw new JuteError("a digest of the old form that is not hex");
  return Int64.fromHex(text);
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
