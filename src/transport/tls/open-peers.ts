import { X509Certificate } from "node:crypto";
import type { PeerCertificate, TLSSocket } from "node:tls";
import { setImmediate } from "../../base/real-time.ts";
import { hasSigned, reachesAnchor, type Trust } from "./chain-validation.ts";
import { peerChain } from "./peer-verdict.ts";

interface Peer extends Pick<PeerCertificate, "raw" | "serialNumber"> {
  /** Each with the CAs of its handshake. */
  readonly sockets: Map<TLSSocket, Trust>;
}

/** The open connections of a context, by the peer's certificate, so that a change of trust can end them. */
export class OpenPeers {
  readonly #peers = new Map<string, Peer>();

  add(socket: TLSSocket, { fingerprint256: key, raw, serialNumber }: PeerCertificate, trust: Trust): void {
    const peer = this.#peers.getOrInsertComputed(key, () => ({ raw, serialNumber, sockets: new Map() }));
    peer.sockets.set(socket, trust);
    socket.once("close", () => {
      peer.sockets.delete(socket);
      if (peer.sockets.size === 0) this.#peers.delete(key);
    });
  }

  /**
   * Closes the connections whose certificates are listed, and returns their subjects. Unlike a handshake, this needs
   * no current list, so that a wrong file cannot stop a serving ensemble.
   */
  closeRevoked({ anchors, revocationLists: lists }: Trust): string[] {
    const subjects: string[] = [];
    for (const { raw, serialNumber, sockets } of this.#peers.values()) {
      // Parsing the certificates of thousands of clients would stall the server.
      if (!lists.some((list) => list.hasSerialNumber(serialNumber) || list.listsKeyOf({ raw }))) continue;
      const certificate = new X509Certificate(raw);
      // A CA and its successor can share their name and serial numbers. An intermediate CA is known only by name.
      const issuer = anchors.find((anchor) => hasSigned(anchor, certificate));
      const signed = lists.filter((list) => issuer === undefined || list.isSignedBy(issuer));
      if (!signed.some((list) => list.covers(certificate) && list.lists(certificate))) continue;
      for (const socket of sockets.keys()) socket.destroy();
      subjects.push(certificate.subject);
    }
    return subjects;
  }

  /** Closes the connections that only a retired CA has vouched for, and resolves with their subjects. */
  async closeRetired(
    retired: readonly X509Certificate[],
    { anchors }: Trust,
    only?: PeerCertificate,
  ): Promise<string[]> {
    const subjects: string[] = [];
    for (const key of only === undefined ? [...this.#peers.keys()] : [only.fingerprint256]) {
      // Verifying the certificates of thousands of clients in one turn would stall the server.
      await new Promise<void>((resolve) => setImmediate(resolve));
      const peer = this.#peers.get(key);
      const open = [...(peer?.sockets ?? [])].filter(([socket]) => !socket.destroyed);
      if (peer === undefined || open[0] === undefined) continue;
      const chain = peerChain(open[0][0], peer.raw, open[0][1]);
      if (!reachesAnchor(chain, retired) || reachesAnchor(chain, anchors)) continue;
      for (const [socket] of open) socket.destroy();
      subjects.push(chain[0]!.subject);
    }
    return subjects;
  }
}
