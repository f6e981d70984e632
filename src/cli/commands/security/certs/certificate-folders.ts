import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  X509Certificate,
} from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { decodeText } from "../../../../base/decode-text.ts";
import { CertsError } from "./certs-error.ts";
import { type CertificateContent, newCertificate } from "./new-certificate.ts";
import { makeFolder, replaceFiles } from "./private-files.ts";
import { newRevocationList, revokedSerialNumbers } from "./revocation-list.ts";
import { pemOf, storesOf } from "./stores.ts";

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
/** In the CA's folder: a line with the name and the serial number of each certificate that a renewal replaced. */
const REPLACED_FILE = "replaced";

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
    const certificate = this.#certificate({ name, use, hosts, key, days }, issuer);
    const password = randomBytes(24).toString("base64url");
    const stores = storesOf({ alias: name, key, certificate, password }, issuer.certificate, this.#nowMs);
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
      if (this.#readIfThere(REVOCATION_FILE) !== undefined) this.revoke([]);
      return this.find(name);
    }
    if (this.isRevoked(old))
      throw new CertsError(
        `${name} is revoked, and a renewal would keep its key: delete its folder and make it again`,
      );
    const replaced = `${this.#readIfThere(REPLACED_FILE) ?? ""}${name} ${old.serialNumber}\n`;
    replaceFiles(join(this.directory, CA_FOLDER), { [REPLACED_FILE]: replaced });
    const issuer = this.find(CA_FOLDER);
    const certificate = this.#certificate(content, issuer);
    const password = this.#read(name, PASSWORD_FILE).trimEnd();
    const stores = storesOf({ alias: name, key, certificate, password }, issuer.certificate, this.#nowMs);
    replaceFiles(join(this.directory, name), stores);
    return this.find(name);
  }

  /**
   * Adds the certificates of `names` to the revocation list, with their earlier ones, which have the same key.
   * @returns the path of the list
   */
  revoke(names: readonly string[]): string {
    if (names.includes(CA_FOLDER))
      throw new CertsError("the CA cannot revoke itself: make a new one in another --dir");
    const issuer = this.find(CA_FOLDER);
    const replaced = (this.#readIfThere(REPLACED_FILE) ?? "").split(/\r?\n/).map((line) => line.split(" "));
    const serialNumbers = new Set([
      ...names.map((name) => this.find(name).certificate.serialNumber),
      ...replaced.flatMap(([name, serialNumber]) => (names.includes(name!) && serialNumber) || []),
    ]);
    const content = {
      serialNumbers: [...serialNumbers],
      validFromMs: this.#nowMs - CLOCKS_APART_MS,
      validToMs: Date.parse(issuer.certificate.validTo),
    };
    const list = this.#withList((previous) => newRevocationList({ ...content, previous }, issuer));
    replaceFiles(join(this.directory, CA_FOLDER), { [REVOCATION_FILE]: list });
    return join(this.directory, CA_FOLDER, REVOCATION_FILE);
  }

  /** The PEM files that a server needs from this CA, by name. An empty revocation list is created if there is none. */
  serverFiles(name: string): Record<string, string> {
    if (this.#readIfThere(REVOCATION_FILE) === undefined) this.revoke([]);
    // The server of a deleted folder still needs the list.
    const stores = ["truststore.pem", KEY_STORE].filter((file) =>
      existsSync(join(this.directory, name, file)),
    );
    return {
      ...Object.fromEntries(stores.map((file) => [file, this.#read(name, file)])),
      [REVOCATION_FILE]: this.#read(CA_FOLDER, REVOCATION_FILE),
    };
  }

  isRevoked({ serialNumber }: X509Certificate): boolean {
    return this.#withList((list) => list !== undefined && revokedSerialNumbers(list).includes(serialNumber));
  }

  /** The names of all folders, the CA first. @throws CertsError when there is no CA */
  names(): string[] {
    this.find(CA_FOLDER);
    const others = readdirSync(this.directory).filter(
      (name) => name !== CA_FOLDER && existsSync(join(this.directory, name, KEY_STORE)),
    );
    return [CA_FOLDER, ...others.sort()];
  }

  /** Reads a folder. @throws CertsError if it does not exist, or its files cannot be used */
  find(name: string): Certified {
    const isCa = name === CA_FOLDER;
    const [keyFile, certificateFile] = isCa ? [KEY_FILE, CERTIFICATE_FILE] : [KEY_STORE, KEY_STORE];
    if (!existsSync(join(this.directory, name, certificateFile))) {
      throw new CertsError(
        isCa
          ? `there is no CA in ${this.directory}: make one with \`menagerie certs init\`, or name its directory with --dir`
          : `there is no certificate for ${name} in ${this.directory}: \`menagerie certs list\` lists the names`,
      );
    }
    try {
      const key = createPrivateKey(this.#read(name, keyFile));
      const certificate = new X509Certificate(this.#read(name, certificateFile));
      if (key.asymmetricKeyType !== "ec" || !certificate.checkPrivateKey(key))
        throw new Error("the key does not match the certificate");
      const isServer = certificate.keyUsage?.includes(SERVER_USE) === true;
      const use = certificate.ca ? CA_FOLDER : isServer ? "server" : "client";
      return { name, use, hosts: hostsOf(certificate), certificate, key };
    } catch (cause) {
      const files = [...new Set([keyFile, certificateFile])].map((file) => join(this.directory, name, file));
      const reason = (cause as Error).message;
      throw new CertsError(`no key with its certificate can be read from ${files.join(" and ")}: ${reason}`, {
        cause,
      });
    }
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

  #withList<T>(use: (list: string | undefined) => T): T {
    const list = this.#readIfThere(REVOCATION_FILE);
    try {
      return use(list);
    } catch (cause) {
      const path = join(this.directory, CA_FOLDER, REVOCATION_FILE);
      throw new CertsError(`${path} is damaged: restore it from the copy on a server`, { cause });
    }
  }

  /** Reads a file of the CA's folder. */
  #readIfThere(file: string): string | undefined {
    return existsSync(join(this.directory, CA_FOLDER, file)) ? this.#read(CA_FOLDER, file) : undefined;
  }

  #read(name: string, file: string): string {
    return decodeText(readFileSync(join(this.directory, name, file)));
  }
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
