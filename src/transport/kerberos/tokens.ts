// The framing of Kerberos messages as GSS-API tokens (RFC 4121, 4.1), and access to their fields (RFC 4120, 5).
import { type Asn1, numberOf, partsOf, readAsn1 } from "../tls/stores/asn1.ts";
import { integer, octetString, sequence, tagged, writeAsn1 } from "../tls/stores/asn1-write.ts";

const KERBEROS_OID = Buffer.from("06092a864886f712010202", "hex");

/** The two bytes that tell which message a token carries. */
export const TOKEN_ID = { request: 0x0100, reply: 0x0200, error: 0x0300 } as const;

const TAG = { token: 0x60, error: 0x7e, generalizedTime: 24, generalString: 27 } as const;

/** Returns the encoded Kerberos message in a token, or undefined if the token is of another kind. */
export function messageIn(token: Uint8Array, id: number): Buffer | undefined {
  const [tag, length = 0] = token;
  const body = Buffer.from(token.subarray(length < 0x80 ? 2 : 2 + (length & 0x7f)));
  const prefix = prefixOf(id);
  return tag === TAG.token && body.subarray(0, prefix.length).equals(prefix)
    ? body.subarray(prefix.length)
    : undefined;
}

function prefixOf(id: number): Buffer {
  return Buffer.concat([KERBEROS_OID, Buffer.of(id >> 8, 0)]);
}

/** Decodes a Kerberos message and returns the sequence inside its application tag. */
export function readMessage(bytes: Uint8Array): Asn1 | undefined {
  return partsOf(readAsn1(bytes))[0];
}

/** Returns the field `[number]` of a sequence, or undefined if it is absent. */
export function field(fields: Asn1 | undefined, number: number): Asn1 | undefined {
  const found = partsOf(fields).find(({ type }) => type === number);
  return found === undefined ? undefined : partsOf(found)[0];
}

/** Builds the KRB-ERROR token that reports to a client why its ticket was rejected. It names no principal. */
export function errorToken(code: number, wallMs: number): Buffer {
  const text = (type: number, value: string): Asn1 => ({ ...octetString(Buffer.from(value)), type });
  const now = new Date(wallMs).toISOString().replace(/\.\d+|[-:T]/g, "");
  const error = sequence(
    tagged(0, integer(5)), // pvno
    tagged(1, integer(30)), // msg-type
    tagged(4, text(TAG.generalizedTime, now)), // stime
    tagged(5, integer(0)), // susec
    tagged(6, integer(code)), // error-code
    tagged(9, text(TAG.generalString, "")), // realm
    tagged(10, sequence(tagged(0, integer(0)), tagged(1, sequence()))), // sname
  );
  return withTag(TAG.token, Buffer.concat([prefixOf(TOKEN_ID.error), withTag(TAG.error, writeAsn1(error))]));
}

function withTag(tag: number, contents: Buffer): Buffer {
  return writeAsn1(octetString(contents)).fill(tag, 0, 1);
}

/** Returns the error code of a KRB-ERROR token, or undefined for any other token. */
export function errorCodeIn(token: Uint8Array): number | undefined {
  const message = messageIn(token, TOKEN_ID.error);
  try {
    return message === undefined ? undefined : numberOf(field(readMessage(message), 6));
  } catch {
    return undefined;
  }
}
