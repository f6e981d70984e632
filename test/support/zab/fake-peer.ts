import type { QuorumPacket } from "../../../src/protocol/records/quorum.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";

/** A placeholder in {@link FakePeer.received} for the bytes of a snapshot, which are not a packet. */
export const STREAM = 0;

/** A peer whose packets a test sends and inspects. */
export class FakePeer {
  readonly received: QuorumPacket[] = [];
  isClosed = false;
  readonly #deliver: (packet: QuorumPacket) => void;
  readonly #cluster: { settle(): void };

  constructor(deliver: (packet: QuorumPacket) => void, cluster: { settle(): void }) {
    this.#deliver = deliver;
    this.#cluster = cluster;
  }

  send(type: number, zxid: number, data: Uint8Array | null = null): this {
    this.#deliver({ type, zxid: zxid as Zxid, data, authinfo: null });
    this.#cluster.settle();
    return this;
  }

  /** As {@link send}, but all of it comes before the other side's disk or anybody else does anything. */
  sendAtOnce(...packets: readonly (readonly [type: number, zxid: number, data?: Uint8Array])[]): this {
    for (const [type, zxid, data = null] of packets)
      this.#deliver({ type, zxid: zxid as Zxid, data, authinfo: null });
    this.#cluster.settle();
    return this;
  }

  /** The types of the received packets. */
  get types(): number[] {
    return this.received.map(({ type }) => type);
  }
}
