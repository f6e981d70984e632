import { PacketType } from "../../src/core/zab/packets.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import { zxidFromHalves } from "../../src/protocol/zxid.ts";

/** A QuorumPacket observed on the network. */
export interface SeenPacket {
  readonly type: number;
  readonly zxid: Zxid;
  readonly data: Uint8Array | null;
  /** The stream offset at which the packet ends. */
  readonly endsAt: number;
}

const NO_BYTES = Buffer.alloc(0);
/** The signature that ends a SNAP stream: a length-prefixed string of ten bytes. */
const SIGNATURE = Buffer.from("\0\0\0\x0aBenWasHere", "latin1");
const HEAD_BYTES = 16;
/** The first four bytes of a SASL packet. No packet type and no length of a notification looks like them. */
const SASL_START = 0x5f243501;

function isSaslPacket(bytes: Buffer): boolean {
  return bytes.length >= 4 && bytes.readInt32BE(0) === SASL_START;
}

/** The length of the SASL packet at the start of `bytes`, or undefined while it is incomplete. */
function saslPacketLength(bytes: Buffer): number | undefined {
  if (bytes.length < HEAD_BYTES) return undefined;
  const length = HEAD_BYTES + Math.max(0, bytes.readInt32BE(12));
  return bytes.length < length ? undefined : length;
}

/** Splits one direction of a quorum connection into packets, without using the production decoder. Skips snapshots. */
export class QuorumStreamTap {
  readonly #seen: (packet: SeenPacket) => void;
  #rest = NO_BYTES;
  #offset = 0;
  #isSnapshot = false;

  constructor(seen: (packet: SeenPacket) => void) {
    this.#seen = seen;
  }

  push(chunk: Uint8Array): void {
    const view = Buffer.isBuffer(chunk) ? chunk : Buffer.from(chunk);
    let bytes = this.#rest.length === 0 ? view : Buffer.concat([this.#rest, view]);
    for (;;) {
      const length = this.#isSnapshot ? this.#snapshotLength(bytes) : this.#packetLength(bytes);
      if (length === undefined) break;
      this.#offset += length;
      if (this.#isSnapshot) this.#isSnapshot = false;
      else if (!isSaslPacket(bytes)) this.#take(bytes);
      bytes = length === bytes.length ? NO_BYTES : bytes.subarray(length);
    }
    if (this.#isSnapshot && bytes.length > SIGNATURE.length) {
      this.#offset += bytes.length - SIGNATURE.length;
      bytes = bytes.subarray(bytes.length - SIGNATURE.length);
    }
    this.#rest = bytes.length === 0 ? NO_BYTES : Buffer.from(bytes);
  }

  #snapshotLength(bytes: Buffer): number | undefined {
    const at = bytes.indexOf(SIGNATURE);
    return at < 0 ? undefined : at + SIGNATURE.length;
  }

  #packetLength(bytes: Buffer): number | undefined {
    if (isSaslPacket(bytes)) return saslPacketLength(bytes);
    if (bytes.length < HEAD_BYTES + 4) return undefined;
    let at = HEAD_BYTES + Math.max(0, bytes.readInt32BE(12));
    if (bytes.length < at + 4) return undefined;
    const ids = bytes.readInt32BE(at);
    at += 4;
    for (let i = 0; i < ids * 2; i++) {
      if (bytes.length < at + 4) return undefined;
      at += 4 + Math.max(0, bytes.readInt32BE(at));
    }
    return bytes.length < at ? undefined : at;
  }

  #take(bytes: Buffer): void {
    const type = bytes.readInt32BE(0);
    const length = bytes.readInt32BE(12);
    this.#isSnapshot = type === PacketType.SNAP;
    this.#seen({
      type,
      zxid: zxidFromHalves(bytes.readInt32BE(4), bytes.readInt32BE(8)),
      data: length < 0 ? null : bytes.subarray(HEAD_BYTES, HEAD_BYTES + length),
      endsAt: this.#offset,
    });
  }
}

/** A vote observed on the network (quorum-protocol 2.1). */
export interface SeenNotification {
  /** 0 LOOKING, 1 FOLLOWING, 2 LEADING, 3 OBSERVING. */
  readonly state: number;
  readonly leader: number;
  readonly zxid: Zxid;
  readonly round: number;
  readonly peerEpoch: number;
}

/** Splits one direction of an election connection into notifications. The dialer's stream starts with a greeting. */
export class ElectionStream {
  readonly #seen: (notification: SeenNotification) => void;
  #isIntroduced: boolean;
  #rest = NO_BYTES;

  constructor(isDialer: boolean, seen: (notification: SeenNotification) => void) {
    this.#isIntroduced = !isDialer;
    this.#seen = seen;
  }

  push(chunk: Uint8Array): void {
    let bytes = Buffer.concat([this.#rest, chunk]);
    for (;;) {
      if (isSaslPacket(bytes)) {
        const length = saslPacketLength(bytes);
        if (length === undefined) break;
        bytes = bytes.subarray(length);
        continue;
      }
      const lengthAt = this.#isIntroduced ? 0 : HEAD_BYTES;
      if (bytes.length < lengthAt + 4) break;
      const end = lengthAt + 4 + bytes.readInt32BE(lengthAt);
      if (bytes.length < end) break;
      if (this.#isIntroduced) this.#take(bytes.subarray(4, end));
      this.#isIntroduced = true;
      bytes = bytes.subarray(end);
    }
    this.#rest = bytes;
  }

  #take(bytes: Buffer): void {
    this.#seen({
      state: bytes.readInt32BE(0),
      leader: Number(bytes.readBigInt64BE(4)),
      zxid: Number(bytes.readBigInt64BE(12)) as Zxid,
      round: Number(bytes.readBigInt64BE(20)),
      peerEpoch: Number(bytes.readBigInt64BE(28)),
    });
  }
}
