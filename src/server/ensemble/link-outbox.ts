import { Fifo } from "../../base/fifo.ts";
import type { NetLink, Timer } from "../../base/ports.ts";
import { SNAPSHOT_SIGNATURE } from "../../core/zab/packets.ts";
import type { LinkSend } from "../../core/zab/peer-io.ts";
import type { SnapshotWalk } from "../../core/zab/snapshot-walk.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { follows, type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { LogRecord } from "../../storage/log/log-format.ts";
import type { LinkLimits } from "./link-limits.ts";
import { TxnWalk } from "./txn-walk.ts";

/** How much of a snapshot or log is encoded in one turn. It takes a fraction of a millisecond. */
const SLICE_BYTES = 64 * 1024;
/** Encoding pauses while more than this is waiting for the network. */
const AHEAD_BYTES_MAX = 256 * 1024;
/**
 * A read of the log that takes longer than this is reported to `logFailed`, so that learners get a snapshot instead.
 * The read may hang, and would then hang again each time that the learner reconnects.
 */
const READ_MS_MAX = 5000;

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
  readonly limits: LinkLimits;
  /** The size of the uncommitted proposals. Closing a link would not free them, and a quorum may need that link. */
  readonly uncommittedBytes: () => number;
  /** Called when nothing more can be sent, with a sentence for the log. */
  readonly failed: (reason: string) => void;
  /** Called after each slice of a stream, and of the packets that have accumulated behind it. */
  readonly progress: () => void;
  /** A slice of this size has been encoded, and will soon be garbage. */
  readonly encoded?: (bytes: number) => void;
  /** Called after the last slice of a snapshot. */
  readonly snapshotSent: () => void;
  /** Called when the log lacks records that were requested, or a read of them hangs. */
  readonly logFailed: (through: Zxid) => void;
}

type Stream = Exclude<LinkSend, { readonly kind: "packet" }>;

/**
 * The ordered output of one link between a leader and a learner, paced by the network. Packets go out at once while the
 * socket has room. A snapshot or a series of txns is a *stream*. It is encoded in *slices*, one in each turn of the
 * event loop, so that the server goes on serving meanwhile. Later packets wait behind the stream.
 */
export class LinkOutbox {
  readonly #options: LinkOutboxOptions;
  #queue = new Fifo<Uint8Array | Stream>();
  #queuedBytes = 0;
  /** How much of the first queued packet the socket has already. */
  #offset = 0;
  /** The size of the packets that were queued since the last slice. It sets the pace (`#takeAllowance`). */
  #bytesSinceSlice = 0;
  /** The size of the last slice. */
  #sliceBytes = 0;
  #largestBytes = 0;
  #packetsSent = 0;
  /**
   * - `idle`: nothing is queued.
   * - `congested`: packets wait for the socket.
   * - `catchingUp`: a stream has begun, and the queue has not been empty since.
   */
  #state: "idle" | "congested" | "catchingUp" | "closed" = "idle";
  #walk: SnapshotWalk | undefined;
  /** Ends the wait of `#sendLog` for its slices, which would never end after the link has closed. */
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

  get #isClosed(): boolean {
    return this.#state === "closed";
  }

  send(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.#packetsSent++;
    const { net, limits } = this.#options;
    if (this.#state === "idle" && net.bufferedBytes + bytes.length <= limits.windowBytes) {
      net.write(bytes);
      return;
    }
    this.#queuedBytes += bytes.length;
    this.#bytesSinceSlice += bytes.length;
    this.#largestBytes = Math.max(this.#largestBytes, bytes.length);
    this.#enqueue(bytes);
    this.#enforceLimits();
  }

  stream(stream: Stream): void {
    if (this.#isClosed) {
      if (stream.kind === "snapshot") stream.walk.abandon();
      return;
    }
    this.#packetsSent++;
    this.#enqueue(stream);
  }

  /** Stops sending and releases the pending streams. */
  close(): void {
    if (this.#isClosed) return;
    this.#state = "closed";
    this.#walk?.abandon();
    this.#walk = undefined;
    for (const item of this.#queue) {
      if (!(item instanceof Uint8Array) && item.kind === "snapshot") item.walk.abandon();
    }
    this.#queue = new Fifo();
    this.#queuedBytes = 0;
    this.#wake?.();
  }

  #enqueue(item: Uint8Array | Stream): void {
    this.#queue.push(item);
    if (this.#state !== "idle") return;
    this.#state = "congested";
    this.#sendQueued();
  }

  /**
   * Closes the link if too much waits for the peer, so that one slow learner cannot exhaust this server's memory. Bytes
   * that the socket already has are not counted, because the window limits them. The limit is at least twice the
   * largest packet, because on a small machine a single value could exceed it.
   */
  #enforceLimits(): void {
    const { limits, uncommittedBytes, failed } = this.#options;
    const bytesMax = Math.max(limits.bytesMax, 2 * this.#largestBytes);
    const hasTooMany = this.#queue.length > limits.packetsMax;
    if (!hasTooMany && this.#queuedBytes - uncommittedBytes() <= bytesMax) return;
    const excess = hasTooMany
      ? `${this.#queue.length} packets wait for it to read (limit ${limits.packetsMax} packets)`
      : `${this.#queuedBytes} bytes wait for it to read (limit ${bytesMax} bytes)`;
    const cause =
      this.#state === "catchingUp"
        ? "Clients have written that much while it was catching up"
        : "It hangs, or reads more slowly than clients write";
    this.close();
    failed(
      `${excess}. ${cause}. Check that server and its network, reduce the writes until it has joined, ` +
        `or give this server ${hasTooMany ? "a larger heap" : "more memory"}, which raises the limit`,
    );
  }

  /** Sends queued packets until the socket has enough, or starts the next stream. */
  #sendQueued(): void {
    const { net, limits, progress } = this.#options;
    const isCatchingUp = this.#state === "catchingUp";
    const windowBytes = isCatchingUp ? this.#takeAllowance(AHEAD_BYTES_MAX) : limits.windowBytes;
    let room = windowBytes;
    for (let item = this.#queue.peek(); item !== undefined; item = this.#queue.peek()) {
      if (!(item instanceof Uint8Array)) {
        this.#queue.shift();
        this.#start(item);
        return;
      }
      if (room === 0 || net.bufferedBytes > Math.max(windowBytes, AHEAD_BYTES_MAX)) {
        if (isCatchingUp) progress();
        this.#whenRoom(() => this.#sendQueued());
        return;
      }
      const part = item.subarray(this.#offset, this.#offset + room);
      net.write(part);
      room -= part.length;
      this.#queuedBytes -= part.length;
      this.#offset += part.length;
      if (this.#offset < item.length) continue;
      this.#queue.shift();
      this.#offset = 0;
    }
    this.#state = "idle";
  }

  /**
   * How many bytes a catch-up sends in this turn: `bytesMin`, and twice what has been queued since the last slice, up
   * to the window. With a fixed amount, the queue of a busy server would grow faster than it is sent.
   */
  #takeAllowance(bytesMin: number): number {
    const bytes = Math.min(this.#options.limits.windowBytes, bytesMin + 2 * this.#bytesSinceSlice);
    this.#bytesSinceSlice = 0;
    return bytes;
  }

  #start(stream: Stream): void {
    this.#state = "catchingUp";
    if (stream.kind === "snapshot") this.#sendSnapshot(stream.walk);
    else if (stream.kind === "log") void this.#sendLog(stream.after, stream.through);
    else this.#sendSlices(new TxnWalk(stream.txns), () => this.#sendQueued());
  }

  #sendSlices(walk: Pick<SnapshotWalk, "writeNext">, done: () => void): void {
    const { net, progress, encoded } = this.#options;
    const bytes = this.#takeAllowance(SLICE_BYTES);
    // `encoded` may collect the young generation. It is called before the next slice is allocated, because a slice that
    // survived collections would move to the old generation, which only a full collection frees.
    encoded?.(this.#sliceBytes);
    const writer = new JuteWriter(bytes + 4096);
    const isDone = walk.writeNext(writer, bytes);
    this.#sliceBytes = writer.length;
    net.write(writer.take(0));
    progress();
    if (isDone) done();
    else this.#whenRoom(() => this.#sendSlices(walk, done));
  }

  #sendSnapshot(walk: SnapshotWalk): void {
    this.#walk = walk;
    const writeNext = (out: JuteWriter, bytesMax: number): boolean => {
      const isDone = walk.writeNext(out, bytesMax);
      if (isDone) out.writeString(SNAPSHOT_SIGNATURE);
      return isDone;
    };
    this.#sendSlices({ writeNext }, () => {
      this.#walk = undefined;
      this.#sendQueued();
      this.#options.snapshotSent();
    });
  }

  async #sendLog(after: Zxid, through: Zxid): Promise<void> {
    const { readLog, failed, logFailed, timer } = this.#options;
    const watchRead = (): (() => void) => timer.after(READ_MS_MAX, () => logFailed(through));
    let cancelWatch = watchRead();
    try {
      let last = after;
      for await (const records of readLog(after, through)) {
        cancelWatch();
        if (this.#isClosed) return;
        const txns = continuing(records, last);
        last = txns.at(-1)?.zxid ?? last;
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
          this.#sendSlices(new TxnWalk(txns), () => this.#whenRoom(resolve));
        });
        if (this.#isClosed) return;
        cancelWatch = watchRead();
      }
      if (last !== through) throw new Error(`it ends at ${zxidText(last)}`);
    } catch (error) {
      if (this.#isClosed) return;
      this.close();
      logFailed(through);
      failed(
        `the local log does not reach from ${zxidText(after)} to ${zxidText(through)}: ${(error as Error).message}`,
      );
    } finally {
      cancelWatch();
    }
    if (!this.#isClosed) this.#sendQueued();
  }

  /** Calls back in a later turn, when the network can take more, unless the link has been closed. */
  #whenRoom(callback: () => void): void {
    const { net, timer } = this.#options;
    const resume = (): void => {
      if (!this.#isClosed) callback();
    };
    if (net.bufferedBytes <= AHEAD_BYTES_MAX) timer.soon(resume);
    else net.whenDrained(resume);
  }
}

/**
 * Returns the records that continue the log behind `after`. A learner that received a log with a gap would count as
 * synchronised although it lacks committed txns.
 * @throws Error if there is a gap
 */
function continuing(records: readonly LogRecord[], after: Zxid): LogRecord[] {
  const txns: LogRecord[] = [];
  for (const record of records) {
    const last = txns.at(-1)?.zxid ?? after;
    // A server of Apache may have logged it twice, in its old role and in the new one (quorum-protocol 3.8).
    if (record.zxid <= last) continue;
    if (!follows(last, record.zxid)) throw new Error(`${zxidText(record.zxid)} follows ${zxidText(last)}`);
    txns.push(record);
  }
  return txns;
}
