import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { type CertificateUse, hasSigned, usageCode } from "../chain-validation.ts";
import { typeProblem } from "../key-fit.ts";
import { pemBlocks, pemText, readPem } from "./pem.ts";
import { ambiguousBlock } from "./pem-markers.ts";
import type { StoreEntries } from "./store-entries.ts";
import { checkTrustSettings } from "./trust-settings.ts";

/** A key store or a trust store: PEM, PKCS#12 or JKS. The format is detected from the contents, not the file name. */
export interface Store {
  /** The name for messages, preferably the path. */
  readonly name: string;
  readonly bytes: Uint8Array;
  /** Undefined or empty: none. */
  readonly password?: string | undefined;
}

export interface Stores {
  /** Our own key and its certificates. Of several keys, the first one that is valid today and fits the role. */
  readonly keyStore?: Store | undefined;
  /** The certificates of `keyStore`, if they are in a file of their own. */
  readonly certificates?: Store | undefined;
  /** The CAs to trust. */
  readonly trustStore?: Store | undefined;
}

/** What `tls.createSecureContext` takes, for a server and a client alike; all of it PEM, the key not encrypted. */
export interface StoreContents {
  readonly key?: string;
  /** The certificate of `key`, then those that lead to its CA. */
  readonly cert?: string;
  readonly ca?: string[];
}

type Role = CertificateUse["role"];
type Identity = Required<Pick<StoreContents, "key" | "cert">>;

/** A store that cannot be used. Its message names the store, says why, and what to do. */
export class StoreError extends Error {
  override readonly name = "StoreError";
}

/**
 * Reads the stores of a TLS connection. As in Java, an expired certificate is not an error here, so the server still
 * starts. Callers report it with {@link expiryWarnings}.
 * @throws {@link StoreError} for a wrong password, an unknown format, or a missing or mismatched key or certificate
 */
export async function readStores(
  stores: Stores,
  nowMs: number = Date.now(),
  role: Role = "server",
): Promise<StoreContents> {
  return (await readStoresForRoles(stores, nowMs))[role];
}

/** Like {@link readStores}, for a side that both accepts and dials. Usually both roles have the same key. */
export async function readStoresForRoles(
  { keyStore, certificates, trustStore }: Stores,
  nowMs: number,
): Promise<Record<Role, StoreContents>> {
  const own = keyStore && (await identities(keyStore, certificates, nowMs));
  const trusted = trustStore && { ca: await cas(trustStore) };
  return { server: { ...own?.server, ...trusted }, client: { ...own?.client, ...trusted } };
}

/** One sentence for each of our own certificates that is not valid at `nowMs`. */
export function expiryWarnings({ cert }: StoreContents, nowMs: number): string[] {
  return pemBlocks(cert ?? "", "CERTIFICATE").flatMap((pem) => {
    const certificate = new X509Certificate(pem);
    const { validFrom, validTo } = certificate;
    if (Date.parse(validTo) < nowMs)
      return [`the certificate of ${subjectOf(certificate)} expired on ${validTo}`];
    if (Date.parse(validFrom) > nowMs)
      return [`the certificate of ${subjectOf(certificate)} is not valid before ${validFrom}`];
    return [];
  });
}

/** One sentence for each certificate of the trust store that has expired. Like Java, we continue to trust it. */
export function anchorWarnings({ ca = [] }: StoreContents, nowMs: number): string[] {
  return ca
    .map((pem) => new X509Certificate(pem))
    .filter(({ validTo }) => Date.parse(validTo) < nowMs)
    .map(
      (anchor) =>
        `the trust store's certificate of ${subjectOf(anchor)} expired on ${anchor.validTo}. ` +
        "It stays trusted, as in Java, until you remove it",
    );
}

/** Appends to a lone certificate its issuers from the trust store. OpenSSL would otherwise do so in every handshake. */
export function withIssuers(contents: StoreContents, nowMs: number): StoreContents {
  const own = pemBlocks(contents.cert ?? "", "CERTIFICATE");
  if (own.length !== 1 || contents.ca === undefined) return contents;
  const issuers = contents.ca
    .map((pem) => new X509Certificate(pem))
    .filter((issuer) => isValid(issuer, nowMs));
  return { ...contents, cert: chainOf(new X509Certificate(own[0]!), issuers, nowMs).join("") };
}

async function identities(
  store: Store,
  separate: Store | undefined,
  nowMs: number,
): Promise<Record<Role, Identity>> {
  const given = separate && (await reading(separate, async () => (await entriesOf(separate)).certificates));
  if (given?.length === 0)
    throw new StoreError(`${separate!.name} cannot be used: there is no certificate in it`);
  return reading(store, async () => {
    const entries = await entriesOf(store);
    const keys = (await entries.openKeys()).map((key) =>
      createPrivateKey({ key, format: "der", type: "pkcs8" }),
    );
    const certificates = (given ?? entries.certificates).map((der) => new X509Certificate(der));
    if (keys.length === 0) throw new Error("there is no private key in it");
    if (certificates.length === 0) throw new Error("there is a private key in it, but no certificate");
    const pairs = keys.flatMap((key) =>
      certificates.filter((certificate) => certificate.checkPrivateKey(key)).map((own) => ({ key, own })),
    );
    if (pairs.length === 0) {
      const subjects = certificates.map(subjectOf).join("; ");
      throw new Error(
        `its private key belongs to none of the certificates in ${separate?.name ?? "it"} (${subjects})`,
      );
    }
    const valid = pairs.filter(({ own }) => isValid(own, nowMs));
    const identityFor = (role: Role): Identity => {
      const fitting = valid.length > 1 ? valid.find(({ own }) => fitsRole(own, role)) : undefined;
      const { key, own } = fitting ?? valid[0] ?? pairs[0]!;
      return { key: pemOf(key), cert: chainOf(own, certificates, nowMs).join("") };
    };
    const server = identityFor("server");
    return { server, client: valid.length > 1 ? identityFor("client") : server };
  });
}

/** Whether peers accept the usages and the type of key of this certificate. */
export function fitsRole(own: X509Certificate, role: Role): boolean {
  try {
    return usageCode([own], role) === undefined && typeProblem(own.publicKey) === undefined;
  } catch {
    // One certificate with a malformed extension must not spoil the store.
    return false;
  }
}

async function cas(store: Store): Promise<string[]> {
  return reading(store, async () => {
    const { trusted, certificates } = await entriesOf(store);
    if (trusted.length > 0) return trusted.map((der) => new X509Certificate(der).toString());
    throw new Error(
      certificates.length === 0
        ? "there is no certificate in it"
        : "there is no certificate in it to trust, only those of a private key; it is a key store",
    );
  });
}

async function reading<T>({ name }: Store, read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (cause) {
    throw new StoreError(`${name} cannot be used: ${(cause as Error).message}`, { cause });
  }
}

/** Java's formats need a package, which is loaded only here. */
async function entriesOf({ bytes, password = "" }: Store): Promise<StoreEntries> {
  if (bytes.length === 0) throw new Error("it is empty");
  const text = pemText(bytes);
  if (text !== undefined) {
    const ambiguity = ambiguousBlock(text);
    if (ambiguity !== undefined) throw new Error(ambiguity);
    const entries = readPem(text, password);
    checkTrustSettings(text);
    return entries;
  }
  const { readBinaryStore } = await import("./binary-store.ts");
  return readBinaryStore(bytes, password);
}

/** The certificate, then its issuer, and so on, as far as they are there. A renewed issuer replaces the expired one. */
function chainOf(
  own: X509Certificate,
  certificates: readonly X509Certificate[],
  nowMs: number,
): X509Certificate[] {
  const chain = [own];
  for (let last = own; ;) {
    // A store may hold an issuer twice: beside the key, and as one to trust.
    const isNew = (other: X509Certificate) =>
      chain.every(({ raw }) => !raw.equals(other.raw)) &&
      (isValid(other, nowMs) || chain.slice(1).every(({ subject }) => subject !== other.subject));
    const issuers = certificates.filter(
      (other) => isNew(other) && last.checkIssued(other) && hasSigned(other, last),
    );
    const issuer = issuers.find((each) => isValid(each, nowMs)) ?? issuers[0];
    if (issuer === undefined) return chain;
    chain.push(issuer);
    last = issuer;
  }
}

/** Whether `nowMs` is within the certificate's dates. */
export function isValid({ validFrom, validTo }: X509Certificate, nowMs: number): boolean {
  return Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo);
}

function pemOf(key: KeyObject): string {
  return key.export({ type: "pkcs8", format: "pem" }) as string;
}

/** A certificate may have only alternative names. Node then has no subject for it, despite its type. */
function subjectOf({ subject, subjectAltName }: X509Certificate): string {
  return (subject || subjectAltName || "nobody").replaceAll("\n", ", ");
}
