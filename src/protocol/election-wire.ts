import { Buffer } from "node:buffer";
import { parseDecimal } from "../base/decimal.ts";
import { hostAndPort } from "../base/hosts.ts";
import type { Endpoint } from "../base/ports.ts";
import { foreignHello } from "./foreign-hello.ts";
import { FRAME_HEADER_BYTES, FrameLengthError, FrameReader } from "./frame.ts";
import { JuteReader } from "./jute-reader.ts";
import { JuteWriter } from "./jute-writer.ts";

/** The first message on an election connection, sent by the side that connects (quorum-protocol 1.3). */
export interface InitialMessage {
  /** The sender's server id. */
  readonly sid: number;
  /** The sender's election addresses. Empty if it is older than ZooKeeper 3.5 or lists only wildcard addresses. */
  readonly addresses: readonly Endpoint[];
}

/** Thrown for a malformed initial message or frame. The connection must be closed. */
export class ElectionWireError extends Error {
  override readonly name = "ElectionWireError";
}

/** The maximum size of a notification's payload. */
export const NOTIFICATION_BYTES_MAX = 512 * 1024;
/** The maximum size of the address list in an initial message. */
export const ADDRESS_BYTES_MAX = 2048;

const VERSION_1 = -65_536;
const VERSION_2 = -65_535;
const HEADER_BYTES = 20;
/** The high half of the id sent by an observer that has none. It cannot be dialed back (quorum-protocol 1.3). */
const NO_SID_HI = 0x7fff_ffff;

/**
 * Encodes the initial message. Send it in a single write, because Apache reads the addresses with a single call.
 * Version 1 carries only the first address. Version 2, for `multiAddress.enabled`, carries all of them, but servers
 * before 3.6 do not understand it (ZOOKEEPER-3720).
 */
export function encodeInitialMessage(
  sid: number,
  addresses: readonly Endpoint[],
  version: 1 | 2,
): Uint8Array {
  const listed = version === 1 ? addresses.slice(0, 1) : addresses;
  const text = Buffer.from(listed.map(({ host, port }) => hostAndPort(host, port)).join("|"));
  const writer = new JuteWriter(HEADER_BYTES + text.length);
  writer.writeLong(version === 1 ? VERSION_1 : VERSION_2);
  writer.writeLong(sid);
  writer.writeBuffer(text);
  return writer.take(0);
}

/** Prefixes a notification's payload with its length, so that both can be sent in a single write. */
export function encodeElectionFrame(payload: Uint8Array): Uint8Array {
  const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + payload.length);
  frame.writeInt32BE(payload.length, 0);
  frame.set(payload, FRAME_HEADER_BYTES);
  return frame;
}

/**
 * Decodes an initial message at the start of `bytes`. Returns the message and its length in bytes, or undefined if it
 * is incomplete. Throws {@link ElectionWireError} as soon as the available bytes are invalid.
 */
export function decodeInitialMessage(bytes: Uint8Array): readonly [InitialMessage, number] | undefined {
  const reader = new JuteReader(bytes, ADDRESS_BYTES_MAX);
  if (reader.remaining < 8) return undefined;
  const foreign = foreignHello(reader.readInt());
  if (foreign !== undefined) throw new ElectionWireError(foreign);
  reader.position = 0;
  const version = readLong(reader);
  if (version >= 0) return [{ sid: version, addresses: [] }, 8]; // Servers before 3.5 send only their id.
  if (version !== VERSION_1 && version !== VERSION_2) {
    throw new ElectionWireError(`an initial message of version ${version}`);
  }
  if (reader.remaining < HEADER_BYTES - 8) return undefined;
  const sid = readLong(reader);
  const length = reader.readInt();
  if (length < 1 || length > ADDRESS_BYTES_MAX) {
    throw new ElectionWireError(`an initial message with ${length} bytes of addresses`);
  }
  if (reader.remaining < length) return undefined;
  const text = Buffer.from(bytes.buffer, bytes.byteOffset + HEADER_BYTES, length).toString("utf8");
  return [{ sid, addresses: text.split("|").map(parseAddress).filter(isDialable) }, HEADER_BYTES + length];
}

function readLong(reader: JuteReader): number {
  const { hi, lo } = reader.readInt64();
  const value = hi * 0x1_0000_0000 + (lo >>> 0);
  if (hi === NO_SID_HI) throw new ElectionWireError("an observer without an id: give it a myid of its own");
  if (!Number.isSafeInteger(value)) throw new ElectionWireError("an initial message with a sid out of range");
  return value;
}

function parseAddress(text: string): Endpoint {
  const [, bracketed, plain, portText = ""] = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d+)$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  const port = parseDecimal(portText);
  if (host === undefined || port === undefined || port > 65_535) {
    throw new ElectionWireError(
      `an initial message with a badly formed address: ${JSON.stringify(text.slice(0, 200))}`,
    );
  }
  return { host, port };
}

/** Whether the address can be dialed. A wildcard address does not say where the sender is. */
function isDialable({ host, port }: Endpoint): boolean {
  return port !== 0 && host !== "0.0.0.0" && !/^[0:]*$/.test(host);
}

/**
 * Parses an election connection's incoming bytes: an initial message if this side accepted the connection, followed by
 * notifications. After pushing a chunk, call {@link initial} until it has returned the message, then {@link next}. Both
 * throw {@link ElectionWireError} on invalid input.
 */
export class ElectionWireReader {
  readonly #frames = new FrameReader(NOTIFICATION_BYTES_MAX);
  /** The bytes of the initial message received so far. Undefined once it is complete, or if none is expected. */
  #start: Buffer | undefined;

  constructor(awaitsInitial: boolean) {
    if (awaitsInitial) this.#start = Buffer.alloc(0);
  }

  push(chunk: Uint8Array): void {
    if (this.#start === undefined) this.#frames.push(chunk);
    else this.#start = Buffer.concat([this.#start, chunk]);
  }

  /** Returns the initial message once, when it is complete, and undefined otherwise. */
  initial(): InitialMessage | undefined {
    if (this.#start === undefined) return undefined;
    const decoded = decodeInitialMessage(this.#start);
    if (decoded === undefined) return undefined;
    const [message, bytes] = decoded;
    this.#frames.push(this.#start.subarray(bytes));
    this.#start = undefined;
    return message;
  }

  /** The next notification's payload; it may be a view into the chunk. */
  next(): Uint8Array | undefined {
    if (this.#start !== undefined) return undefined;
    try {
      const payload = this.#frames.next();
      if (payload?.length === 0) throw new ElectionWireError("a notification of 0 bytes");
      return payload;
    } catch (error) {
      if (error instanceof FrameLengthError)
        throw new ElectionWireError(foreignHello(error.length) ?? `a notification of ${error.length} bytes`);
      throw error;
    }
  }
}
