import { createSecureContext } from "node:tls";
import { pemBlocks, pemText } from "./stores/pem.ts";
import { ambiguousBlock } from "./stores/pem-markers.ts";
import type { Store } from "./stores/read-store.ts";
import type { TlsSettings } from "./tls-settings.ts";

/**
 * The revocation lists to check peers against, as PEM; empty when revocation is not checked.
 *
 * Node checks against lists that it is given. It neither downloads them nor verifies OCSP responses. A configuration
 * that relies on either is rejected, because ignoring it would admit revoked certificates.
 *
 * @throws Error that names the key and says what to do instead
 */
export function revocationLists(
  { checksCrl, checksOcsp }: Pick<TlsSettings, "checksCrl" | "checksOcsp">,
  prefix: string,
  { crlFile, trustStore }: { readonly crlFile?: Store | undefined; readonly trustStore?: Store | undefined },
): string[] {
  const advice = `save the CA's revocation list in a file and name it in ${prefix}crl.location`;
  if (checksOcsp)
    throw new Error(
      `${prefix}ocsp=true is not supported, Node cannot verify OCSP answers: remove it, ${advice}`,
    );
  if (crlFile !== undefined) return readRevocationLists(crlFile);
  if (!checksCrl) return [];
  const lists = trustStore && listsIn(trustStore);
  if (trustStore && lists?.length) return checked(trustStore, lists);
  throw new Error(`${prefix}crl=true needs a revocation list, and lists are not downloaded: ${advice}`);
}

/** The lists in a PEM or DER file, as PEM. @throws Error that names the file */
export function readRevocationLists(file: Store): string[] {
  return checked(file, listsIn(file) ?? [revocationListPem(file.bytes)]);
}

function listsIn({ name, bytes }: Store): string[] | undefined {
  const text = pemText(bytes);
  if (text === undefined) return undefined;
  const ambiguity = ambiguousBlock(text);
  if (ambiguity !== undefined) throw new Error(`${name} cannot be used: ${ambiguity}`);
  return pemBlocks(text, "X509 CRL");
}

/** Converts a revocation list from DER to PEM. */
export function revocationListPem(bytes: Uint8Array): string {
  const lines =
    Buffer.from(bytes)
      .toString("base64")
      .match(/.{1,64}/g) ?? [];
  return ["-----BEGIN X509 CRL-----", ...lines, "-----END X509 CRL-----", ""].join("\n");
}

function checked({ name }: Store, lists: string[]): string[] {
  const problem = `${name} cannot be used: it holds no readable revocation list (PEM or DER)`;
  if (lists.length === 0) throw new Error(problem);
  if (process.versions.deno !== undefined)
    throw new Error(`${name} cannot be used: Deno ignores revocation lists, so run this program on Node.js`);
  try {
    createSecureContext({ crl: lists });
  } catch (cause) {
    throw new Error(problem, { cause });
  }
  return lists;
}
