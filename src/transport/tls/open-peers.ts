import { X509Certificate } from "node:crypto";
import type { PeerCertificate, TLSSocket } from "node:tls";
import { hasSigned, type Trust } from "./chain-validation.ts";

interface Peer extends Pick<PeerCertificate, "raw" | "serialNumber"> {
  readonly sockets: Set<TLSSocket>;
}

/** The open connections of an endpoint, by the peer's certificate, so that a revocation can end them. */
export class OpenPeers {
  readonly #peers = new Map<string, Peer>();

  add(socket: TLSSocket, { fingerprint256: key, raw, serialNumber }: PeerCertificate): void {
    const peer = this.#peers.get(key) ?? { raw, serialNumber, sockets: new Set() };
    this.#peers.set(key, peer);
    peer.sockets.add(socket);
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
      if (!lists.some((list) => list.hasSerialNumber(serialNumber))) continue;
      const certificate = new X509Certificate(raw);
      // A CA and its successor can share their name and serial numbers. An intermediate CA is known only by name.
      const issuer = anchors.find((anchor) => hasSigned(anchor, certificate));
      const signed = lists.filter((list) => issuer === undefined || list.isSignedBy(issuer));
      if (!signed.some((list) => list.covers(certificate) && list.lists(certificate))) continue;
      for (const socket of sockets) socket.destroy();
      subjects.push(certificate.subject);
    }
    return subjects;
  }
}
