import { basename } from "node:path";
import { type Issued, parseIssued, withSameKeys } from "../certs/ca-register.ts";
import type { CertificateFolders } from "../certs/certificate-folders.ts";

/**
 * Gives a directory the union of what it and the hosts know to be issued and revoked.
 * @returns a line for each certificate that one side has issued under a name that the other has revoked
 */
export function mergeRevocations(
  folders: CertificateFolders,
  issuedOnHosts: readonly string[],
  revokedOnHosts: readonly string[],
): string[] {
  const { register } = folders;
  const revokedHere = new Set(register.revoked());
  const unreadable = folders.recordHolders();
  const ours = parseIssued(register.issued());
  const theirs = parseIssued(issuedOnHosts);
  const all = [...ours, ...theirs];
  const revokedThere = new Set(withSameKeys([...revokedOnHosts, ...register.learnt()], all));
  const onlyIn = (some: Set<string>, others: Set<string>): Issued[] =>
    ours.filter(({ serialNumber }) => some.has(serialNumber) && !others.has(serialNumber));
  // The operator has revoked a name here, and so also means the certificates that other copies have issued under it.
  const meant = namedIn(without(theirs, ours), onlyIn(revokedHere, revokedThere));
  // In the other direction, a certificate stays valid only if its key is known to be new, because it may be the
  // replacement of the revoked one. Releases up to 0.5.0 recorded no keys.
  const learnt = onlyIn(revokedThere, revokedHere);
  const unsent = namedIn(without(ours, theirs), learnt);
  const withKeys = all.filter(({ keyId }) => keyId !== undefined);
  const learntKeys = withKeys.filter((each) =>
    learnt.some(({ serialNumber }) => serialNumber === each.serialNumber),
  );
  const unproven = without(unsent, namedIn(withKeys, learntKeys)).map(({ serialNumber }) => serialNumber);
  register.addLearnt(unproven.filter((each) => !revokedHere.has(each)));
  register.addRevoked([...revokedThere, ...unproven, ...meant.map(({ serialNumber }) => serialNumber)]);
  register.addIssued(issuedOnHosts);
  const revoked = register.revoked();
  const lines = all.flatMap((each) => {
    const { name, serialNumber } = each;
    const what = `${basename(folders.directory)}/${name} with the serial number ${serialNumber}`;
    if (revokedHere.has(serialNumber) || revokedOnHosts.includes(serialNumber)) return [];
    if (revoked.includes(serialNumber)) return `Also revoked: ${what}, which the revoking copy did not know.`;
    return unsent.includes(each)
      ? `Warning: ${name} was revoked, but ${what} has a new key, and is valid.`
      : [];
  });
  for (const { name, serialNumber } of all)
    if (unreadable.includes(name) && revoked.includes(serialNumber))
      lines.push(
        `Warning: ${name} was revoked, but the key store in ${basename(folders.directory)}/${name} cannot be read, so its certificate may still be valid. Unless it has a new key, make it readable and apply again.`,
      );
  return [...new Set(lines)];
}

function namedIn(some: readonly Issued[], others: readonly Issued[]): Issued[] {
  return some.filter(({ name }) => others.some((other) => other.name === name));
}

function without(some: readonly Issued[], others: readonly Issued[]): Issued[] {
  const serialNumbers = new Set(others.map(({ serialNumber }) => serialNumber));
  return some.filter(({ serialNumber }) => !serialNumbers.has(serialNumber));
}
