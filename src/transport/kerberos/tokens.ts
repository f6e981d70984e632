// The framing of Kerberos messages as GSS-API tokens (RFC 4121, 4.1), and access to their fields (RFC 4120, 5).
import { type Asn1, numberOf, partsOf, readAsn1, Tag } from "../tls/stores/asn1.ts";
import { encoded, integer, sequence, tagged, time } from "../tls/stores/asn1-write.ts";

const KERBEROS_OID = Buffer.from("06092a864886f712010202", "hex");

/** The two bytes that tell which message a token carries. */
export const TOKEN_ID = { request: 0x0100, reply: 0x0200, error: 0x0300 } as const;

const TAG = { token: 0x60, error: 0x7e } as const;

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
  const found = partsOf(fields).find(({ tag }) => (tag & 0x1f) === number);
  return found === undefined ? undefined : partsOf(found)[0];
}

/** Builds the KRB-ERROR token that reports to a client why its ticket was rejected. It names no principal. */
export function errorToken(code: number, wallMs: number): Buffer {
  const error = sequence(
    tagged(0, integer(5)), // pvno
    tagged(1, integer(30)), // msg-type
    tagged(4, time(wallMs, false)), // stime
    tagged(5, integer(0)), // susec
    tagged(6, integer(code)), // error-code
    tagged(9, encoded(Tag.generalString)), // realm
    tagged(10, sequence(tagged(0, integer(0)), tagged(1, sequence()))), // sname
  );
  return encoded(TAG.token, prefixOf(TOKEN_ID.error), encoded(TAG.error, error));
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
