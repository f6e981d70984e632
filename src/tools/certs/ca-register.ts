/** What a CA has issued and revoked, as plain lines that only grow. Two copies of a CA merge them by union. */

import type { X509Certificate } from "node:crypto";
import { appendFileSync } from "node:fs";
import { basename, join } from "node:path";
import { unescape as percentDecode } from "node:querystring";
import { isKeyEntry, keyEntryOf, keyIdOf } from "../../transport/tls/key-entry.ts";
import { CertsError } from "./certs-error.ts";
import { CA_FOLDER, REVOCATION_FILE } from "./file-names.ts";
import { newSerialNumber } from "./new-certificate.ts";
import { readIfThere } from "./private-files.ts";
import { revokedSerialNumbers } from "./revocation-list.ts";

/** One revoked serial number on each line. The signed lists are derived from it. */
const REVOKED_FILE = "revoked";
/** The same format: what a merge has revoked as a precaution. A later merge must not take that for `certs revoke`. */
const LEARNT_FILE = "learnt";
/** The certificates that were issued. */
const ISSUED_FILE = "issued";
/** The same format. Earlier releases recorded only what a renewal replaced, under the name as it was typed. */
const REPLACED_FILE = "replaced";

/** A line `NAME SERIAL [KEY]` of the file `issued`. A certificate can have several. */
export interface Issued {
  readonly name: string;
  readonly serialNumber: string;
  /** The certificate's own key, or the one that a new CA has replaced by it. Releases up to 0.5.0 recorded none. */
  readonly keyId: string | undefined;
}

export const SERIAL_NUMBER: RegExp = /^([\dA-F]{2})+$/;

export class CaRegister {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** The lines that record the certificates. */
  issued(): string[] {
    return [...new Set([ISSUED_FILE, REPLACED_FILE].flatMap((file) => this.#lines(file)))];
  }

  addIssued(lines: readonly string[]): void {
    this.#addLines(ISSUED_FILE, lines);
  }

  /** Records certificates with their keys. `apply` finds a host's renewal by the line without the key. */
  record(name: string, ...certificates: X509Certificate[]): void {
    for (const each of certificates)
      this.addIssued([
        issuedLine(name, each.serialNumber),
        issuedLine(name, each.serialNumber, keyIdOf(each)),
      ]);
  }

  /** All certificates that a name has had, even if its folder has been deleted. */
  issuedTo(name: string): Issued[] {
    return parseIssued(this.issued()).filter((each) => each.name === name);
  }

  learnt(): string[] {
    return this.#serialNumbersIn(LEARNT_FILE);
  }

  addLearnt(serialNumbers: readonly string[]): void {
    this.#addLines(LEARNT_FILE, serialNumbers);
  }

  /** Records revocations, which needs no key. A signed list puts them into effect. */
  addRevoked(serialNumbers: readonly string[]): void {
    this.#addLines(REVOKED_FILE, [...this.revoked(), ...serialNumbers]);
  }

  /** Records an unused serial number for each name, so that its next revocation differs from all earlier ones. */
  reserveSerialNumbers(names: readonly string[]): void {
    const holders = names.filter((name) => name !== CA_FOLDER);
    this.addIssued(holders.map((name) => issuedLine(name, newSerialNumber().toString("hex").toUpperCase())));
  }

  /** Whether a certificate or its key is revoked. */
  isRevoked(certificate: X509Certificate): boolean {
    const revoked = this.revoked();
    return revoked.includes(certificate.serialNumber) || revoked.includes(keyEntryOf(keyIdOf(certificate)));
  }

  /** The revoked serial numbers, with the entries for their keys. @throws CertsError if a file is damaged */
  revoked(): string[] {
    const recorded = this.#serialNumbersIn(REVOKED_FILE);
    // Releases up to 0.5.0 stored a revocation only in the list.
    const list = readIfThere(this.#folder, REVOCATION_FILE);
    try {
      if (list !== undefined) recorded.push(...revokedSerialNumbers(list));
    } catch (cause) {
      const path = join(this.#folder, REVOCATION_FILE);
      throw new CertsError(`${path} is damaged: restore it from the copy on a server`, { cause });
    }
    return withSameKeys(recorded, parseIssued(this.issued()));
  }

  #serialNumbersIn(file: string): string[] {
    const lines = this.#lines(file).map((line) => line.toUpperCase());
    if (lines.every((line) => SERIAL_NUMBER.test(line))) return lines;
    throw new CertsError(`${join(this.#folder, file)} is damaged: each line must be one serial number`);
  }

  #lines(file: string): string[] {
    return (readIfThere(this.#folder, file) ?? "").split(/[\r\n]/).flatMap((line) => line.trim() || []);
  }

  /** Appends the lines that a file lacks, so that commands which run at the same time lose no record. */
  #addLines(file: string, lines: readonly string[]): void {
    const known = new Set(this.#lines(file));
    const added = [...new Set(lines)].filter((line) => !known.has(line));
    if (added.length === 0) return;
    // An editor can leave the last line without its end.
    const text = `${/[^\n]$/.test(readIfThere(this.#folder, file) ?? "") ? "\n" : ""}${added.join("\n")}\n`;
    appendFileSync(join(this.#folder, file), text, { mode: 0o600, flush: true });
  }
}

/** White space is percent-encoded, because it separates the fields. */
export function issuedLine(name: string, ...fields: string[]): string {
  return [name.replace(/[\s%]/g, (character) => encodeURIComponent(character)), ...fields].join(" ");
}

export function parseIssued(lines: readonly string[]): Issued[] {
  return lines
    .map((line) => line.split(" "))
    .map(([name = "", serialNumber = "", keyId]) => ({
      name: percentDecode(basename(name)),
      serialNumber,
      keyId,
    }))
    .filter(({ serialNumber }) => SERIAL_NUMBER.test(serialNumber));
}

/**
 * Adds the key of each revoked certificate, and each certificate of a revoked key. The latter is for the programs that
 * compare only serial numbers.
 */
export function withSameKeys(revoked: readonly string[], issued: readonly Issued[]): string[] {
  const pairs = issued
    .map(({ serialNumber, keyId = "" }) => ({ serialNumber, key: keyEntryOf(keyId) }))
    .filter(({ key }) => isKeyEntry(key));
  const all = new Set(revoked);
  // The loop also visits the entries that it adds.
  for (const entry of all)
    for (const { serialNumber, key } of pairs)
      if (entry === serialNumber || entry === key) all.add(serialNumber).add(key);
  return [...all];
}
