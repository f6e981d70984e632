import { createCipheriv, createDecipheriv, createHmac, timingSafeEqual } from "node:crypto";

const BLOCK_BYTES = 16;
const ZERO_BLOCK = Buffer.alloc(BLOCK_BYTES);

interface Profile {
  readonly keyBytes: number;
  readonly hash: "sha1" | "sha256" | "sha384";
  readonly macBytes: number;
}

/** The AES encryption types by their numbers: 17 and 18 are from RFC 3962, 19 and 20 from RFC 8009. */
const PROFILES: ReadonlyMap<number, Profile> = new Map([
  [17, { keyBytes: 16, hash: "sha1", macBytes: 12 }],
  [18, { keyBytes: 32, hash: "sha1", macBytes: 12 }],
  [19, { keyBytes: 16, hash: "sha256", macBytes: 16 }],
  [20, { keyBytes: 32, hash: "sha384", macBytes: 24 }],
]);

const OTHER_TYPES: Readonly<Record<number, string>> = {
  16: "Triple DES",
  23: "RC4",
  25: "Camellia",
  26: "Camellia",
};

/** The last byte of the constant from which a key is derived (RFC 3961, 5.3). */
const PURPOSE = { checksum: 0x99, encryption: 0xaa, integrity: 0x55 } as const;

/** Whether {@link AesKey} supports this encryption type. */
export function isAesType(type: number): boolean {
  return PROFILES.has(type);
}

/** A Kerberos key that can decrypt and sign. Its bytes are private, so printing it shows nothing. */
export class AesKey {
  readonly #profile: Profile;
  readonly #bytes: Uint8Array;

  /** @throws Error that names the encryption type if it is not AES */
  constructor(type: number, bytes: Uint8Array) {
    const profile = PROFILES.get(type);
    if (profile === undefined) {
      const name = OTHER_TYPES[type] ?? `number ${type}`;
      throw new Error(`the encryption type ${name} is not supported. Let the KDC issue AES tickets`);
    }
    this.#profile = profile;
    this.#bytes = bytes;
  }

  /** The keyed checksum of `data`. `usage` is the key usage number of the message. */
  checksum(usage: number, data: Uint8Array): Buffer {
    return this.#mac(this.#derive(usage, PURPOSE.checksum), data);
  }

  /** Returns the plain text, or undefined if the message was changed or is for another key. */
  decrypt(usage: number, message: Buffer): Buffer | undefined {
    const { macBytes, hash } = this.#profile;
    if (message.length < BLOCK_BYTES + macBytes) return undefined;
    const encrypted = message.subarray(0, -macBytes);
    const plain = decryptCts(this.#derive(usage, PURPOSE.encryption), encrypted);
    const signed = hash === "sha1" ? plain : Buffer.concat([ZERO_BLOCK, encrypted]);
    const mac = this.#mac(this.#derive(usage, PURPOSE.integrity), signed);
    // The first block is a random confounder.
    return timingSafeEqual(mac, message.subarray(-macBytes)) ? plain.subarray(BLOCK_BYTES) : undefined;
  }

  #mac(key: Buffer, data: Uint8Array): Buffer {
    return createHmac(this.#profile.hash, key).update(data).digest().subarray(0, this.#profile.macBytes);
  }

  #derive(usage: number, purpose: number): Buffer {
    const { keyBytes, macBytes, hash } = this.#profile;
    const constant = Buffer.concat([uint32(usage), Buffer.of(purpose)]);
    if (hash === "sha1") {
      // Each block of the key is the encryption of the block before, which is CBC over zeros.
      const cipher = createCipheriv(`aes-${keyBytes * 8}-cbc`, this.#bytes, nFold(constant, BLOCK_BYTES));
      return cipher.update(Buffer.alloc(keyBytes));
    }
    const length = purpose === PURPOSE.encryption ? keyBytes : macBytes;
    const input = Buffer.concat([uint32(1), constant, Buffer.of(0), uint32(length * 8)]);
    return createHmac(hash, this.#bytes).update(input).digest().subarray(0, length);
  }
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** Stretches or shrinks `input` to `length` bytes (RFC 3961, 5.1). */
export function nFold(input: Buffer, length: number): Buffer {
  const inBits = BigInt(input.length * 8);
  const outBits = BigInt(length * 8);
  const value = BigInt(`0x${input.toString("hex")}`);
  let sum = 0n;
  for (let copy = 0n; copy === 0n || (copy * inBits) % outBits !== 0n; copy++) {
    const turn = (13n * copy) % inBits;
    sum = (sum << inBits) | BigInt.asUintN(input.length * 8, (value >> turn) | (value << (inBits - turn)));
  }
  while (sum >> outBits > 0n) sum = (sum >> outBits) + BigInt.asUintN(length * 8, sum);
  return Buffer.from(sum.toString(16).padStart(length * 2, "0"), "hex");
}

/** Undoes ciphertext stealing (RFC 3962, 5): it restores the last two blocks, and then decrypts as plain CBC. */
export function decryptCts(key: Buffer, encrypted: Buffer): Buffer {
  const decryptCbc = (bytes: Buffer): Buffer =>
    createDecipheriv(`aes-${key.length * 8}-cbc`, key, ZERO_BLOCK)
      .setAutoPadding(false)
      .update(bytes);
  if (encrypted.length === BLOCK_BYTES) return decryptCbc(encrypted);
  const tailBytes = encrypted.length % BLOCK_BYTES || BLOCK_BYTES;
  const head = encrypted.subarray(0, -tailBytes - BLOCK_BYTES);
  const last = encrypted.subarray(head.length, -tailBytes);
  const stolen = decryptCbc(last).subarray(tailBytes);
  const restored = Buffer.concat([head, encrypted.subarray(-tailBytes), stolen, last]);
  return decryptCbc(restored).subarray(0, encrypted.length);
}
