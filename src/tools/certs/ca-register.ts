/** What a CA has issued and revoked, as plain lines that only grow. Two copies of a CA merge them by union. */

import { hash, type X509Certificate } from "node:crypto";
import { basename } from "node:path";

/** A line `NAME SERIAL [KEY]` of the file `issued`. A certificate can have several. */
export interface Issued {
  readonly name: string;
  readonly serialNumber: string;
  /** The certificate's own key, or the one that a new CA has replaced by it. Releases up to 0.5.0 recorded none. */
  readonly keyId: string | undefined;
}

export const SERIAL_NUMBER: RegExp = /^([\dA-F]{2})+$/;

export function parseIssued(lines: readonly string[]): Issued[] {
  return lines
    .map((line) => line.split(" "))
    .map(([name = "", serialNumber = "", keyId]) => ({ name: basename(name), serialNumber, keyId }))
    .filter(({ serialNumber }) => SERIAL_NUMBER.test(serialNumber));
}

export function keyIdOf({ publicKey }: X509Certificate): string {
  return hash("sha256", publicKey.export({ type: "spki", format: "der" }));
}

/**
 * Adds every certificate that shares a key with a revoked one. A renewal keeps the key, so a copy that has not learnt of
 * a revocation would otherwise admit a leaked key again.
 */
export function withSameKeys(revoked: readonly string[], issued: readonly Issued[]): string[] {
  const all = new Set(revoked);
  // The loop also visits the serial numbers that it adds.
  for (const serialNumber of all)
    for (const { keyId } of issued.filter((each) => each.serialNumber === serialNumber && each.keyId))
      for (const other of issued) if (other.keyId === keyId) all.add(other.serialNumber);
  return [...all];
}
