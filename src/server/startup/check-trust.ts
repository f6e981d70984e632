import { X509Certificate } from "node:crypto";
import type { Config } from "../../config/config.ts";
import { createNodeDisk } from "../../storage/node-disk.ts";
import { chainRejection, type Trust } from "../../transport/tls/chain-validation.ts";
import { pemBlocks } from "../../transport/tls/stores/pem.ts";
import { readStoresForRoles } from "../../transport/tls/stores/read-store.ts";
import { readTlsFiles, tlsMaterialOf } from "../../transport/tls/tls-material.ts";
import { acceptingSettings, type TlsSettings, verifiedPairs } from "../../transport/tls/tls-settings.ts";

/** A TLS setting with which a server starts, and then rejects its peers or all clients. */
export interface TrustProblem {
  /** `unusual` does no harm if the members have different CAs, or there is only one member. */
  readonly kind: "revocation" | "certificate" | "unusual";
  readonly message: string;
}

type Chains = Readonly<Record<"server" | "client", readonly X509Certificate[]>>;

/** Examines stores that a start can load. A member's own certificate stands in for those of its peers. */
export async function trustProblems(
  { clients, ensemble, tls }: Config,
  nowMs: number,
): Promise<TrustProblem[]> {
  const peerCount = (ensemble.membership?.servers.length ?? 1) - 1;
  const problems: (TrustProblem | undefined)[] = [];
  if ((clients.securePort !== null || clients.isPortUnified) && tls.client.clientAuth !== "none") {
    const { trust } = await read(acceptingSettings(tls.client), "ssl.", nowMs);
    problems.push(trust && listProblem(trust, "ssl.", "every client's certificate", nowMs));
  }
  const pairs = ensemble.isDistributed && ensemble.hasTls ? verifiedPairs(tls.quorum) : [];
  const verified = tls.quorum.clientAuth === "none" ? (["server"] as const) : (["server", "client"] as const);
  for (const [at, pair] of pairs.slice(0, verified.length).entries()) {
    const { trust, chains } = await read(pair, "ssl.quorum.", nowMs);
    const roles = pairs.length === 1 ? verified : [verified[at]!];
    const problem =
      trust &&
      (listProblem(trust, "ssl.quorum.", "its peers", nowMs) ??
        chainProblem(chains, trust, roles, peerCount, nowMs));
    const isAlone = ensemble.membership?.servers.length === 1;
    problems.push(problem && isAlone ? { ...problem, kind: "unusual" } : problem);
  }
  return problems.filter((problem) => problem !== undefined);
}

async function read(
  settings: TlsSettings,
  prefix: string,
  nowMs: number,
): Promise<{ trust: Trust | undefined; chains: Chains }> {
  if (settings.keyStoreLocation === null) return { trust: undefined, chains: { server: [], client: [] } };
  const files = await readTlsFiles(settings, (path) => createNodeDisk().readFile(path));
  const { server, client } = await readStoresForRoles(files, nowMs);
  const { trust } = await tlsMaterialOf(files, settings, prefix, nowMs);
  const chainOf = (cert = "") => pemBlocks(cert, "CERTIFICATE").map((pem) => new X509Certificate(pem));
  return { trust, chains: { server: chainOf(server.cert), client: chainOf(client.cert) } };
}

function listProblem(
  { anchors, revocationLists }: Trust,
  prefix: string,
  rejected: string,
  nowMs: number,
): TrustProblem | undefined {
  const usable = revocationLists.filter((list) =>
    anchors.some((anchor) =>
      anchor.ca ? list.isSignedBy(anchor) : list.covers(anchor) || list.isSignedBy(anchor),
    ),
  );
  if (revocationLists.length === 0 || usable.some(({ fromMs, toMs }) => fromMs <= nowMs && nowMs <= toMs))
    return undefined;
  const cause =
    usable.length === 0
      ? `is from no CA in ${prefix}trustStore.location. Name that CA's own list in ${prefix}crl.location`
      : "has expired or is not valid yet. Get the current list from the CA";
  return {
    kind: "revocation",
    message: `This server would reject ${rejected}: the revocation list of ${prefix}* ${cause}`,
  };
}

function chainProblem(
  chains: Chains,
  trust: Trust,
  roles: readonly ("server" | "client")[],
  peerCount: number,
  nowMs: number,
): TrustProblem | undefined {
  // OpenSSL evaluates what these rules do not, and the table of differences reports weak certificates.
  const rejection = roles
    .map((role) => chainRejection(chains[role], trust, { role, decrypts: false, nowMs }))
    .find((each) => each !== undefined && !["UNSUPPORTED_EXTENSION", "TOO_WEAK"].includes(each.code));
  if (rejection === undefined) return undefined;
  // A trust store may have one entry for each peer, and none for this member.
  const isUnusual = /SIGNATURE/.test(rejection.code) && trust.anchors.length >= peerCount;
  return {
    kind: /CRL|REVOKED/.test(rejection.code) ? "revocation" : isUnusual ? "unusual" : "certificate",
    message: `With these ssl.quorum.* settings, a member rejects a peer like this one: ${rejection.reason}`,
  };
}
