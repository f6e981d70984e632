import { X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { CERTIFICATE_LABEL, pemBlocks, pemText } from "../tls/stores/pem.ts";
import { isValid, readStores, type Store } from "../tls/stores/read-store.ts";
import type { TlsConnectionOptions } from "./dial-options.ts";
import { certificatesIn } from "./runtime-anchors.ts";

/*
 * The files of `caFile`, `certFile`, `keyFile` and `pfxFile` are read like a server's stores. Earlier releases passed them
 * to OpenSSL, so whatever OpenSSL can use stays usable, even if a server would reject it.
 */

type Identity = Pick<TlsConnectionOptions, "cert" | "key" | "pfx">;

/**
 * Replaces the contents that come from a named file by what node:tls takes.
 * @throws StoreError with the name of the file and the cause
 */
export async function withNamedFiles(options: TlsConnectionOptions): Promise<TlsConnectionOptions> {
  const [ca, cert, key, pfx] = (["ca", "cert", "key", "pfx"] as const).map((kind) => storeOf(options, kind));
  return {
    ...options,
    ...(ca?.isFile && { ca: await trustedIn({ ...ca, password: undefined }) }),
    ...(cert && key && (cert.isFile || key.isFile) && (await identityIn(cert, key))),
    ...(pfx?.isFile && (await identityInPfx(pfx))),
  };
}

function storeOf(
  options: TlsConnectionOptions,
  kind: "ca" | "cert" | "key" | "pfx",
): (Store & { readonly isFile: boolean }) | undefined {
  const [file, contents] = [options[`${kind}File`], options[kind]];
  if (typeof contents !== "string" && !(contents instanceof Uint8Array)) return undefined;
  const isFile = file !== undefined && typeof contents !== "string";
  return { name: isFile ? file : kind, bytes: Buffer.from(contents), password: options.passphrase, isFile };
}

async function trustedIn(trustStore: Store): Promise<string> {
  // OpenSSL does not trust a CA that has been commented out.
  const text = pemText(trustStore.bytes)?.replace(/^[ \t]*#.*$/gm, "");
  if (text === undefined) return (await readStores({ trustStore })).ca!.join("");
  // The blocks themselves are passed on, because OpenSSL's trust settings in them may distrust a CA.
  const blocks = pemBlocks(text, CERTIFICATE_LABEL);
  if (blocks.length > 0 && certificatesIn(text).length === blocks.length) return `${blocks.join("\n")}\n`;
  // OpenSSL reads up to the first damaged certificate.
  if (beginsWithCertificate(text)) return text;
  return (await readStores({ trustStore: { ...trustStore, bytes: Buffer.from(text) } })).ca!.join("");
}

function beginsWithCertificate(text: string): boolean {
  try {
    return new X509Certificate(text).raw.length > 0;
  } catch {
    return false;
  }
}

async function identityIn(certificates: Store, keyStore: Store): Promise<Identity> {
  const pem = { cert: pemText(certificates.bytes), key: pemText(keyStore.bytes) };
  const isOneFile = Buffer.compare(certificates.bytes, keyStore.bytes) === 0;
  try {
    const stores = isOneFile ? { keyStore } : { keyStore, certificates };
    const { key, cert } = await readStores(stores, Date.now(), "client");
    return { key, cert: cert + furtherIssuers(pem.cert ?? "", cert!) };
  } catch (error) {
    const isComplete = pem.cert?.includes("CERTIFICATE") && pem.key?.includes("PRIVATE KEY");
    if (isComplete && isUsable({ ...pem, passphrase: keyStore.password })) return pem;
    throw error;
  }
}

/** A file that begins with its own certificate may offer several paths, of which a server knows only one. */
function furtherIssuers(file: string, chain: string): string {
  const [first, ...rest] = certificatesIn(file);
  if (!first?.raw.equals(new X509Certificate(chain).raw)) return "";
  return rest.filter((each) => isValid(each, Date.now()) && !chain.includes(String(each))).join("");
}

/** OpenSSL comes first here, because it also trusts the CAs in the file. */
async function identityInPfx(keyStore: Store): Promise<Identity> {
  if (isUsable({ pfx: Buffer.from(keyStore.bytes), passphrase: keyStore.password })) return {};
  const { key, cert } = await readStores({ keyStore }, Date.now(), "client");
  return { key, cert, pfx: undefined };
}

function isUsable(options: SecureContextOptions): boolean {
  try {
    createSecureContext(options);
    return true;
  } catch {
    return false;
  }
}
