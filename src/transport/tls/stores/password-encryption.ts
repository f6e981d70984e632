import { createDecipheriv, hash as digestOf, pbkdf2, scrypt } from "node:crypto";
import { promisify } from "node:util";
import forge from "node-forge";
import { PoolShare } from "../../../base/pool-share.ts";
import { setImmediate } from "../../../base/real-time.ts";
import { type Asn1, bytesOf, isAsn1, numberOf, oidOf, partsOf, Tag } from "./asn1.ts";
import { WRONG_PASSWORD } from "./store-entries.ts";

/** Java has this limit too. A damaged iteration count could keep the process busy for hours. */
const ITERATIONS_MAX = 5_000_000;
/** A server reloads its stores while it serves, so a derivation runs on one thread of the pool, or in slices. */
const DERIVATIONS = new PoolShare(1);
const SLICE_ROUNDS = 256;

/** A computation that yields after each slice. */
type Sliced = Generator<void, Buffer>;

const PBKDF2 = "1.2.840.113549.1.5.12";

const PBES2_DERIVATIONS: Readonly<Record<string, typeof pbkdf2Key>> = {
  [PBKDF2]: pbkdf2Key,
  "1.3.6.1.4.1.11591.4.11": scryptKey,
};

/** The hash functions of PBKDF2, by the end of 1.2.840.113549.2. */
const PBKDF2_HASHES: Readonly<Record<string, string>> = {
  "7": "sha1",
  "8": "sha224",
  "9": "sha256",
  "10": "sha384",
  "11": "sha512",
  "12": "sha512-224",
  "13": "sha512-256",
};

const PBES2_CIPHERS: Readonly<Record<string, readonly [name: string, keyBytes: number]>> = {
  "2.16.840.1.101.3.4.1.2": ["aes-128-cbc", 16],
  "2.16.840.1.101.3.4.1.22": ["aes-192-cbc", 24],
  "2.16.840.1.101.3.4.1.42": ["aes-256-cbc", 32],
  "1.2.840.113549.3.7": ["des-ede3-cbc", 24],
};

/** PKCS#12's own ciphers, by the end of 1.2.840.113549.1.12.1. */
const PKCS12_CIPHERS: Readonly<Record<string, readonly [cipher: "3des" | "rc2" | "rc4", keyBytes: number]>> =
  {
    "1": ["rc4", 16],
    "2": ["rc4", 5],
    "3": ["3des", 24],
    "4": ["3des", 16],
    "5": ["rc2", 16],
    "6": ["rc2", 5],
  };

/** PKCS#5 version 1 with DES, by the end of 1.2.840.113549.1.5; what `openssl pkcs8` wrote before 1.1. */
const PBES1_HASHES: Readonly<Record<string, string>> = { "3": "md5", "10": "sha1" };

/**
 * Decrypts password-protected ASN.1 from PKCS#8 or PKCS#12. It also supports RC2, RC4 and DES, which Node has dropped.
 * @throws Error when the cipher is unknown, or the password is wrong
 */
export async function decryptWithPassword(
  algorithm: Asn1 | undefined,
  data: Buffer,
  password: string,
): Promise<Buffer> {
  const out = await decrypted(algorithm, data, password);
  // One wrong password in 256 yields valid padding, so the result is checked too.
  if (!isAsn1(out)) throw new Error(WRONG_PASSWORD);
  return out;
}

async function decrypted(algorithm: Asn1 | undefined, data: Buffer, password: string): Promise<Buffer> {
  const [name, parameters] = partsOf(algorithm);
  const oid = oidOf(name);
  const family = oid.slice(0, oid.lastIndexOf("."));
  const member = oid.slice(family.length + 1);
  const pkcs12 = PKCS12_CIPHERS[member];
  const pbes1 = PBES1_HASHES[member];
  if (oid === "1.2.840.113549.1.5.13") return decryptPbes2(partsOf(parameters), data, password);
  const [salt, iterations] = partsOf(parameters);
  const stretching = { salt: bytesOf(salt), iterations: checkedIterations(numberOf(iterations)) };
  if (family === "1.2.840.113549.1.12.1" && pkcs12 !== undefined) {
    const [cipher, keyBytes] = pkcs12;
    const derive = (purpose: 1 | 2, bytes: number) =>
      pkcs12KeyAsync({ ...stretching, hash: "sha1", password, purpose, bytes });
    const key = await derive(1, keyBytes);
    const iv = await derive(2, 8);
    if (cipher === "rc4") return decryptRc4(key, data);
    return cipher === "rc2"
      ? decryptRc2(key, iv, data)
      : decipher("des-ede3-cbc", tripleDesKey(key), iv, data);
  }
  if (family === "1.2.840.113549.1.5" && pbes1 !== undefined) {
    const input = Buffer.concat([Buffer.from(password), stretching.salt]);
    const derived = await inTurns(hashRepeatedly(pbes1, input, stretching.iterations));
    return decipher("des-ede3-cbc", tripleDesKey(derived.subarray(0, 8)), derived.subarray(8, 16), data);
  }
  throw new Error(`it is encrypted with an unsupported algorithm (${oid}). Export it again with AES`);
}

async function decryptPbes2(
  [derivation, encryption]: readonly Asn1[],
  data: Buffer,
  password: string,
): Promise<Buffer> {
  const [cipherName, iv] = partsOf(encryption);
  const [derivationName, parameters] = partsOf(derivation);
  const cipher = PBES2_CIPHERS[oidOf(cipherName)];
  const derive = PBES2_DERIVATIONS[oidOf(derivationName)];
  if (derive === undefined || cipher === undefined) {
    const names = `${oidOf(derivationName)}, ${oidOf(cipherName)}`;
    throw new Error(`it is encrypted with an unsupported algorithm (${names}). Export it again with AES`);
  }
  const [name, keyBytes] = cipher;
  const key = await DERIVATIONS.run(() => derive(partsOf(parameters), password, keyBytes));
  return decipher(name, key, bytesOf(iv), data);
}

/** The hash function and the key of the integrity check PBMAC1 (RFC 9579). */
export async function pbmac1Key(
  parameters: Asn1 | undefined,
  password: string,
): Promise<{ hash: string; key: Buffer }> {
  const [derivation, mac] = partsOf(parameters);
  const [name, stretching] = partsOf(derivation);
  const hash = hmacHashOf(mac);
  if (oidOf(name) !== PBKDF2 || hash === undefined)
    throw new Error(
      `it uses an unsupported integrity check (PBMAC1 with ${oidOf(name)}, ${oidOf(partsOf(mac)[0])})`,
    );
  const [, , length] = partsOf(stretching);
  const bytes = length?.tag === Tag.integer ? numberOf(length) : 0;
  // The length is not protected, and a short key could be guessed without the password.
  if (bytes < 20 || bytes > 128)
    throw new Error("its integrity check PBMAC1 needs a key length of 20 to 128 bytes");
  return { hash, key: await DERIVATIONS.run(() => pbkdf2Key(partsOf(stretching), password, bytes)) };
}

function hmacHashOf(algorithm: Asn1 | undefined): string | undefined {
  return PBKDF2_HASHES[oidOf(partsOf(algorithm)[0]).replace("1.2.840.113549.2.", "")];
}

function pbkdf2Key(
  [salt, iterations, ...optional]: readonly Asn1[],
  password: string,
  bytes: number,
): Promise<Buffer> {
  const prf = optional.find(({ tag }) => tag !== Tag.integer);
  const hash = prf === undefined ? "sha1" : hmacHashOf(prf);
  if (hash === undefined) throw new Error("it uses an unsupported key derivation function");
  const rounds = checkedIterations(numberOf(iterations));
  return promisify(pbkdf2)(password, bytesOf(salt), rounds, bytes, hash);
}

/** Node rejects parameters that need over 32 MiB, as OpenSSL does. */
function scryptKey(
  [salt, cost, blockSize, lanes]: readonly Asn1[],
  password: string,
  bytes: number,
): Promise<Buffer> {
  const options = { N: numberOf(cost), r: numberOf(blockSize), p: numberOf(lanes) };
  return new Promise((resolve, reject) =>
    scrypt(password, bytesOf(salt), bytes, options, (error, key) => (error ? reject(error) : resolve(key))),
  );
}

export interface Pkcs12Stretching {
  readonly hash: string;
  readonly password: string;
  readonly salt: Buffer;
  readonly iterations: number;
  /** The use of the derived bytes: 1 for an encryption key, 2 for an initialization vector, 3 for a MAC key. */
  readonly purpose: 1 | 2 | 3;
  readonly bytes: number;
}

/** The key derivation function of PKCS#12 (RFC 7292, appendix B.2). */
export function pkcs12Key(stretching: Pkcs12Stretching): Buffer {
  for (const slices = pkcs12Slices(stretching); ;) {
    const { done, value } = slices.next();
    if (done) return value;
  }
}

/** Like {@link pkcs12Key}, without blocking the event loop. */
export function pkcs12KeyAsync(stretching: Pkcs12Stretching): Promise<Buffer> {
  return inTurns(pkcs12Slices(stretching));
}

async function inTurns(slices: Sliced): Promise<Buffer> {
  for (;;) {
    const { done, value } = slices.next();
    if (done) return value;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

function* hashRepeatedly(hash: string, input: Buffer, rounds: number): Sliced {
  let digest = digestOf(hash, input, "buffer");
  for (let round = 1; round < rounds; round++) {
    if (round % SLICE_ROUNDS === 0) yield;
    digest = digestOf(hash, digest, "buffer");
  }
  return digest;
}

function* pkcs12Slices({ hash, password, salt, iterations, purpose, bytes }: Pkcs12Stretching): Sliced {
  const blockBytes = /^sha(384|512)$/.test(hash) ? 128 : 64;
  const secret = Buffer.from(`${password}\0`, "utf16le").swap16();
  const input = Buffer.concat([repeated(salt, blockBytes), repeated(secret, blockBytes)]);
  const purposeBlock = Buffer.alloc(blockBytes, purpose);
  const out: Buffer[] = [];
  for (let length = 0; length < bytes; length += out.at(-1)!.length) {
    const digest = yield* hashRepeatedly(
      hash,
      Buffer.concat([purposeBlock, input]),
      checkedIterations(iterations),
    );
    out.push(digest);
    const addend = repeated(digest, blockBytes).subarray(0, blockBytes);
    for (let at = 0; at < input.length; at += blockBytes)
      addWithOne(input.subarray(at, at + blockBytes), addend);
  }
  return Buffer.concat(out).subarray(0, bytes);
}

/** Repeats the bytes to fill whole blocks. */
function repeated(bytes: Buffer, blockBytes: number): Buffer {
  return Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes);
}

/** Adds `addend` + 1 to `target`. Both are big-endian integers of equal length. Overflow is discarded. */
function addWithOne(target: Buffer, addend: Buffer): void {
  let carry = 1;
  for (let at = target.length - 1; at >= 0; at--) {
    carry += target[at]! + addend[at]!;
    target[at] = carry & 0xff;
    carry >>= 8;
  }
}

function checkedIterations(iterations: number): number {
  if (iterations <= ITERATIONS_MAX) return iterations;
  throw new Error(`its key derivation has ${iterations} iterations; the limit is ${ITERATIONS_MAX}`);
}

/** DES is triple DES with the same key three times; with two keys the first one comes again. */
export function tripleDesKey(key: Buffer): Buffer {
  return Buffer.alloc(24, key);
}

export function decipher(name: string, key: Buffer, iv: Buffer, data: Buffer): Buffer {
  const cipher = createDecipheriv(name, key, iv);
  const head = cipher.update(data);
  try {
    return Buffer.concat([head, cipher.final()]);
  } catch (cause) {
    throw new Error(WRONG_PASSWORD, { cause });
  }
}

function decryptRc2(key: Buffer, iv: Buffer, data: Buffer): Buffer {
  const cipher = forge.rc2.createDecryptionCipher(key.toString("latin1"), key.length * 8);
  cipher.start(iv.toString("latin1"));
  cipher.update(forge.util.createBuffer(data.toString("latin1")));
  if (!cipher.finish()) throw new Error(WRONG_PASSWORD);
  return Buffer.from(cipher.output.getBytes(), "latin1");
}

/** Neither Node nor node-forge offers RC4. */
function decryptRc4(key: Buffer, data: Buffer): Buffer {
  const state = Uint8Array.from({ length: 256 }, (_, at) => at);
  let j = 0;
  const mix = (i: number, addend: number): number => {
    j = (j + state[i]! + addend) & 0xff;
    [state[i], state[j]] = [state[j]!, state[i]!];
    return state[(state[i]! + state[j]!) & 0xff]!;
  };
  for (let i = 0; i < 256; i++) mix(i, key[i % key.length]!);
  j = 0;
  return Buffer.from(data.map((byte, at) => byte ^ mix((at + 1) & 0xff, 0)));
}
