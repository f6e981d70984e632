import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { Config } from "../../../config/config.ts";
import { isAnyAddress } from "../../../config/resolve/resolve-client-ports.ts";
import { memberOf } from "../../../core/quorum/membership.ts";
import { pemBlocks } from "../../../transport/tls/stores/pem.ts";
import { readStores, StoreError } from "../../../transport/tls/stores/read-store.ts";
import { readTlsFiles } from "../../../transport/tls/tls-material.ts";
import { acceptingSettings, type TlsSettings, verifiedPairs } from "../../../transport/tls/tls-settings.ts";

/** A key store that is in use, and its trust store. */
export interface CertificateFacts {
  /** The path of the key store. */
  readonly name: string;
  /** The server's own certificate, then its issuers. */
  readonly chain: readonly X509Certificate[];
  readonly trustedCas: readonly X509Certificate[];
  readonly allowsWeakCertificates: boolean;
  readonly isForQuorum: boolean;
  /** Its only key usage, if the other direction has stores of its own. */
  readonly usage?: "serverAuth" | "clientAuth";
  /** The hosts that the other members expect in the certificate. */
  readonly hosts: readonly string[];
  readonly nowMs: number;
}

/** Reads the stores for clients and for the quorum. A store that cannot be read is left to `config-refused`. */
export async function readCertificates(config: Config, nowMs: number): Promise<CertificateFacts[]> {
  const { clients, ensemble, tls, files } = config;
  const found: CertificateFacts[] = [];
  if (clients.securePort !== null || clients.isPortUnified) {
    const stores = await read(acceptingSettings(tls.client), nowMs);
    if (stores !== undefined) found.push({ ...stores, isForQuorum: false, hosts: [] });
  }
  if (ensemble.hasTls && ensemble.membership !== null) {
    const addresses = memberOf(ensemble.membership, files.serverId)?.addresses ?? [];
    const isByName = tls.quorum.verifiesServerName && !tls.quorum.allowsReverseDns;
    const hosts = addresses.map(({ host }) => host).filter((host) => isByName && !isAnyAddress(host));
    const pairs = verifiedPairs(tls.quorum);
    const [server, client] = [await read(pairs[0]!, nowMs), await read(pairs.at(-1)!, nowMs, "client")];
    const isSplit = pairs.length > 1 || String(server?.chain[0]) !== String(client?.chain[0]);
    if (server) found.push({ ...server, isForQuorum: true, hosts, ...(isSplit && { usage: "serverAuth" }) });
    if (client && isSplit) found.push({ ...client, isForQuorum: true, hosts: [], usage: "clientAuth" });
  }
  return found;
}

async function read(settings: TlsSettings, nowMs: number, role?: "client") {
  if (settings.keyStoreLocation === null) return undefined;
  try {
    const { keyStoreLocation: name, allowsWeakCertificates = false } = settings;
    return {
      ...(await certificatesIn(await readTlsFiles(settings, readFile), nowMs, role)),
      name,
      allowsWeakCertificates,
      nowMs,
    };
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  }
}

/** The chain of a key store, and the CAs of its trust store. @throws StoreError */
export async function certificatesIn(
  files: Parameters<typeof readStores>[0],
  nowMs: number,
  role?: "client",
) {
  const { cert = "", ca = [] } = await readStores(files, nowMs, role);
  const parse = (pem: string) => new X509Certificate(pem);
  return { chain: pemBlocks(cert, "CERTIFICATE").map(parse), trustedCas: ca.map(parse) };
}
