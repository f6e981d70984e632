import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  X509Certificate,
} from "node:crypto";
import { appendFileSync, existsSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { decodeText } from "../../base/decode-text.ts";
import { pemBlocks } from "../../transport/tls/stores/pem.ts";
import { keyIdOf, parseIssued, SERIAL_NUMBER, withSameKeys } from "./ca-register.ts";
import { CertsError } from "./certs-error.ts";
import { type CertificateContent, newCertificate, newSerialNumber } from "./new-certificate.ts";
import { makeFolder, replaceFiles } from "./private-files.ts";
import {
  listsOf,
  newRevocationList,
  revokedSerialNumbers,
  revokesAll,
  usableToMs,
} from "./revocation-list.ts";
import { newPassword, pemOf, storesOf } from "./stores.ts";

/** The folder of the CA; no server or client can have this name. */
export const CA_FOLDER = "authority";

const DAY_MS = 86_400_000;
/** Certificates are backdated by this much, so that machines whose clocks are behind accept them. */
const CLOCKS_APART_MS = 3_600_000;
const SERVER_USE = "1.3.6.1.5.5.7.3.1";
const KEY_FILE = "key.pem";
const CERTIFICATE_FILE = "certificate.pem";
const KEY_STORE = "keystore.pem";
const PASSWORD_FILE = "password";
const REVOCATION_FILE = "crl.pem";
/** In the CA's folder: one revoked serial number on each line. The signed lists are derived from it. */
const REVOKED_FILE = "revoked";
/** The same format: what a merge has revoked as a precaution. A later merge must not take that for `certs revoke`. */
const LEARNT_FILE = "learnt";
/** In the CA's folder: the certificates that were issued. `ca-register.ts` has the format. */
const ISSUED_FILE = "issued";
/** The same format. Earlier releases recorded only what a renewal replaced, under the name as it was typed. */
const REPLACED_FILE = "replaced";
/** In the CA's folder: the files of the CA that it replaces, while that is still trusted. The key may be missing. */
const PREVIOUS = "previous";

/** The certificates and revocation lists of CAs, as PEM. */
export interface TrustFiles {
  readonly certificates: string;
  readonly lists: string;
}

/** The holder of a certificate, as read from its folder. */
export interface Certified {
  /** The name of the folder. */
  readonly name: string;
  readonly use: CertificateContent["use"];
  readonly hosts: readonly string[];
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
}

/** A directory with one folder for the CA and one for each server and client. */
export class CertificateFolders {
  readonly directory: string;
  readonly #nowMs: number;
  /** By name and contents. `apply` asks for the same folders at every step, and parsing a key is slow. */
  readonly #found = new Map<string, Certified>();

  constructor(directory: string, nowMs: number) {
    this.directory = directory;
    this.#nowMs = nowMs;
  }

  /** Creates the CA. @throws CertsError if it exists already */
  makeCa(subject: string, days: number): Certified {
    const key = newKey();
    const certificate = this.#certificate({ name: subject, use: CA_FOLDER, hosts: [], key, days });
    makeFolder(this.directory, CA_FOLDER, { [KEY_FILE]: pemOf(key), [CERTIFICATE_FILE]: `${certificate}` });
    return this.find(CA_FOLDER);
  }

  /** Creates a server's or client's folder. @throws CertsError without a CA, or if the name is taken */
  make(name: string, use: "server" | "client", hosts: readonly string[], days: number): Certified {
    const issuer = this.find(CA_FOLDER);
    const key = newKey();
    return this.#makeHolder(name, key, this.#certificate({ name, use, hosts, key, days }, issuer));
  }

  #makeHolder(name: string, key: KeyObject, certificate: X509Certificate): Certified {
    const password = newPassword();
    const stores = storesOf({ alias: name, key, certificate, password }, this.#trusted(), this.#nowMs);
    if (!existsSync(join(this.directory, name))) this.record(name, certificate);
    makeFolder(this.directory, name, { ...stores, [PASSWORD_FILE]: `${password}\n` });
    return this.find(name);
  }

  /**
   * Issues a new certificate, by default with the lifetime of the old one. The key and the password stay the same, so
   * old and new files still work together.
   */
  renew(name: string, days?: number): Certified {
    const { certificate: old, key, use, hosts } = this.find(name);
    const content = { name: old.subject.replace(/^CN=/, ""), use, hosts, key, days: days ?? daysOf(old) };
    if (use === CA_FOLDER) {
      replaceFiles(join(this.directory, name), { [CERTIFICATE_FILE]: `${this.#certificate(content)}` });
      // The list is valid for as long as the CA is.
      if (this.#readIfThere(REVOCATION_FILE) !== undefined) this.signLists();
      return this.find(name);
    }
    if (this.isRevoked(old))
      throw new CertsError(
        `${name} is revoked, and a renewal would keep its key: delete its folder and make it again`,
      );
    this.#reissue(name, key, this.#certificate(content, this.find(CA_FOLDER)));
    return this.find(name);
  }

  /** The serial numbers of all certificates that a name has had, even if its folder has been deleted. */
  serialNumbersOf(name: string): string[] {
    const recorded = parseIssued(this.issued()).flatMap((each) =>
      each.name === name ? each.serialNumber : [],
    );
    return this.has(name) ? [...recorded, this.find(name).certificate.serialNumber] : recorded;
  }

  /** The lines that record the certificates. */
  issued(): string[] {
    return [...new Set([ISSUED_FILE, REPLACED_FILE].flatMap((file) => this.#lines(file)))];
  }

  addIssued(lines: readonly string[]): void {
    this.#addLines(ISSUED_FILE, lines);
  }

  /** Records certificates with their keys. 0.5.0 looks for the line without the key. */
  record(name: string, ...certificates: X509Certificate[]): void {
    for (const each of certificates)
      this.addIssued([`${name} ${each.serialNumber}`, `${name} ${each.serialNumber} ${keyIdOf(each)}`]);
  }

  /**
   * Records the certificate in each folder, because releases up to 0.5.0 issue them without recording their keys.
   * @returns the names whose key stores cannot be read
   */
  recordHolders(): string[] {
    const unreadable: string[] = [];
    for (const name of readdirSync(this.directory).filter((each) => this.has(each))) {
      let pem: string;
      try {
        pem = this.#read(name, KEY_STORE);
      } catch {
        // A key store that was given to its application's user must not prevent the revocation of another name.
        unreadable.push(name);
        continue;
      }
      this.record(name, ...certificatesIn(pem).slice(0, 1));
    }
    return unreadable;
  }

  learnt(): string[] {
    return this.#serialNumbersIn(LEARNT_FILE);
  }

  addLearnt(serialNumbers: readonly string[]): void {
    this.#addLines(LEARNT_FILE, serialNumbers);
  }

  /** Records revocations, which needs no key. {@link signLists} puts them into effect. */
  addRevoked(serialNumbers: readonly string[]): void {
    this.#addLines(REVOKED_FILE, [...this.revoked(), ...serialNumbers]);
  }

  /** Records an unused serial number for each name, so that its next revocation differs from all earlier ones. */
  reserveSerialNumbers(names: readonly string[]): void {
    const holders = names.filter((name) => name !== CA_FOLDER);
    this.addIssued(holders.map((name) => `${name} ${newSerialNumber().toString("hex").toUpperCase()}`));
  }

  /** Takes over what another copy of this CA has issued: a key store, or the CA's renewed certificate. */
  adopt(name: string, pem: string): void {
    if (name === CA_FOLDER) {
      replaceFiles(join(this.directory, name), { [CERTIFICATE_FILE]: pem });
      this.signLists();
    } else if (this.has(name)) this.#reissue(name, createPrivateKey(pem), new X509Certificate(pem));
    else this.#makeHolder(name, createPrivateKey(pem), new X509Certificate(pem));
  }

  /** The certificate of the current CA, even if its key is lost. */
  currentCa(): X509Certificate | undefined {
    return certificatesIn(this.#readIfThere(CERTIFICATE_FILE))[0];
  }

  /** Whether a server or client has a folder. */
  has(name: string): boolean {
    return existsSync(join(this.directory, name, KEY_STORE));
  }

  /**
   * Adds every certificate of `names` to the revocation list, and those with `serialNumbers`.
   * @returns the path of the list
   */
  revoke(names: readonly string[], serialNumbers: readonly string[] = []): string {
    if (names.includes(CA_FOLDER))
      throw new CertsError("the CA cannot revoke itself: make a new one in another --dir");
    // Without the CA's key, the command fails, and must leave no revocation behind.
    this.find(CA_FOLDER);
    this.recordHolders();
    this.addRevoked([...serialNumbers, ...names.flatMap((name) => this.serialNumbersOf(name))]);
    this.signLists();
    return join(this.directory, CA_FOLDER, REVOCATION_FILE);
  }

  /** Signs a CA's list again, unless it has all revocations and is valid for as long as that CA. */
  signLists(): void {
    const serialNumbers = this.revoked();
    for (const folder of this.previous()?.hasKey ? ["", PREVIOUS] : [""]) {
      const [ca] = certificatesIn(this.#readIfThere(join(folder, CERTIFICATE_FILE)));
      const text = this.#readIfThere(join(folder, REVOCATION_FILE));
      const [list] = ca === undefined ? [] : listsOf(ca, text);
      const isComplete = list !== undefined && revokesAll(list, serialNumbers);
      const isValid =
        isComplete && list === text && usableToMs(list, this.#nowMs) === Date.parse(ca!.validTo);
      // An operator may keep the key elsewhere, and needs it only for a new revocation.
      if (isValid || (isComplete && this.#usableCa() === undefined)) continue;
      const issuer = this.find(join(CA_FOLDER, folder));
      const validFromMs = this.#nowMs - CLOCKS_APART_MS;
      const content = { serialNumbers, validFromMs, validToMs: Date.parse(issuer.certificate.validTo) };
      replaceFiles(join(this.directory, CA_FOLDER, folder), {
        [REVOCATION_FILE]: newRevocationList(content, issuer),
      });
    }
  }

  /** The CA that is being replaced, if any. */
  previous(): (TrustFiles & { readonly hasKey: boolean }) | undefined {
    const [certificates, lists = "", key] = [CERTIFICATE_FILE, REVOCATION_FILE, KEY_FILE].map((file) =>
      this.#readIfThere(join(PREVIOUS, file)),
    );
    return certificates === undefined ? undefined : { certificates, lists, hasKey: key !== undefined };
  }

  /** Begins to replace the CA that the servers trust, whose key may be lost. {@link succeedPrevious} follows. */
  setPrevious({ certificates, lists }: TrustFiles): void {
    const own = this.#usableCa();
    const isOwn =
      own !== undefined && certificatesIn(certificates).every((ca) => ca.checkPrivateKey(own.key));
    // Any other CA here is that of an outdated copy, and must not be taken for the successor.
    if (!isOwn) rmSync(join(this.directory, CA_FOLDER, KEY_FILE), { force: true });
    makeFolder(join(this.directory, CA_FOLDER), PREVIOUS, {
      [CERTIFICATE_FILE]: certificates,
      [REVOCATION_FILE]: lists,
      ...(isOwn && { [KEY_FILE]: pemOf(own.key) }),
    });
  }

  /** Takes over the lists that another copy has signed with the previous CA's key. */
  adoptPreviousLists(lists: string): void {
    replaceFiles(join(this.directory, CA_FOLDER, PREVIOUS), { [REVOCATION_FILE]: lists });
  }

  /** Creates the successor of the previous CA, and new keys for all holders. It resumes after an interruption. */
  succeedPrevious(subject: string, days: number): void {
    const own = this.#usableCa()?.certificate;
    if (
      own === undefined ||
      certificatesIn(this.previous()!.certificates).some((old) => old.publicKey.equals(own.publicKey))
    ) {
      const key = newKey();
      // Some clients choose a CA by its name alone.
      const name = `${subject} ${randomBytes(4).toString("hex")}`;
      const certificate = this.#certificate({ name, use: CA_FOLDER, hosts: [], key, days });
      replaceFiles(join(this.directory, CA_FOLDER), {
        [KEY_FILE]: pemOf(key),
        [CERTIFICATE_FILE]: `${certificate}`,
      });
    }
    const issuer = this.find(CA_FOLDER);
    this.signLists();
    for (const { name, use, hosts, certificate } of this.#holders()) {
      if (certificate.verify(issuer.certificate.publicKey)) continue;
      const key = newKey();
      const successor = this.#certificate({ name, use, hosts, key, days: daysOf(certificate) }, issuer);
      // Another copy may have revoked this holder, and a new CA must not admit it again.
      this.addIssued([`${name} ${successor.serialNumber} ${keyIdOf(certificate)}`]);
      this.#reissue(name, key, successor);
    }
  }

  /** Ends a replacement: the trust stores no longer have the previous CA. */
  dropPrevious(): void {
    const trusted = [this.find(CA_FOLDER).certificate];
    for (const { name, key, certificate } of this.#holders())
      this.#writeStores(name, key, certificate, trusted);
    this.forgetPrevious();
  }

  /** Deletes the files of the previous CA. */
  forgetPrevious(): void {
    // The folder is renamed first, because a half-deleted one would look like a CA whose key is lost.
    const dropped = join(this.directory, CA_FOLDER, `.dropped-${this.#nowMs}`);
    renameSync(join(this.directory, CA_FOLDER, PREVIOUS), dropped);
    rmSync(dropped, { recursive: true });
  }

  /** The current CA. An empty revocation list is created if there is none. */
  trustFiles(): TrustFiles {
    if (this.#readIfThere(REVOCATION_FILE) === undefined) this.signLists();
    return {
      certificates: this.#read(CA_FOLDER, CERTIFICATE_FILE),
      lists: this.#read(CA_FOLDER, REVOCATION_FILE),
    };
  }

  /** The PEM files that a server needs from this CA, by name. An empty revocation list is created if there is none. */
  serverFiles(name: string): Record<string, string> {
    // The server of a deleted folder still needs the list.
    const stores = ["truststore.pem", KEY_STORE].filter((file) =>
      existsSync(join(this.directory, name, file)),
    );
    return {
      ...Object.fromEntries(stores.map((file) => [file, this.#read(name, file)])),
      [REVOCATION_FILE]: this.trustFiles().lists,
    };
  }

  /** Whether a certificate is revoked, or has the key of one that is. */
  isRevoked(certificate: X509Certificate): boolean {
    const revoked = this.revoked();
    const keys = parseIssued(this.issued())
      .filter(({ serialNumber }) => revoked.includes(serialNumber))
      .map(({ keyId }) => keyId);
    return revoked.includes(certificate.serialNumber) || keys.includes(keyIdOf(certificate));
  }

  /** The revoked serial numbers. @throws CertsError if a file is damaged */
  revoked(): string[] {
    const recorded = this.#serialNumbersIn(REVOKED_FILE);
    // Releases up to 0.5.0 record a revocation only in the list, and one of them may still use this directory.
    const list = this.#readIfThere(REVOCATION_FILE);
    try {
      if (list !== undefined) recorded.push(...revokedSerialNumbers(list));
    } catch (cause) {
      const path = join(this.directory, CA_FOLDER, REVOCATION_FILE);
      throw new CertsError(`${path} is damaged: restore it from the copy on a server`, { cause });
    }
    return withSameKeys(recorded, parseIssued(this.issued()));
  }

  /** The names of all folders, the CA first. @throws CertsError when there is no CA */
  names(): string[] {
    this.find(CA_FOLDER);
    const others = readdirSync(this.directory).filter((name) => name !== CA_FOLDER && this.has(name));
    return [CA_FOLDER, ...others.sort()];
  }

  /** Reads a folder. @throws CertsError if it does not exist, or its files cannot be used */
  find(name: string): Certified {
    const isCa = [CA_FOLDER, join(CA_FOLDER, PREVIOUS)].includes(name);
    const keyFile = isCa ? KEY_FILE : KEY_STORE;
    const certificateFile = isCa ? CERTIFICATE_FILE : KEY_STORE;
    if (!existsSync(join(this.directory, name, certificateFile))) {
      throw new CertsError(
        isCa
          ? `there is no CA in ${this.directory}: make one with \`menagerie certs init\`, or name its directory with --dir`
          : `there is no certificate for ${name} in ${this.directory}: \`menagerie certs list\` lists the names`,
      );
    }
    try {
      const pem = [certificateFile, keyFile].map((file) => this.#read(name, file)).join("\n");
      if (!this.#found.has(name + pem)) this.#found.set(name + pem, parseHolder(name, pem));
      return this.#found.get(name + pem)!;
    } catch (cause) {
      const files = [...new Set([keyFile, certificateFile])].map((file) => join(this.directory, name, file));
      const reason = (cause as Error).message;
      throw new CertsError(`no key with its certificate can be read from ${files.join(" and ")}: ${reason}`, {
        cause,
      });
    }
  }

  #usableCa(): Certified | undefined {
    try {
      return this.find(CA_FOLDER);
    } catch (error) {
      if (error instanceof CertsError) return undefined;
      throw error;
    }
  }

  /** The servers and clients that are not revoked. */
  #holders(): Certified[] {
    return this.names()
      .slice(1)
      .map((name) => this.find(name))
      .filter(({ certificate }) => !this.isRevoked(certificate));
  }

  #trusted(): X509Certificate[] {
    return [this.find(CA_FOLDER).certificate, ...certificatesIn(this.previous()?.certificates)];
  }

  #reissue(name: string, key: KeyObject, certificate: X509Certificate): void {
    // An earlier release has not recorded the certificate that is being replaced.
    this.record(name, this.find(name).certificate, certificate);
    this.#writeStores(name, key, certificate, this.#trusted());
  }

  #writeStores(
    name: string,
    key: KeyObject,
    certificate: X509Certificate,
    trusted: readonly X509Certificate[],
  ): void {
    const password = this.#read(name, PASSWORD_FILE).trimEnd();
    replaceFiles(
      join(this.directory, name),
      storesOf({ alias: name, key, certificate, password }, trusted, this.#nowMs),
    );
  }

  #certificate(
    {
      key,
      days,
      ...content
    }: Pick<CertificateContent, "name" | "use" | "hosts"> & { key: KeyObject; days: number },
    issuer?: Certified,
  ): X509Certificate {
    const endMs = issuer === undefined ? Number.POSITIVE_INFINITY : Date.parse(issuer.certificate.validTo);
    const validity = {
      validFromMs: this.#nowMs - CLOCKS_APART_MS,
      validToMs: Math.min(this.#nowMs + days * DAY_MS, endMs),
    };
    return new X509Certificate(
      newCertificate({ ...content, publicKey: createPublicKey(key), ...validity }, issuer ?? { key }),
    );
  }

  #serialNumbersIn(file: string): string[] {
    const lines = this.#lines(file).map((line) => line.toUpperCase());
    if (lines.every((line) => SERIAL_NUMBER.test(line))) return lines;
    throw new CertsError(
      `${join(this.directory, CA_FOLDER, file)} is damaged: each line must be one serial number`,
    );
  }

  #lines(file: string): string[] {
    return (this.#readIfThere(file) ?? "").split(/[\r\n]/).flatMap((line) => line.trim() || []);
  }

  /** Appends the lines that a file lacks, so that commands which run at the same time lose no record. */
  #addLines(file: string, lines: readonly string[]): void {
    const known = new Set(this.#lines(file));
    const added = [...new Set(lines)].filter((line) => !known.has(line));
    if (added.length === 0) return;
    // An editor can leave the last line without its end.
    const text = `${/[^\n]$/.test(this.#readIfThere(file) ?? "") ? "\n" : ""}${added.join("\n")}\n`;
    appendFileSync(join(this.directory, CA_FOLDER, file), text, { mode: 0o600, flush: true });
  }

  /** Reads a file of the CA's folder. */
  #readIfThere(file: string): string | undefined {
    return existsSync(join(this.directory, CA_FOLDER, file)) ? this.#read(CA_FOLDER, file) : undefined;
  }

  #read(name: string, file: string): string {
    return decodeText(readFileSync(join(this.directory, name, file)));
  }
}

/** `apply` compares the same few files for every pair of hosts at every step. */
const parsed = new Map<string, X509Certificate>();

/** The certificates of a PEM file, without any that are damaged. */
export function certificatesIn(pem = ""): X509Certificate[] {
  return pemBlocks(pem, "CERTIFICATE").flatMap((block) => {
    try {
      if (!parsed.has(block)) parsed.set(block, new X509Certificate(block));
      return parsed.get(block)!;
    } catch {
      return [];
    }
  });
}

function parseHolder(name: string, pem: string): Certified {
  const key = createPrivateKey(pem);
  const certificate = new X509Certificate(pem);
  if (key.asymmetricKeyType !== "ec" || !certificate.checkPrivateKey(key))
    throw new Error("the key does not match the certificate");
  const isServer = certificate.keyUsage?.includes(SERVER_USE) === true;
  const use = certificate.ca ? CA_FOLDER : isServer ? "server" : "client";
  return { name, use, hosts: hostsOf(certificate), certificate, key };
}

function newKey(): KeyObject {
  return generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
}

/** The lifetime of a certificate in days. */
function daysOf({ validFrom, validTo }: X509Certificate): number {
  return Math.round((Date.parse(validTo) - Date.parse(validFrom) - CLOCKS_APART_MS) / DAY_MS);
}

function hostsOf({ subjectAltName }: X509Certificate): string[] {
  return (subjectAltName?.split(", ") ?? []).map((name) => name.replace(/^(DNS|IP Address):/, ""));
}
