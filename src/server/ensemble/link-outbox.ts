import type { NetLink, Timer } from "../../base/ports.ts";
import { PacketType, SNAPSHOT_SIGNATURE } from "../../core/zab/packets.ts";
import type { LinkSend } from "../../core/zab/peer-io.ts";
import type { SnapshotWalk } from "../../core/zab/snapshot-walk.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { QuorumPacket } from "../../protocol/records/quorum.ts";
import { follows, type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { LogRecord } from "../../storage/log/log-format.ts";

/** How much of a snapshot or log is encoded in one turn. It takes a fraction of a millisecond. */
const SLICE_BYTES = 64 * 1024;
/** Encoding pauses while more than this is waiting for the network. */
const AHEAD_BYTES_MAX = 256 * 1024;

/**
 * How many bytes may be queued for one learner while it receives a snapshot or does not read. At 10 MB of writes per
 * second this covers the 25 s that a 1 GB tree needs on a fast network. It also limits the memory that a hung learner
 * uses until `syncLimit` closes it.
 */
export const LEARNER_BYTES_MAX = 256 * 1024 * 1024;

/** What a link has sent, and what waits to be sent on it. */
export interface LinkTraffic {
  /** A snapshot or a part of the log counts as one packet. */
  readonly packetsSent: number;
  readonly queuedPackets: number;
  readonly queuedBytes: number;
}

export interface LinkOutboxOptions {
  readonly net: NetLink;
  readonly timer: Timer;
  /**
   * Reads the durable records of this server's log with `after` < zxid <= `through`. Each batch is valid only until the
   * next one is read.
   */
  readonly readLog: (after: Zxid, through: Zxid) => AsyncIterable<readonly LogRecord[]>;
  /** See {@link LEARNER_BYTES_MAX}. */
  readonly bytesMax: number;
  /** Called when nothing more can be sent, with a sentence for the log. */
  readonly failed: (reason: string) => void;
  /** Called after each slice of a stream. */
  readonly progress: () => void;
  /** Called after the last slice of a snapshot. */
  readonly snapshotSent: () => void;
  /** Called when the log lacks records that were requested. */
  readonly logFailed: (through: Zxid) => void;
}

type Stream = Exclude<LinkSend, { readonly kind: "packet" }>;

/**
 * The ordered output of one link. Packets go to the network at once. A snapshot or a part of the log is encoded one
 * slice per turn, as fast as the network takes it, and later packets wait for it.
 */
export class LinkOutbox {
  readonly #options: LinkOutboxOptions;
  /** The items that wait for the current stream to end. */
  #queue: (Uint8Array | Stream)[] = [];
  #queuedBytes = 0;
  #packetsSent = 0;
  #isStreaming = false;
  #isClosed = false;
  #walk: SnapshotWalk | undefined;
  #wake: (() => void) | undefined;

  constructor(options: LinkOutboxOptions) {
    this.#options = options;
  }

  get traffic(): LinkTraffic {
    return {
      packetsSent: this.#packetsSent,
      queuedPackets: this.#queue.length,
      queuedBytes: this.#queuedBytes + this.#options.net.bufferedBytes,
    };
  }

  send(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.#packetsSent++;
    const { net, bytesMax, failed } = this.#options;
    if (this.#isStreaming) {
      this.#queue.push(bytes);
      this.#queuedBytes += bytes.length;
    } else {
      net.write(bytes);
    }
    const waiting = this.#queuedBytes + net.bufferedBytes;
    if (waiting > bytesMax) {
      this.close();
      failed(`${waiting} bytes wait for it to read (limit ${bytesMax} bytes)`);
    }
  }

  stream(stream: Stream): void {
    if (this.#isClosed) {
      if (stream.kind === "snapshot") stream.walk.abandon();
      return;
    }
    this.#packetsSent++;
    this.#queue.push(stream);
    if (!this.#isStreaming) this.#sendQueued();
  }

  /** Stops sending and releases the pending streams. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#walk?.abandon();
    this.#walk = undefined;
    for (const item of this.#queue) {
      if (!(item instanceof Uint8Array) && item.kind === "snapshot") item.walk.abandon();
    }
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#wake?.();
  }

  /** Sends the queued packets up to the next stream, and starts that stream. */
  #sendQueued(): void {
    const queue = this.#queue;
    for (let at = 0; at < queue.length; at++) {
      const item = queue[at]!;
      if (item instanceof Uint8Array) {
        this.#queuedBytes -= item.length;
        this.#options.net.write(item);
        continue;
      }
      this.#queue = queue.slice(at + 1);
      this.#isStreaming = true;
      if (item.kind === "log") void this.#sendLog(item.after, item.through);
      else this.#sendSnapshot(item.walk);
      return;
    }
    this.#queue = [];
    this.#isStreaming = false;
  }

  #sendSnapshot(walk: SnapshotWalk): void {
    const { net, timer, progress, snapshotSent } = this.#options;
    this.#walk = walk;
    const step = (): void => {
      if (this.#isClosed) return;
      const writer = new JuteWriter(SLICE_BYTES + 4096);
      const isDone = walk.writeNext(writer, SLICE_BYTES);
      if (isDone) writer.writeString(SNAPSHOT_SIGNATURE);
      net.write(writer.take(0));
      progress();
      if (isDone) {
        this.#walk = undefined;
        this.#sendQueued();
        snapshotSent();
      } else if (net.bufferedBytes <= AHEAD_BYTES_MAX) {
        timer.soon(step);
      } else {
        net.whenDrained(step);
      }
    };
    step();
  }

  async #sendLog(after: Zxid, through: Zxid): Promise<void> {
    const { net, readLog, progress, failed, logFailed } = this.#options;
    try {
      let last = after;
      const writer = new JuteWriter(SLICE_BYTES + 4096);
      for await (const records of readLog(after, through)) {
        if (this.#isClosed) return;
        for (const { zxid, bytes } of records) {
          // A server of Apache may have logged it twice, in its old role and in the new one (quorum-protocol 3.8).
          if (zxid <= last) continue;
          if (!follows(last, zxid)) throw new Error(`${zxidText(zxid)} follows ${zxidText(last)}`);
          writeCommitted(writer, zxid, bytes);
          last = zxid;
          if (writer.length < SLICE_BYTES) continue;
          net.write(writer.take(SLICE_BYTES + 4096));
          progress();
          await this.#room();
          if (this.#isClosed) return;
        }
      }
      if (last !== through) throw new Error(`it ends at ${zxidText(last)}`);
      if (this.#isClosed) return;
      net.write(writer.take(0));
    } catch (error) {
      if (this.#isClosed) return;
      this.close();
      logFailed(through);
      failed(
        `the local log does not reach from ${zxidText(after)} to ${zxidText(through)}: ${(error as Error).message}`,
      );
      return;
    }
    this.#sendQueued();
  }

  /** Resolves in a later turn, when the network can take more, or the link is closed. */
  #room(): Promise<void> {
    const { net, timer } = this.#options;
    return new Promise((resolve) => {
      this.#wake = resolve;
      if (net.bufferedBytes <= AHEAD_BYTES_MAX) timer.soon(resolve);
      else net.whenDrained(resolve);
    });
  }
}

/** Writes the PROPOSAL and COMMIT for a txn that is already committed. */
function writeCommitted(writer: JuteWriter, zxid: Zxid, txn: Uint8Array): void {
  QuorumPacket.write(writer, { type: PacketType.PROPOSAL, zxid, data: txn, authinfo: null });
  QuorumPacket.write(writer, { type: PacketType.COMMIT, zxid, data: null, authinfo: null });
}
