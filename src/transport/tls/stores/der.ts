/** Tags of the values that we look into. */
export const Tag = {
  octetString: 0x04,
  oid: 0x06,
  utf8String: 0x0c,
  printableString: 0x13,
  teletexString: 0x14,
  ia5String: 0x16,
  generalString: 0x1b,
  universalString: 0x1c,
  bmpString: 0x1e,
  sequence: 0x30,
} as const;

/** One value of an X.509 certificate. */
export interface DerValue {
  readonly tag: number;
  /** The contents, without tag and length. */
  readonly content: Uint8Array;
  /** The complete encoding, including tag and length. */
  readonly bytes: Uint8Array;
}

/** A certificate lacks a value that X.509 requires. */
export class MalformedCertificateError extends Error {
  override readonly name = "MalformedCertificate";
}

/** Checks that a required value is there. OpenSSL parses a certificate without looking into its extensions. */
export function present(value: DerValue | undefined): DerValue {
  if (value !== undefined) return value;
  throw new MalformedCertificateError("a name in the certificate is malformed. Issue the certificate again");
}

/** Splits `bytes` into consecutive values. A value whose length reaches beyond `bytes` is cut off there. */
export function derValues(bytes: Uint8Array): DerValue[] {
  const values: DerValue[] = [];
  for (let start = 0; start < bytes.length; ) {
    let at = start + 2;
    let length = bytes[start + 1]!;
    if (length >= 0x80) {
      const digits = length & 0x7f;
      length = 0;
      for (const digit of bytes.subarray(at, at + digits)) length = length * 256 + digit;
      at += digits;
    }
    const end = at + length;
    values.push({ tag: bytes[start]!, content: bytes.subarray(at, end), bytes: bytes.subarray(start, end) });
    start = end;
  }
  return values;
}

/** An object identifier in dots: `2.5.4.3`. */
export function oidText(content: Uint8Array): string {
  const parts: bigint[] = [];
  let part = 0n;
  for (const byte of content) {
    part = (part << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    parts.push(part);
    part = 0n;
  }
  const [first = 0n, ...rest] = parts;
  const top = first < 80n ? first / 40n : 2n;
  return [top, first - top * 40n, ...rest].join(".");
}
