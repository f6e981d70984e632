import { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, PeerCertificate, TLSSocket } from "node:tls";
import type { Encryption } from "../client-port/client-connection.ts";
import type { ResolveHost } from "../sockets/address-cache.ts";
import { chainRejection, type Trust, UNSUPPORTED_EXTENSION } from "./chain-validation.ts";
import { certificateNames, issuerName } from "./client-certificate.ts";
import { type ExpectedHost, hostRejection } from "./host-verification.ts";
import { certificateRejection, type Rejection } from "./rejection.ts";
import type { RevocationList } from "./revocation-status.ts";
import {
  acceptedChainRejection,
  CHAIN_LENGTH_MAX,
  cipherRejection,
  encodingRejection,
  HAS_OPENSSL,
} from "./runtime-checks.ts";

/** What the other side of a handshake must present. */
export interface PeerRules {
  readonly needsCertificate: boolean;
  /** Undefined when host names are not verified. */
  readonly expected: ExpectedHost | undefined;
  readonly role: "client" | "server";
  /** Undefined leaves the chain to OpenSSL alone. */
  readonly trust: Trust | undefined;
  /** The trusted certificates, for the checks on Bun and Deno. The default is those of `trust`. */
  readonly anchors?: readonly X509Certificate[];
  /** The lists that may name revoked keys. The default is those of `trust`. */
  readonly revocationLists?: readonly RevocationList[];
  /** The cipher suites that the handshake was limited to, as an option of node:tls. */
  readonly ciphers?: string | undefined;
  /** A certificate with this subject is rejected, although it is valid. */
  readonly metricsOnlySubject?: string | null | undefined;
  readonly nowMs: number;
  /** Called with a certificate that has passed all checks. */
  readonly verified?: (certificate: PeerCertificate, subject: string) => void;
  readonly resolve?: ResolveHost | undefined;
}

/** Node leaves it to the creator of a `TLSSocket` to check OpenSSL's result. */
type VerifiedSocket = TLSSocket & { readonly ssl: TlsHandle | null; readonly _handle: TlsHandle };
type TlsHandle = { verifyError(): VerifyError | string | null };
type VerifyError = Pick<NodeJS.ErrnoException, "code" | "message">;

/** The errors of OpenSSL that Java's rules may not share. */
const DISPUTED = ["CERT_HAS_EXPIRED", "CERT_NOT_YET_VALID", "CERT_SIGNATURE_FAILURE", "INVALID_PURPOSE"];

/** Verifies the peer of a finished handshake. The promise never rejects: anything unexpected fails the verification. */
export async function peerVerdict(socket: TLSSocket, rules: PeerRules): Promise<Encryption | Rejection> {
  try {
    const agreed = { protocol: socket.getProtocol() ?? "TLS", cipher: socket.getCipher().standardName };
    const unlisted = cipherRejection(socket, rules.ciphers);
    if (unlisted !== undefined) return unlisted;
    const error = verifyErrorOf(socket);
    // getPeerX509Certificate() must not be used: in Node 20 it leaks every further certificate that the peer has sent.
    const shown = socket.getPeerCertificate();
    if (shown.raw === undefined) {
      if (rules.needsCertificate) return { code: "NO_CERTIFICATE", reason: "it presented no certificate" };
      return { ...agreed, certificate: undefined };
    }
    // Even where a certificate is optional, one that is presented must be valid.
    const found =
      encodingRejection(shown.raw, rules.nowMs) ?? trustRejection(socket, shown.raw, error, rules);
    const rejection = found instanceof Promise ? await found : found;
    if (rejection !== undefined) return rejection;
    const certificate = certificateNames(shown);
    if (certificate.subject === rules.metricsOnlySubject) {
      const reason = `${certificate.subject} may only read metrics (ssl.metricsOnlySubject). Give this client a certificate of its own`;
      return { code: "METRICS_ONLY", reason };
    }
    const hostMismatch = rules.expected && (await hostRejection(certificate, rules.expected, rules.resolve));
    if (hostMismatch === undefined) rules.verified?.(shown, certificate.subject);
    return hostMismatch ?? { ...agreed, certificate: { ...certificate, issuer: issuerName(shown) } };
  } catch (error) {
    return { code: "UNREADABLE", reason: `its certificate cannot be read: ${(error as Error).message}` };
  }
}

/** Deno returns a code instead of an error, and an empty one for success. */
function verifyErrorOf(socket: TLSSocket): VerifyError | null {
  // When a name's first address fails, Node.js gives the socket a new handle and leaves `ssl` null.
  const { ssl, _handle: handle } = socket as VerifiedSocket;
  const result = (ssl ?? handle).verifyError();
  if (typeof result !== "string") return result;
  return result === "" ? null : { code: result, message: result };
}

/** A chain that OpenSSL rejects is validated again by Java's rules. */
function trustRejection(
  socket: TLSSocket,
  leaf: PeerCertificate["raw"],
  error: VerifyError | null,
  {
    trust,
    anchors = trust?.anchors ?? [],
    revocationLists = trust?.revocationLists ?? [],
    role,
    nowMs,
  }: PeerRules,
): Rejection | undefined | Promise<Rejection | undefined> {
  // OpenSSL's approval is not always enough: it knows no revoked keys, and checks no strength if weak ones are allowed.
  const listing = revocationLists.filter((list) => list.listsKeyOf({ raw: leaf }));
  if (error === null && listing.length === 0 && !trust?.allowsWeakCertificates) {
    if (HAS_OPENSSL) return undefined;
    const rules = { anchors, followsJava: trust !== undefined, role, nowMs };
    // The issuers of a server must be checked even if some trusted CAs have signed each other.
    return acceptedChainRejection(peerChain(socket, leaf, role === "server" ? undefined : trust), rules);
  }
  if (trust === undefined && listing.some((list) => list.covers(new X509Certificate(leaf))))
    return certificateRejection({ code: "CERT_REVOKED", message: "" }, new X509Certificate(leaf), nowMs);
  const original = error === null ? undefined : certificateRejection(error, new X509Certificate(leaf), nowMs);
  if (trust === undefined || original?.code === "CERT_REVOKED") return original;
  const decrypts = role === "server" && socket.getCipher().standardName.startsWith("TLS_RSA_");
  const rejection = chainRejection(peerChain(socket, leaf, trust), trust, { role, decrypts, nowMs });
  if (rejection === undefined) return undefined;
  if (rejection.code === UNSUPPORTED_EXTENSION) {
    if (original === undefined)
      return {
        ...rejection,
        reason: `${rejection.reason}, which allowWeakCertificates=true does not support`,
      };
    if (!DISPUTED.includes(original.code)) return original;
    return { ...original, reason: `${original.reason}; no exception is made, because ${rejection.reason}` };
  }
  // Programs test for OpenSSL's codes, which distinguish the kinds of unknown CA.
  const isUnknown = rejection.code === "UNABLE_TO_VERIFY_LEAF_SIGNATURE";
  return isUnknown && original && /SELF_SIGNED|GET_ISSUER/.test(original.code) ? original : rejection;
}

/** Whether CAs have signed each other. `getPeerCertificate(true)` would follow them forever. */
function hasIssuerCycle(anchors: readonly X509Certificate[]): boolean {
  let rest = anchors.filter((each) => !each.checkIssued(each));
  for (;;) {
    const issued = rest.filter((each) =>
      rest.some(
        (other) => !other.raw.equals(each.raw) && (each.issuer === other.subject || each.checkIssued(other)),
      ),
    );
    if (issued.length === rest.length) return rest.length > 0;
    rest = issued;
  }
}

/** The peer's certificate and its supposed issuers. @param trust what the handshake began with */
export function peerChain(socket: TLSSocket, leaf: Buffer, trust: Trust | undefined): X509Certificate[] {
  if (hasIssuerCycle(trust?.anchors ?? [])) return [new X509Certificate(leaf)];
  const chain: X509Certificate[] = [];
  let next: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  while (next?.raw !== undefined && chain.length < CHAIN_LENGTH_MAX) {
    chain.push(new X509Certificate(next.raw));
    next = next.issuerCertificate === next ? undefined : next.issuerCertificate;
  }
  return chain;
}
