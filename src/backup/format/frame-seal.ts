import { Buffer } from "node:buffer";
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  getFips,
  hkdfSync,
  randomBytes,
  scrypt,
} from "node:crypto";
import type { Secret } from "../../base/secret.ts";
import { BackupRejectedError, damaged, notABackup } from "../backup-rejected-error.ts";
import { int32 } from "./byte-stream.ts";

/** The size of the unencrypted start of a part. docs/internals/backups.md has its layout. */
export const PREAMBLE_BYTES = 80;
/** The size of the checksum or authentication tag that ends a frame. */
export const TAG_BYTES = 16;

const MAGIC = Buffer.from("ZKBKPART");
const FORMAT_VERSION = 1;
const OFFSET = { version: 8, cipher: 12, salt: 16, nonce: 32, keyCheck: 48, checksum: 64 };
const CIPHER = { none: 0, aes256Gcm: 1 };
const SCRYPT = { N: 2 ** 15, r: 8, p: 3, maxmem: 64 * 1024 * 1024 };
const NO_SCRYPT =
  "Encrypted backups need scrypt, which Node.js lacks in FIPS mode. Use a machine without FIPS mode, or back up " +
  "without a password to a location that encrypts its files";

/** The password of a backup location. It remembers its keys, because deriving one is slow on purpose. */
export class BackupPassword {
  /** Set if the password is the first of several lines in its file: whether that line looks like a public header. */
  readonly firstOfSeveral: { readonly isHeader: boolean } | undefined;
  readonly #password: Secret;
  readonly #keys = new Map<string, Promise<Buffer>>();
  #salt: Buffer | undefined;

  constructor(password: Secret, firstOfSeveral?: { readonly isHeader: boolean }) {
    this.firstOfSeveral = firstOfSeveral;
    this.#password = password;
  }

  /** The salt for a new part. It is that of the parts read before, so that a location needs only one derivation. */
  get salt(): Buffer {
    return this.#salt ?? randomBytes(16);
  }

  /** Derives the key of one part, and a value that distinguishes a wrong password from damaged data. */
  async partKey(salt: Buffer, nonce: Buffer): Promise<{ key: Buffer; check: Buffer }> {
    this.#salt ??= Buffer.from(salt);
    const id = salt.toString("hex");
    const master = this.#keys.getOrInsertComputed(id, () => this.#derive(salt));
    const derived = Buffer.from(hkdfSync("sha256", await master, nonce, "menagerie backup", 48));
    return { key: derived.subarray(0, 32), check: derived.subarray(32) };
  }

  #derive(salt: Buffer): Promise<Buffer> {
    const password = this.#password.reveal().normalize("NFC");
    return new Promise<Buffer>((resolve, reject) =>
      scrypt(password, salt, 32, SCRYPT, (error, key) => (error ? reject(error) : resolve(key))),
    ).catch((error) => {
      throw getFips() ? new BackupRejectedError("password", NO_SCRYPT) : error;
    });
  }
}

/** Seals or opens the frames of one part, in order. A frame is valid only at its own position in its own part. */
export class FrameSeal {
  readonly preamble: Buffer;
  readonly #key: Buffer | undefined;
  #frames = 0n;

  private constructor(preamble: Buffer, key: Buffer | undefined) {
    this.preamble = preamble;
    this.#key = key;
  }

  /** Begins a new part. Its nonce does not come from the Rng port, because a seeded Rng would repeat a key. */
  static async create(password: BackupPassword | undefined): Promise<FrameSeal> {
    const salt = password?.salt ?? Buffer.alloc(16);
    const nonce = randomBytes(16);
    const derived = await password?.partKey(salt, nonce);
    const cipher = int32(derived === undefined ? CIPHER.none : CIPHER.aes256Gcm);
    const fields = [MAGIC, int32(FORMAT_VERSION), cipher, salt, nonce, derived?.check ?? Buffer.alloc(16)];
    return new FrameSeal(Buffer.concat([...fields, checksum(...fields)]), derived?.key);
  }

  /** Checks the preamble of a stored part. @throws BackupRejectedError */
  static async read(
    preamble: Buffer,
    password: BackupPassword | undefined,
    where: string,
  ): Promise<FrameSeal> {
    checkPreamble(preamble, where);
    const deny = (problem: string) => new BackupRejectedError("password", `${where} ${problem}`);
    if (preamble.readInt32BE(OFFSET.cipher) === CIPHER.none) {
      // Otherwise anybody who can write to the store could replace an encrypted backup by data of their own.
      if (password !== undefined) throw deny("is not encrypted: omit the password, or use another location");
      return new FrameSeal(preamble, undefined);
    }
    if (password === undefined) throw deny("is encrypted: name the file with its password");
    const field = (offset: number) => preamble.subarray(offset, offset + 16);
    const { key, check } = await password.partKey(field(OFFSET.salt), field(OFFSET.nonce));
    if (!check.equals(field(OFFSET.keyCheck))) throw deny("was encrypted with another password");
    return new FrameSeal(preamble, key);
  }

  /** Returns the next frame: its length, its body and its tag. */
  seal(body: Uint8Array): Buffer {
    const length = int32(body.length);
    const number = this.#nextNumber();
    if (this.#key === undefined) return Buffer.concat([length, body, checksum(this.preamble, number, body)]);
    const cipher = createCipheriv("aes-256-gcm", this.#key, number).setAAD(this.preamble);
    return Buffer.concat([length, cipher.update(body), cipher.final(), cipher.getAuthTag()]);
  }

  /** Returns the plain body of the next frame, or undefined if the tag does not match. */
  open(body: Buffer, tag: Buffer): Buffer | undefined {
    const number = this.#nextNumber();
    if (this.#key === undefined) return checksum(this.preamble, number, body).equals(tag) ? body : undefined;
    const decipher = createDecipheriv("aes-256-gcm", this.#key, number, { authTagLength: TAG_BYTES });
    const plain = decipher.setAAD(this.preamble).setAuthTag(tag).update(body);
    try {
      decipher.final();
      return plain;
    } catch {
      return undefined;
    }
  }

  #nextNumber(): Buffer {
    const number = Buffer.alloc(12);
    number.writeBigUInt64BE(this.#frames++, 4);
    return number;
  }
}

function checkPreamble(preamble: Buffer, where: string): void {
  if (!preamble.subarray(0, MAGIC.length).equals(MAGIC.subarray(0, preamble.length))) throw notABackup(where);
  if (preamble.length < PREAMBLE_BYTES) throw damaged("cut", where, `it ends after ${preamble.length} bytes`);
  if (!checksum(preamble.subarray(0, OFFSET.checksum)).equals(preamble.subarray(OFFSET.checksum))) {
    throw damaged("broken", where, `its first ${PREAMBLE_BYTES} bytes do not match their checksum`);
  }
  const version = preamble.readInt32BE(OFFSET.version);
  if (version === FORMAT_VERSION) return;
  const problem = `${where} has format version ${version}, and this release reads version ${FORMAT_VERSION}`;
  throw new BackupRejectedError("newer-format", `${problem}: use the release that wrote it`);
}

/** The first {@link TAG_BYTES} bytes of the SHA-256 of the pieces. */
export function checksum(...pieces: readonly Uint8Array[]): Buffer {
  const hash = createHash("sha256");
  for (const piece of pieces) hash.update(piece);
  return hash.digest().subarray(0, TAG_BYTES);
}
