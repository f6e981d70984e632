import { X509Certificate } from "node:crypto";
import {
  type ConnectionOptions,
  checkServerIdentity,
  createSecureContext,
  type DetailedPeerCertificate,
} from "node:tls";
import { clockStepDetector } from "../tls/clock-step.ts";
import { readRevocationLists } from "../tls/revocation.ts";
import { RevocationList } from "../tls/revocation-status.ts";
import { openClientTls } from "./client-tls.ts";
import type { TlsConnectionOptions } from "./dial-options.ts";
import { withNamedFiles } from "./named-files.ts";
import { certificatesIn, lacksRoot } from "./runtime-anchors.ts";

/** A client's keys and certificates as options of node:https. */
export interface HttpsIdentity extends Pick<ConnectionOptions, "secureContext" | "checkServerIdentity"> {
  readonly ca?: string | undefined;
  /** Set if `ca` lacks a root. Otherwise the chain is followed to its root, whose dates and constraints apply. */
  readonly allowPartialTrustChain?: boolean;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** Why the stores are left out. It is no error by itself, because a call may not need them. */
  readonly storeProblem?: string;
}

/** Opening a store is slow on purpose, and monitors call every few seconds. */
const IDENTITIES = new WeakMap<
  TlsConnectionOptions,
  { readonly opened: Promise<HttpsIdentity>; hasClockStepped(): boolean }
>();

/** What a call of an AdminServer can use of a client's TLS options. */
export function httpsIdentityOf(options: TlsConnectionOptions): Promise<HttpsIdentity> {
  if (IDENTITIES.get(options)?.hasClockStepped() !== false)
    IDENTITIES.set(options, { opened: open(options), hasClockStepped: clockStepDetector() });
  return IDENTITIES.get(options)!.opened;
}

async function open(given: TlsConnectionOptions): Promise<HttpsIdentity> {
  // If the files cannot be used, nothing is trusted, so that the call fails.
  const options = await withNamedFiles(given).catch((): TlsConnectionOptions => ({ ca: "\n" }));
  const pem = (value: unknown) => (typeof value === "string" ? value : undefined);
  const files = {
    ...trustIn(pem(options.ca)),
    cert: pem(options.cert),
    key: pem(options.key),
    ...revocationIn(given),
  };
  if (options.keyStore === undefined && options.trustStore === undefined) return files;
  return withStores(files, options).catch(({ message }: Error) => ({ ...files, storeProblem: message }));
}

function trustIn(ca: string | undefined): HttpsIdentity {
  return ca !== undefined && lacksRoot(certificatesIn(ca)) ? { ca, allowPartialTrustChain: true } : { ca };
}

/** OpenSSL would demand a list for every CA, and an AdminServer often has another one than the client port. */
function revocationIn({ crl, crlFile = "crl" }: TlsConnectionOptions): HttpsIdentity {
  if (crl === undefined) return {};
  let lists: RevocationList[];
  try {
    lists = readRevocationLists({ name: crlFile, bytes: Buffer.from(crl) }).map(
      (pem) => new RevocationList(pem),
    );
  } catch (error) {
    return { checkServerIdentity: () => error as Error };
  }
  return {
    checkServerIdentity(host, peer) {
      // A root is its own issuer, which ends the iteration.
      const chain = new Set([peer as DetailedPeerCertificate]);
      for (const each of chain) {
        const certificate = new X509Certificate(each.raw);
        if (lists.some((list) => list.covers(certificate) && list.lists(certificate)))
          return new Error("its certificate is revoked");
        if (each.issuerCertificate !== undefined) chain.add(each.issuerCertificate);
      }
      return checkServerIdentity(host, peer);
    },
  };
}

/** The stores only add to the files, because an AdminServer often has another CA than the client port. */
async function withStores(files: HttpsIdentity, options: TlsConnectionOptions): Promise<HttpsIdentity> {
  const { stores } = await openClientTls(options);
  const own = files.cert === undefined ? { cert: stores.cert as string, key: stores.key as string } : files;
  const identity = { ...files, cert: own.cert, key: own.key };
  if (options.trustStore === undefined) return identity;
  const ca = [stores.ca!].flat().join("\n");
  const trusted = { ...identity, ca, allowPartialTrustChain: true };
  const secureContext = createSecureContext({ ...trusted, ca: files.ca });
  secureContext.context.addCACert(ca);
  // `ca` stays, because node:https shares connections by it.
  return { ...trusted, secureContext };
}
