import { Fifo } from "../../src/base/fifo.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { LENGTH } from "../load/templates.ts";
import { afterAccepts } from "./after-accepts.ts";
import { firesWatches, fireWatches } from "./bare-connection.ts";
import { type BareLog, type DurableWrite, GroupCommit } from "./group-commit.ts";

/** The followers are members 0 and 1. */
export const LEADER = 2;

const Packet = { request: 1, proposal: 2, ack: 3, commit: 4 };
/** Offsets in a packet. `member` is the sender of an ack or the origin of a write, and `body` is a client's frame. */
const PacketAt = { type: 4, zxid: 8, member: 12, body: 16 };

/** A connection to another member. It must copy what it cannot send at once. */
export interface PeerSocket {
  write(bytes: Buffer): void;
}

/**
 * One of three servers that exchange only ZAB's broadcast messages. Each write causes a request to the leader, a
 * proposal to both followers, an ack from each once it is on disk, and a commit once two disks have it.
 */
export class BareMember implements BareLog {
  readonly #id: number;
  readonly #peers: readonly PeerSocket[];
  readonly #log: GroupCommit;
  /** Both followers get the same packets, so one buffer serves all peers. */
  readonly #out = new JuteWriter();
  /** The highest durable zxid of each member. A follower knows only its own. */
  readonly #durable = [0, 0, 0];
  /** The originating member of each uncommitted proposal. */
  readonly #origins = new Fifo<number>();
  readonly #waiting = new Fifo<{ ownWrites: number; answer: () => void }>();
  readonly #soon = afterAccepts();
  #proposed = 0;
  #committed = 0;
  #ownWrites = 0;
  #ownCommits = 0;
  /** The zxid of another member's write that triggers this member's watches. */
  #firesAt = Number.POSITIVE_INFINITY;
  #isFlushDue = false;

  /** @param peers both followers for the leader, or the leader for a follower */
  constructor(id: number, peers: readonly PeerSocket[], write: DurableWrite) {
    this.#id = id;
    this.#peers = peers;
    this.#log = new GroupCommit((bytes, done) => {
      // Send the proposals first, so that all three disks work in parallel.
      this.#flush();
      write(bytes, () => {
        done();
        this.release();
      });
    });
  }

  append(frame: Buffer): void {
    this.#ownWrites++;
    if (this.#id === LEADER) this.#propose(LEADER, frame);
    else this.#send(Packet.request, 0, this.#id, frame);
  }

  whenDurable(answer: () => void): void {
    this.#waiting.push({ ownWrites: this.#ownWrites, answer });
  }

  /** Handles a packet from a peer. Call {@link release} after the last packet of a read. */
  receive(bytes: Buffer, at: number, end: number): void {
    const type = bytes.readInt32BE(at + PacketAt.type);
    const member = bytes.readInt32BE(at + PacketAt.member);
    if (type === Packet.ack) this.#acknowledged(member, bytes.readInt32BE(at + PacketAt.zxid));
    else if (type === Packet.commit) this.#commit();
    else this.#propose(member, bytes.subarray(at + PacketAt.body, end));
  }

  /**
   * Replies to the clients whose writes are committed. The commits are sent first, so that the followers need not wait.
   */
  release(): void {
    if (this.#firesAt <= this.#committed) {
      this.#firesAt = Number.POSITIVE_INFINITY;
      this.#flush();
      fireWatches();
    }
    while (this.#waiting.length > 0 && this.#waiting.peek()!.ownWrites <= this.#ownCommits) {
      this.#flush();
      this.#waiting.shift()!.answer();
    }
  }

  #propose(origin: number, frame: Buffer): void {
    this.#proposed++;
    if (this.#id === LEADER) this.#send(Packet.proposal, this.#proposed, origin, frame);
    if (origin !== this.#id && firesWatches(frame, 0)) this.#firesAt = this.#proposed;
    this.#origins.push(origin);
    this.#log.append(frame);
    this.#log.whenDurable(this.#logged);
  }

  readonly #logged = (): void => {
    const zxid = ++this.#durable[this.#id]!;
    if (this.#id === LEADER) this.#acknowledged(LEADER, zxid);
    else this.#send(Packet.ack, zxid, this.#id);
  };

  /** Each member acknowledges every proposal in order, so an ack can only complete the quorum of its own zxid. */
  #acknowledged(member: number, zxid: number): void {
    this.#durable[member] = zxid;
    let disks = 0;
    for (const durable of this.#durable) if (durable >= zxid) disks++;
    if (disks !== 2) return;
    this.#send(Packet.commit, zxid, LEADER);
    this.#commit();
  }

  #commit(): void {
    this.#committed++;
    if (this.#origins.shift() === this.#id) this.#ownCommits++;
  }

  #send(type: number, zxid: number, member: number, body?: Buffer): void {
    this.#out.writeInt(PacketAt.body - LENGTH + (body?.length ?? 0));
    this.#out.writeInt(type);
    this.#out.writeInt(zxid);
    this.#out.writeInt(member);
    if (body !== undefined) this.#out.writeRaw(body);
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#soon(() => {
      this.#isFlushDue = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#out.length === 0) return;
    for (const peer of this.#peers) peer.write(this.#out.bytes());
    this.#out.reset();
  }
}
