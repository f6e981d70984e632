// The package `kerberos` can verify a ticket, but its server side cannot wrap or unwrap, which SASL needs once each.
// This file recovers the key of the context from the two tokens that the library has already verified and made.
import { timingSafeEqual } from "node:crypto";
import { type Asn1, bytesOf, numberOf, partsOf } from "../tls/stores/asn1.ts";
import { AesKey } from "./aes-key.ts";
import type { KeytabEntry } from "./keytab.ts";
import { field, readMessage } from "./tokens.ts";

/** Key usage numbers (RFC 4120, 7.5.1 and RFC 4121, 2). */
const USAGE = { ticket: 2, authenticator: 11, reply: 12, acceptorWrap: 22, initiatorWrap: 24 } as const;

/** Field numbers of the messages in RFC 4120, 5. */
const REQUEST = { ticket: 3, authenticator: 4 } as const;
const TICKET = { encrypted: 3, sessionKey: 1 } as const;
const AUTHENTICATOR = { subkey: 6, sequence: 7 } as const;
const REPLY = { encrypted: 2, subkey: 2, sequence: 3 } as const;
const ENCRYPTED = { type: 0, cipher: 2 } as const;

/** The header of a wrap token (RFC 4121, 4.2.6.2). */
const FLAG = { fromAcceptor: 1, sealed: 2, acceptorSubkey: 4 } as const;
const OFFSET = { flags: 2, extraCount: 4, rotation: 6, sequence: 12 } as const;
const HEADER_BYTES = 16;

/** The server's end of an established Kerberos context, good for the first message in each direction. */
export class SecurityContext {
  readonly #key: AesKey;
  readonly #flags: number;
  readonly #ownSequence: number;
  readonly #peerSequence: number;

  /**
   * @param request the client's AP-REQ, which the Kerberos library has accepted
   * @param reply the library's AP-REP; undefined if the client did not ask for mutual authentication
   * @throws Error if the ticket is for none of the keys, or does not use AES
   */
  constructor(keys: readonly KeytabEntry[], request: Buffer, reply: Buffer | undefined) {
    const fields = readMessage(request);
    const sessionKey = sessionKeyOf(partsOf(field(fields, REQUEST.ticket))[0], keys);
    const authenticator = decrypt(sessionKey, USAGE.authenticator, field(fields, REQUEST.authenticator));
    const replied = reply && decrypt(sessionKey, USAGE.reply, field(readMessage(reply), REPLY.encrypted));
    const acceptorSubkey = replied && field(replied, REPLY.subkey);
    const subkey = acceptorSubkey ?? field(authenticator, AUTHENTICATOR.subkey);
    this.#key = subkey === undefined ? sessionKey : keyOf(subkey);
    this.#flags = acceptorSubkey === undefined ? 0 : FLAG.acceptorSubkey;
    this.#peerSequence = sequenceOf(field(authenticator, AUTHENTICATOR.sequence));
    // Without a reply, both directions start at the client's number, as in MIT Kerberos and Java.
    this.#ownSequence =
      replied === undefined ? this.#peerSequence : sequenceOf(field(replied, REPLY.sequence));
  }

  /** Signs a message for the client. */
  wrap(message: Uint8Array): Buffer {
    const header = headerOf(this.#flags | FLAG.fromAcceptor, this.#ownSequence);
    const checksum = this.#key.checksum(USAGE.acceptorWrap, Buffer.concat([message, header]));
    header.writeUInt16BE(checksum.length, OFFSET.extraCount);
    return Buffer.concat([header, message, checksum]);
  }

  /** Returns the client's message, or undefined if the token is not the client's first one in this context. */
  unwrap(bytes: Uint8Array): Buffer | undefined {
    if (bytes.length <= HEADER_BYTES) return undefined;
    const token = Buffer.from(bytes);
    const sealed = token[OFFSET.flags]! & FLAG.sealed;
    const extraCount = token.readUInt16BE(OFFSET.extraCount);
    const body = rotateLeft(token.subarray(HEADER_BYTES), token.readUInt16BE(OFFSET.rotation));
    const header = headerOf(this.#flags | sealed, this.#peerSequence);
    const received = token.subarray(0, HEADER_BYTES).fill(0, OFFSET.extraCount, OFFSET.rotation + 2);
    if (!received.equals(header)) return undefined;
    return sealed === 0 ? this.#verify(header, body, extraCount) : this.#unseal(header, body, extraCount);
  }

  #verify(header: Buffer, body: Buffer, checksumBytes: number): Buffer | undefined {
    const message = body.subarray(0, -checksumBytes);
    const checksum = body.subarray(message.length);
    const expected = this.#key.checksum(USAGE.initiatorWrap, Buffer.concat([message, header]));
    return checksum.length === expected.length && timingSafeEqual(checksum, expected) ? message : undefined;
  }

  /** RFC 4752 asks for a token that is only signed, but some clients encrypt it, and Java accepts that. */
  #unseal(header: Buffer, body: Buffer, fillerBytes: number): Buffer | undefined {
    const plain = this.#key.decrypt(USAGE.initiatorWrap, body);
    header.writeUInt16BE(fillerBytes, OFFSET.extraCount);
    return plain?.subarray(-HEADER_BYTES).equals(header)
      ? plain.subarray(0, -HEADER_BYTES - fillerBytes)
      : undefined;
  }
}

function sessionKeyOf(ticket: Asn1 | undefined, keys: readonly KeytabEntry[]): AesKey {
  const encrypted = field(ticket, TICKET.encrypted);
  const type = numberOf(field(encrypted, ENCRYPTED.type));
  for (const entry of keys) {
    if (entry.type !== type) continue;
    const plain = decrypt(new AesKey(type, entry.key), USAGE.ticket, encrypted);
    if (plain !== undefined) return keyOf(field(plain, TICKET.sessionKey));
  }
  throw new Error("the server's principal cannot decrypt ticket data with any of its keys");
}

function decrypt(key: AesKey, usage: number, encrypted: Asn1 | undefined): Asn1 | undefined {
  const plain = key.decrypt(usage, bytesOf(field(encrypted, ENCRYPTED.cipher)));
  return plain === undefined ? undefined : readMessage(plain);
}

function keyOf(key: Asn1 | undefined): AesKey {
  return new AesKey(numberOf(field(key, 0)), bytesOf(field(key, 1)));
}

/** Some libraries encode this unsigned number as a negative one. */
function sequenceOf(value: Asn1 | undefined): number {
  if (value === undefined) return 0;
  const bytes = bytesOf(value);
  return bytes.readIntBE(0, bytes.length) >>> 0;
}

function headerOf(flags: number, sequence: number): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.set([0x05, 0x04, flags, 0xff]);
  header.writeUInt32BE(sequence, OFFSET.sequence);
  return header;
}

function rotateLeft(bytes: Buffer, count: number): Buffer {
  const at = count % bytes.length;
  return Buffer.concat([bytes.subarray(at), bytes.subarray(0, at)]);
}
