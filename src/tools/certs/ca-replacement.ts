/** The steps in which a directory replaces its CA. */

import { randomBytes } from "node:crypto";
import { renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { keyIdOf } from "../../transport/tls/key-entry.ts";
import { issuedLine } from "./ca-register.ts";
import type { CertificateFolders, TrustFiles } from "./certificate-folders.ts";
import { type Certified, certificatesIn, certify, daysOf, newKey } from "./certified.ts";
import { CA_FOLDER, CERTIFICATE_FILE, KEY_FILE, PREVIOUS, REVOCATION_FILE } from "./file-names.ts";
import { makeFolder, replaceFiles } from "./private-files.ts";
import { pemOf } from "./stores.ts";

/** Begins to replace the CA that the servers trust, whose key may be lost. {@link succeedPrevious} follows. */
export function setPrevious(folders: CertificateFolders, { certificates, lists }: TrustFiles): void {
  const own = folders.usableCa();
  const isOwn = own !== undefined && certificatesIn(certificates).every((ca) => ca.checkPrivateKey(own.key));
  // Any other CA here is that of an outdated copy, and must not be taken for the successor.
  if (!isOwn) rmSync(join(folders.directory, CA_FOLDER, KEY_FILE), { force: true });
  makeFolder(join(folders.directory, CA_FOLDER), PREVIOUS, {
    [CERTIFICATE_FILE]: certificates,
    [REVOCATION_FILE]: lists,
    ...(isOwn && { [KEY_FILE]: pemOf(own.key) }),
  });
}

/** Takes over the lists that another copy has signed with the previous CA's key. */
export function adoptPreviousLists(folders: CertificateFolders, lists: string): void {
  replaceFiles(join(folders.directory, CA_FOLDER, PREVIOUS), { [REVOCATION_FILE]: lists });
}

/** Creates the successor of the previous CA, and new keys for all holders. It resumes after an interruption. */
export function succeedPrevious(folders: CertificateFolders, subject: string, days: number): void {
  const own = folders.usableCa()?.certificate;
  if (
    own === undefined ||
    certificatesIn(folders.previous()!.certificates).some((old) => old.publicKey.equals(own.publicKey))
  ) {
    const key = newKey();
    // Some clients choose a CA by its name alone.
    const name = `${subject} ${randomBytes(4).toString("hex")}`;
    const certificate = certify({ name, use: CA_FOLDER, hosts: [], key, days }, folders.nowMs);
    replaceFiles(join(folders.directory, CA_FOLDER), {
      [KEY_FILE]: pemOf(key),
      [CERTIFICATE_FILE]: `${certificate}`,
    });
  }
  const issuer = folders.find(CA_FOLDER);
  folders.signLists();
  for (const { name, use, hosts, certificate } of holdersIn(folders)) {
    if (certificate.verify(issuer.certificate.publicKey)) continue;
    const key = newKey();
    const successor = certify({ name, use, hosts, key, days: daysOf(certificate) }, folders.nowMs, issuer);
    // Another copy may have revoked this holder, and a new CA must not admit it again.
    folders.register.addIssued([issuedLine(name, successor.serialNumber, keyIdOf(certificate))]);
    folders.reissue(name, key, successor);
  }
}

/** Ends a replacement: the trust stores no longer have the previous CA. */
export function dropPrevious(folders: CertificateFolders): void {
  const trusted = [folders.find(CA_FOLDER).certificate];
  for (const { name, key, certificate } of holdersIn(folders))
    folders.writeStores(name, key, certificate, trusted);
  forgetPrevious(folders);
}

/** Deletes the files of the previous CA. */
export function forgetPrevious(folders: CertificateFolders): void {
  // The folder is renamed first, because a half-deleted one would look like a CA whose key is lost.
  const dropped = join(folders.directory, CA_FOLDER, `.dropped-${folders.nowMs}`);
  renameSync(join(folders.directory, CA_FOLDER, PREVIOUS), dropped);
  rmSync(dropped, { recursive: true });
}

/** The servers and clients that are not revoked. */
function holdersIn(folders: CertificateFolders): Certified[] {
  return folders
    .names()
    .slice(1)
    .map((name) => folders.find(name))
    .filter(({ certificate }) => !folders.register.isRevoked(certificate));
}
