import { X509Certificate } from "node:crypto";
import { type ConnectionOptions, checkServerIdentity, createSecureContext } from "node:tls";
import { clockStepDetector } from "../tls/clock-step.ts";
import { openClientTls } from "./client-tls.ts";
import type { TlsConnectionOptions } from "./dial-options.ts";
import { withNamedFiles } from "./named-files.ts";
import { certificatesIn, lacksRoot } from "./runtime-anchors.ts";
import { extraCas } from "./tls-source.ts";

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
  const files = { ...trustIn(pem(options.ca)), cert: pem(options.cert), key: pem(options.key) };
  if (options.keyStore === undefined && options.trustStore === undefined) return files;
  return withStores(files, options).catch(({ message }: Error) => ({ ...files, storeProblem: message }));
}

function trustIn(ca: string | undefined): HttpsIdentity {
  return ca !== undefined && lacksRoot(certificatesIn(ca)) ? { ca, allowPartialTrustChain: true } : { ca };
}

/** The stores only add to the files, because an AdminServer often has another CA than the client port. */
async function withStores(files: HttpsIdentity, options: TlsConnectionOptions): Promise<HttpsIdentity> {
  const { stores, revocationLists } = await openClientTls(options);
  const own = files.cert === undefined ? { cert: stores.cert as string, key: stores.key as string } : files;
  const identity = { ...files, cert: own.cert, key: own.key };
  if (options.trustStore === undefined) return identity;
  const ca = [stores.ca!].flat().join("\n");
  const trusted = { ...identity, ca, allowPartialTrustChain: true };
  const secureContext = createSecureContext({ ...trusted, ca: files.ca });
  secureContext.context.addCACert(ca);
  // Node.js 20 drops these CAs from a context that is extended.
  const extra = files.ca === undefined && (await extraCas());
  if (extra) secureContext.context.addCACert(extra);
  // `ca` stays, because node:https shares connections by it.
  return {
    ...trusted,
    secureContext,
    checkServerIdentity(host, peer) {
      const certificate = new X509Certificate(peer.raw);
      const isRevoked = revocationLists.some((list) => list.covers(certificate) && list.lists(certificate));
      return isRevoked ? new Error("its certificate is revoked") : checkServerIdentity(host, peer);
    },
  };
}
