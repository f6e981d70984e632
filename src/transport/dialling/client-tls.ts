import type { X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import type { Trust } from "../tls/chain-validation.ts";
import { clientKeyProblem } from "../tls/key-fit.ts";
import { negotiationOf } from "../tls/negotiation.ts";
import { readRevocationLists } from "../tls/revocation.ts";
import { RevocationList } from "../tls/revocation-status.ts";
import { HAS_OPENSSL, IS_DENO } from "../tls/runtime-checks.ts";
import type { TlsConnectionOptions } from "./dial-options.ts";
import { withJavaStores } from "./java-key-store.ts";
import { certificatesIn, lacksRoot, runtimeAnchors } from "./runtime-anchors.ts";

/** A client's TLS options with the stores opened. */
export interface ClientTls {
  readonly options: TlsConnectionOptions;
  /** The keys and certificates of `options`, including those of its stores. */
  readonly stores: Pick<SecureContextOptions, "ca" | "cert" | "key">;
  readonly context: SecureContext;
  /** Set with a `trustStore`, and with a `ca` that lacks a root. Otherwise the runtime alone decides. */
  readonly trust: Trust | undefined;
  /** The trusted certificates, for the checks on Bun and Deno. Empty on Node.js. */
  readonly anchors: readonly X509Certificate[];
  readonly revocationLists: readonly RevocationList[];
  /** `cipherSuites` as an option of node:tls. */
  readonly ciphers: string | undefined;
  /** The client's own certificates as PEM; empty without any. */
  readonly cert: string;
  /** Why the client cannot present that certificate. A server that needs none still accepts it. */
  readonly keyProblem: string | undefined;
}

/** Opens the stores of `options`. @throws Error that says which option cannot be used */
export async function openClientTls(options: TlsConnectionOptions): Promise<ClientTls> {
  // `withNamedFiles` has read `pfx`. OpenSSL must not get it, because it would trust the CAs in it.
  const {
    pfx: _,
    crl,
    cipherSuites = [],
    minVersion = "TLSv1.2",
    maxVersion = "TLSv1.3",
    ...stores
  } = options;
  if (minVersion > maxVersion)
    throw new Error(`minVersion ${minVersion} is newer than maxVersion ${maxVersion}`);
  const contents = await withJavaStores(stores);
  const name = options.crlFile ?? "crl";
  const lists = crl === undefined ? [] : readRevocationLists({ name, bytes: Buffer.from(crl) });
  const preferences = { protocol: null, enabledProtocols: [minVersion, maxVersion], cipherSuites };
  const negotiation = negotiationOf(preferences, "", () => {});
  const named = [contents.ca || []].flat().flatMap(certificatesIn);
  // Every named certificate is trusted, even without its root. Deno does that by itself. If `ca` has all roots, the
  // chain is followed to them, so that their constraints and revocation lists apply.
  const endsBelowRoot = options.trustStore !== undefined || (!IS_DENO && lacksRoot(named));
  const context = createSecureContext({
    ...contents,
    ...negotiation,
    ...(crl === undefined ? {} : { crl: lists }),
    // OpenSSL cannot check the revocation of a partial chain. With lists it judges whole chains, and `trust` the rest.
    allowPartialTrustChain: options.trustStore !== undefined || (endsBelowRoot && crl === undefined),
  });
  // Deno 2.9.5 resumes a rejected session and reports it as verified, unless the context has CAs of its own.
  if (IS_DENO && !contents.ca) context.context.addCACert("\n");
  const revocationLists = lists.map((pem) => new RevocationList(pem));
  const trust = endsBelowRoot
    ? {
        anchors: named,
        revocationLists,
        allowsWeakCertificates: false,
        anchorsExpire: options.trustStore === undefined,
      }
    : undefined;
  return {
    options,
    stores: contents,
    context,
    trust,
    anchors: HAS_OPENSSL || options.server === "unverified" ? [] : runtimeAnchors(contents),
    revocationLists,
    ciphers: negotiation.ciphers,
    cert: String(contents.cert ?? ""),
    keyProblem: clientKeyProblem(contents),
  };
}
