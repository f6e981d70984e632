import { createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { HAS_OPENSSL } from "../tls/runtime-checks.ts";
import { CERTIFICATE_LABEL, pemBlocks, pemText } from "../tls/stores/pem.ts";
import { enabledStarts, withOnly } from "../tls/stores/pem-markers.ts";
import { fitsRole, isValid, readStores, type Store, StoreError } from "../tls/stores/read-store.ts";
import type { TlsConnectionOptions } from "./dial-options.ts";
import { certificatesIn } from "./runtime-anchors.ts";

/*
 * The files of `caFile`, `certFile`, `keyFile` and `pfxFile` are read like a server's stores. Earlier releases passed them
 * to OpenSSL, so whatever OpenSSL can use stays usable, even if a server would reject it. Contents that a program passes
 * itself have the same reader, but what that rejects is left to OpenSSL.
 */

type Identity = Pick<TlsConnectionOptions, "cert" | "key" | "pfx">;
type Pem = string | Buffer;
type Source = Store & { readonly isFile: boolean };

/**
 * Replaces the keys and certificates by what node:tls takes.
 * @throws StoreError with the name of the file and the cause
 */
export async function withNamedFiles(options: TlsConnectionOptions): Promise<TlsConnectionOptions> {
  const [cert, key, pfx] = (["cert", "key", "pfx"] as const).map((kind) => sourceOf(options, kind));
  return {
    ...options,
    ...(options.ca && { ca: await openedCa(options, options.ca) }),
    ...(cert && key && (await openedPair(cert, key))),
    ...(pfx && (await identityInPfx(pfx).catch(ignoreUnless(pfx.isFile)))),
  };
}

function sourceOf(options: TlsConnectionOptions, kind: "ca" | "cert" | "key" | "pfx"): Source | undefined {
  const [file, contents] = [options[`${kind}File`], options[kind]];
  if (typeof contents !== "string" && !(contents instanceof Uint8Array)) return undefined;
  const isFile = file !== undefined && typeof contents !== "string";
  return { name: isFile ? file : kind, bytes: Buffer.from(contents), password: options.passphrase, isFile };
}

function ignoreUnless(isFile: boolean): (error: unknown) => undefined {
  return (error) => {
    if (isFile) throw error;
  };
}

async function openedCa(options: TlsConnectionOptions, ca: Pem | Pem[]): Promise<Pem | Pem[]> {
  const open = async (part: Pem, caFile?: string): Promise<Pem> => {
    const source = sourceOf({ ca: part, caFile }, "ca");
    return (source && (await trustedIn(source).catch(ignoreUnless(source.isFile)))) ?? part;
  };
  return Array.isArray(ca) ? Promise.all(ca.map((part) => open(part))) : open(ca, options.caFile);
}

async function openedPair(cert: Source, key: Source): Promise<Identity | undefined> {
  if (cert.isFile || key.isFile) return identityIn(cert, key);
  return beginsWithUsablePair(cert, key) ? undefined : identityIn(cert, key).catch(() => undefined);
}

/** OpenSSL takes the first certificate and the first key. */
function beginsWithUsablePair(cert: Store, { bytes, password = "" }: Store): boolean {
  try {
    const key = createPrivateKey({ key: Buffer.from(bytes), passphrase: password });
    const own = new X509Certificate(Buffer.from(cert.bytes).toString());
    return own.checkPrivateKey(key) && suitsClient(own);
  } catch {
    return false;
  }
}

function suitsClient(own: X509Certificate): boolean {
  return isValid(own, Date.now()) && fitsRole(own, "client");
}

async function trustedIn(trustStore: Source): Promise<string> {
  const whole = pemText(trustStore.bytes);
  if (whole === undefined) return (await readStores({ trustStore })).ca!.join("");
  const text = withOnly(whole, enabledStarts(whole));
  // The blocks themselves are passed on, because OpenSSL's trust settings in them may distrust a CA.
  const blocks = pemBlocks(text, CERTIFICATE_LABEL);
  if (blocks.length > 0 && certificatesIn(text).length === blocks.length) return `${blocks.join("\n")}\n`;
  // OpenSSL reads up to the first damaged certificate.
  if (beginsWithCertificate(text)) return text;
  // OpenSSL can use nothing of this text, perhaps because of a comment line within a block.
  const uncommented = text.replace(/^[ \t]*#.*$/gm, "");
  if (uncommented !== text && uncommented.includes("-----BEGIN "))
    return trustedIn({ ...trustStore, bytes: Buffer.from(uncommented) });
  if (!trustStore.isFile) return text;
  if (!text.includes("-----BEGIN "))
    throw new StoreError(
      `${trustStore.name} cannot be used: there is no certificate in it without a comment mark or other text before BEGIN`,
    );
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
    if (isComplete && contextOf({ ...pem, passphrase: keyStore.password })) return pem;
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
  const opened = contextOf({ pfx: Buffer.from(keyStore.bytes), passphrase: keyStore.password });
  if (opened === undefined) {
    const { key, cert } = await readStores({ keyStore }, Date.now(), "client");
    return { key, cert, pfx: undefined };
  }
  // Only Node.js tells which certificate it has taken.
  const taken: unknown = HAS_OPENSSL && opened.context.getCertificate?.();
  if (taken instanceof Uint8Array && suitsClient(new X509Certificate(taken))) return {};
  const { withOneKey } = await import("./pfx-choice.ts");
  // OpenSSL may open a file that we cannot.
  return { pfx: await withOneKey(keyStore).catch(() => Buffer.from(keyStore.bytes)) };
}

function contextOf(options: SecureContextOptions): SecureContext | undefined {
  try {
    return createSecureContext(options);
  } catch {
    return undefined;
  }
}
