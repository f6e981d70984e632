import { Buffer } from "node:buffer";

export type Md5 = (bytes: Uint8Array) => Uint8Array;

/** Encodes one part of the secret for hashing: as ISO 8859-1 if possible, or else as UTF-8 (RFC 2831, 2.1.2.1). */
function hashedBytes(text: string): Buffer {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0xff) return Buffer.from(text, "utf8");
  return Buffer.from(text, "latin1");
}

/**
 * Computes H(user:realm:password), which is all that either side needs. The result is enough to log in to this realm,
 * so it must be protected like a password.
 */
export function digestSecret(md5: Md5, user: string, realm: string, password: string): Uint8Array {
  const colon = Buffer.from(":");
  return md5(Buffer.concat([hashedBytes(user), colon, hashedBytes(realm), colon, hashedBytes(password)]));
}

/** What both sides have agreed on. */
export interface DigestFields {
  readonly nonce: string;
  readonly cnonce: string;
  readonly digestUri: string;
  /** The identity that the client wants to act as. Most clients omit it. */
  readonly authzid?: string | undefined;
}

/** Each nonce is used once, so its count is always 1. */
export const NONCE_COUNT = "00000001";

/**
 * Computes the proof that one side knows the secret, as 32 hexadecimal digits. Only the client's proof has a method.
 */
export function digestProof(
  md5: Md5,
  method: "AUTHENTICATE" | "",
  secret: Uint8Array,
  { nonce, cnonce, digestUri, authzid }: DigestFields,
): string {
  const hex = (bytes: Uint8Array): string => md5(bytes).toHex();
  const onBehalf = authzid === undefined ? "" : `:${authzid}`;
  const a1 = hex(Buffer.concat([secret, Buffer.from(`:${nonce}:${cnonce}${onBehalf}`, "latin1")]));
  const a2 = hex(Buffer.from(`${method}:${digestUri}`, "latin1"));
  return hex(Buffer.from(`${a1}:${nonce}:${NONCE_COUNT}:${cnonce}:auth:${a2}`, "latin1"));
}
