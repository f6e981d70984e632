import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { bytesOf, oidOf, partsOf, readAsn1 } from "./asn1.ts";
import { NULL, octetString, oidValue, sequence } from "./asn1-write.ts";
import { type NewEntry, type StoreEntries, WRONG_PASSWORD } from "./store-entries.ts";

/*
 * JKS is a list of entries followed by a seal: the SHA-1 of the password and the contents. Each private key is
 * encrypted with a key stream made of SHA-1 hashes.
 */

const MAGIC = 0xfeedfeed;
const KEY_ENTRY = 1;
const CERTIFICATE_ENTRY = 2;
const HASH_BYTES = 20;
const SEAL_WORDS = "Mighty Aphrodite";

/** The cipher of the keys. */
const KEY_CIPHER = "1.3.6.1.4.1.42.2.17.1.1";

export function isJks(bytes: Uint8Array): boolean {
  return bytes.length >= 4 && Buffer.from(bytes.subarray(0, 4)).readUInt32BE() === MAGIC;
}

/**
 * Without a password the seal is not checked, as in Java: certificates can be read, keys cannot.
 * @throws Error that says what is wrong
 */
export function readJks(bytes: Uint8Array, password: string): StoreEntries {
  const store = Buffer.from(bytes);
  if (password !== "") {
    const seal = sealOf(store.subarray(0, -HASH_BYTES), password);
    if (store.length < HASH_BYTES || !timingSafeEqual(seal, store.subarray(-HASH_BYTES)))
      throw new Error(WRONG_PASSWORD);
  }
  const keys: [info: Buffer, alias: string][] = [];
  const certificates: Buffer[] = [];
  const trusted: Buffer[] = [];
  const reader = new Reader(store, 4);
  const version = reader.number();
  const certificate = (): Buffer => {
    if (version === 2) reader.text();
    return reader.bytes(reader.number());
  };
  for (let left = reader.number(); left > 0; left--) {
    const kind = reader.number();
    const alias = reader.text();
    reader.bytes(8);
    if (kind === KEY_ENTRY) {
      keys.push([reader.bytes(reader.number()), alias]);
      for (let count = reader.number(); count > 0; count--) certificates.push(certificate());
    } else if (kind === CERTIFICATE_ENTRY) trusted.push(certificate());
    else throw new Error("its structure is damaged");
  }
  return {
    openKeys: () => keys.map(([info, alias]) => openedKey(info, alias, password)),
    certificates: [...certificates, ...trusted],
    trusted,
  };
}

/** @param createdMs what Java shows as the day on which each entry was made */
export function writeJks(entries: readonly NewEntry[], password: string, createdMs: number): Buffer {
  const parts: Buffer[] = [numbers(MAGIC, 2, entries.length)];
  const put = (bytes: Buffer) => parts.push(numbers(bytes.length), bytes);
  const putCertificate = (certificate: Buffer) => {
    parts.push(text("X.509"));
    put(certificate);
  };
  for (const entry of entries) {
    const isKey = "key" in entry;
    const created = Buffer.alloc(8);
    created.writeBigInt64BE(BigInt(createdMs));
    // Java looks for names in lower case only.
    parts.push(numbers(isKey ? KEY_ENTRY : CERTIFICATE_ENTRY), text(entry.alias.toLowerCase()), created);
    if (isKey) {
      put(closedKey(entry.key, password));
      parts.push(numbers(entry.chain.length));
      entry.chain.forEach(putCertificate);
    } else putCertificate(entry.certificate);
  }
  const store = Buffer.concat(parts);
  return Buffer.concat([store, sealOf(store, password)]);
}

function sealOf(store: Buffer, password: string): Buffer {
  return createHash("sha1").update(secret(password)).update(SEAL_WORDS).update(store).digest();
}

function secret(password: string): Buffer {
  return Buffer.from(password, "utf16le").swap16();
}

/** Decrypts an EncryptedPrivateKeyInfo, which holds the cipher's id, a salt, the encrypted key and its hash. */
function openedKey(info: Buffer, alias: string, password: string): Buffer {
  const [algorithm, value] = partsOf(readAsn1(info));
  if (oidOf(partsOf(algorithm)[0]) !== KEY_CIPHER)
    throw new Error(`the key "${alias}" is encrypted with an unsupported algorithm`);
  const sealed = bytesOf(value);
  const salt = sealed.subarray(0, HASH_BYTES);
  const key = underStream(sealed.subarray(HASH_BYTES, -HASH_BYTES), salt, password);
  const check = createHash("sha1").update(secret(password)).update(key).digest();
  if (sealed.length > 2 * HASH_BYTES && timingSafeEqual(check, sealed.subarray(-HASH_BYTES))) return key;
  throw new Error(
    password === ""
      ? "it needs a password"
      : `the key "${alias}" has another password than the store; give it the same: keytool -keypasswd -alias ${alias}`,
  );
}

function closedKey(key: Buffer, password: string): Buffer {
  const salt = randomBytes(HASH_BYTES);
  const check = createHash("sha1").update(secret(password)).update(key).digest();
  const sealed = Buffer.concat([salt, underStream(key, salt, password), check]);
  return sequence(sequence(oidValue(KEY_CIPHER), NULL), octetString(sealed));
}

/** Encrypts or decrypts by XOR with a chain of hashes, each over the password and the previous hash. */
function underStream(data: Buffer, salt: Buffer, password: string): Buffer {
  const out = Buffer.from(data);
  let block = salt;
  for (let at = 0; at < out.length; at++) {
    if (at % HASH_BYTES === 0) block = createHash("sha1").update(secret(password)).update(block).digest();
    out[at] = out[at]! ^ block[at % HASH_BYTES]!;
  }
  return out;
}

function numbers(...values: number[]): Buffer {
  const out = Buffer.alloc(4 * values.length);
  values.forEach((value, index) => {
    out.writeUInt32BE(value, 4 * index);
  });
  return out;
}

function text(value: string): Buffer {
  const bytes = Buffer.from(value);
  const length = Buffer.alloc(2);
  length.writeUInt16BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

class Reader {
  readonly #store: Buffer;
  #at: number;

  constructor(store: Buffer, at: number) {
    this.#store = store;
    this.#at = at;
  }

  bytes(length: number): Buffer {
    const end = this.#at + length;
    if (end > this.#store.length) throw new Error("its structure is damaged");
    const out = this.#store.subarray(this.#at, end);
    this.#at = end;
    return out;
  }

  number(): number {
    return this.bytes(4).readUInt32BE();
  }

  text(): string {
    return this.bytes(this.bytes(2).readUInt16BE()).toString();
  }
}
