import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { decodeText } from "../../base/decode-text.ts";
import { codeOf } from "../../storage/node-errors.ts";
import { isKeyEntry } from "../../transport/tls/key-entry.ts";
import { RevocationList } from "../../transport/tls/revocation-status.ts";
import { CaRegister } from "./ca-register.ts";
import {
  type Certified,
  CLOCKS_APART_MS,
  certificatesIn,
  certify,
  daysOf,
  newKey,
  parseHolder,
} from "./certified.ts";
import { CertsError } from "./certs-error.ts";
import { CA_FOLDER, CERTIFICATE_FILE, KEY_FILE, PREVIOUS, REVOCATION_FILE } from "./file-names.ts";
import { makeFolder, readIfThere, replaceFiles } from "./private-files.ts";
import { listsOf, newRevocationList, revokesAll, usableToMs } from "./revocation-list.ts";
import { newPassword, pemOf, storesOf } from "./stores.ts";

const KEY_STORE = "keystore.pem";
const PASSWORD_FILE = "password";

/** The certificates and revocation lists of CAs, as PEM. */
export interface TrustFiles {
  readonly certificates: string;
  readonly lists: string;
}

/** A directory with one folder for the CA and one for each server and client. */
export class CertificateFolders {
  readonly directory: string;
  readonly nowMs: number;
  readonly register: CaRegister;
  /** By name and contents. `apply` asks for the same folders at every step, and parsing a key is slow. */
  readonly #found = new Map<string, Certified>();

  constructor(directory: string, nowMs: number) {
    this.directory = directory;
    this.nowMs = nowMs;
    this.register = new CaRegister(join(directory, CA_FOLDER));
  }

  /** Creates the CA. @throws CertsError if it exists already */
  makeCa(subject: string, days: number): Certified {
    const key = newKey();
    const certificate = certify({ name: subject, use: CA_FOLDER, hosts: [], key, days }, this.nowMs);
    makeFolder(this.directory, CA_FOLDER, { [KEY_FILE]: pemOf(key), [CERTIFICATE_FILE]: `${certificate}` });
    return this.find(CA_FOLDER);
  }

  /** Creates a server's or client's folder. @throws CertsError without a CA, or if the name is taken */
  make(name: string, use: "server" | "client", hosts: readonly string[], days: number): Certified {
    const issuer = this.find(CA_FOLDER);
    const key = newKey();
    return this.#makeHolder(name, key, certify({ name, use, hosts, key, days }, this.nowMs, issuer));
  }

  #makeHolder(name: string, key: KeyObject, certificate: X509Certificate): Certified {
    const password = newPassword();
    const stores = storesOf({ alias: name, key, certificate, password }, this.#trusted(), this.nowMs);
    if (!existsSync(join(this.directory, name))) this.register.record(name, certificate);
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
      replaceFiles(join(this.directory, name), { [CERTIFICATE_FILE]: `${certify(content, this.nowMs)}` });
      // The list is valid for as long as the CA is.
      if (this.#readIfThere(REVOCATION_FILE) !== undefined) this.signLists();
      return this.find(name);
    }
    if (this.register.isRevoked(old))
      throw new CertsError(
        `${name} is revoked, and a renewal would keep its key: delete its folder and make it again`,
      );
    this.reissue(name, key, certify(content, this.nowMs, this.find(CA_FOLDER)));
    return this.find(name);
  }

  /**
   * Records the certificate in each folder, because releases up to 0.5.0 issue them without recording their keys.
   * @returns the names that have neither a readable key store nor a recorded key
   */
  recordHolders(): string[] {
    const unreadable: string[] = [];
    for (const name of readdirSync(this.directory)) {
      const certificates = this.#certificatesOf(name);
      if (certificates === undefined) unreadable.push(name);
      else this.register.record(name, ...certificates);
    }
    return unreadable.filter((name) => !this.register.issuedTo(name).some(({ keyId }) => keyId));
  }

  /** Undefined if the key store is unreadable, as after it was given to its application's user. */
  #certificatesOf(name: string): X509Certificate[] | undefined {
    try {
      return [new X509Certificate(this.#read(name, KEY_STORE))];
    } catch (error) {
      return ["ENOENT", "ENOTDIR"].includes(codeOf(error)) ? [] : undefined;
    }
  }

  /** Takes over what another copy of this CA has issued: a key store, or the CA's renewed certificate. */
  adopt(name: string, pem: string): void {
    if (name === CA_FOLDER) {
      replaceFiles(join(this.directory, name), { [CERTIFICATE_FILE]: pem });
      this.signLists();
    } else if (this.has(name)) this.reissue(name, createPrivateKey(pem), new X509Certificate(pem));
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
    // The register does not find a folder whose name was typed in another case on macOS.
    const issued = names.flatMap((name) => [
      ...this.register.issuedTo(name),
      ...(this.#certificatesOf(name) ?? []),
    ]);
    this.register.addRevoked([...serialNumbers, ...issued.map(({ serialNumber }) => serialNumber)]);
    this.signLists();
    return join(this.directory, CA_FOLDER, REVOCATION_FILE);
  }

  /** Signs a CA's list again, unless it has all revocations and is valid for as long as that CA. */
  signLists(): void {
    const serialNumbers = this.register.revoked();
    const withoutKeys = serialNumbers.filter((each) => !isKeyEntry(each));
    for (const folder of this.previous()?.hasKey ? ["", PREVIOUS] : [""]) {
      const [ca] = certificatesIn(this.#readIfThere(join(folder, CERTIFICATE_FILE)));
      const text = this.#readIfThere(join(folder, REVOCATION_FILE));
      const [list] = ca === undefined ? [] : listsOf(ca, text);
      const isComplete = list !== undefined && revokesAll(list, serialNumbers);
      const isValid = isComplete && list === text && usableToMs(list, this.nowMs) === Date.parse(ca!.validTo);
      // An operator may keep the key elsewhere, and needs it only for a new revocation. Lists up to 0.5.0 name no keys.
      if (isValid || (list && revokesAll(list, withoutKeys) && this.usableCa() === undefined)) continue;
      const issuer = this.find(join(CA_FOLDER, folder));
      const validFromMs = this.nowMs - CLOCKS_APART_MS;
      const content = { serialNumbers, validFromMs, validToMs: Date.parse(issuer.certificate.validTo) };
      replaceFiles(join(this.directory, CA_FOLDER, folder), {
        [REVOCATION_FILE]: newRevocationList(content, issuer),
      });
    }
  }

  /** Signs the revocation list again if a wrong clock has dated it in the future. Returns whether it has. */
  redateList(): boolean {
    const [list] = listsOf(this.find(CA_FOLDER).certificate, this.#readIfThere(REVOCATION_FILE));
    if (list === undefined || new RevocationList(list).fromMs <= this.nowMs) return false;
    this.signLists();
    return true;
  }

  /** The CA that is being replaced, if any. */
  previous(): (TrustFiles & { readonly hasKey: boolean }) | undefined {
    const [certificates, lists = "", key] = [CERTIFICATE_FILE, REVOCATION_FILE, KEY_FILE].map((file) =>
      this.#readIfThere(join(PREVIOUS, file)),
    );
    return certificates === undefined ? undefined : { certificates, lists, hasKey: key !== undefined };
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
      const reason = `${(cause as Error).message}. Correct the permissions, or restore a copy.`;
      throw new CertsError(`no key with its certificate can be read from ${files.join(" and ")}: ${reason}`, {
        cause,
      });
    }
  }

  /** The CA, unless its key is missing or damaged. */
  usableCa(): Certified | undefined {
    try {
      return this.find(CA_FOLDER);
    } catch (error) {
      if (error instanceof CertsError) return undefined;
      throw error;
    }
  }

  #trusted(): X509Certificate[] {
    return [this.find(CA_FOLDER).certificate, ...certificatesIn(this.previous()?.certificates)];
  }

  reissue(name: string, key: KeyObject, certificate: X509Certificate): void {
    // An earlier release has not recorded the certificate that is being replaced.
    this.register.record(name, this.find(name).certificate, certificate);
    this.writeStores(name, key, certificate, this.#trusted());
  }

  writeStores(
    name: string,
    key: KeyObject,
    certificate: X509Certificate,
    trusted: readonly X509Certificate[],
  ): void {
    const password = this.#read(name, PASSWORD_FILE).trimEnd();
    replaceFiles(
      join(this.directory, name),
      storesOf({ alias: name, key, certificate, password }, trusted, this.nowMs),
    );
  }

  /** Reads a file of the CA's folder. */
  #readIfThere(file: string): string | undefined {
    return readIfThere(this.directory, CA_FOLDER, file);
  }

  #read(name: string, file: string): string {
    return decodeText(readFileSync(join(this.directory, name, file)));
  }
}
