import { Buffer } from "node:buffer";
import type { Clock, Log, NetLink, NetLinkHandler } from "../../base/ports.ts";
import type { Database } from "../../core/tree/database.ts";
import { PacketType } from "../../core/zab/packets.ts";
import type { LinkId, PacketReceived, PeerInput } from "../../core/zab/peer-io.ts";
import { DisallowedError, JuteError, LIMIT_ADVICE } from "../../protocol/jute-reader.ts";
import { packetDataBytesMax, QuorumStream, SNAPSHOT_END } from "../../protocol/quorum-stream.ts";
import type { QuorumPacket } from "../../protocol/records/quorum.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { SnapshotDecoder } from "../../storage/snapshot/snapshot-decoder.ts";
import { LinkOutbox, type LinkOutboxOptions } from "./link-outbox.ts";

/** The dependencies that all learner links share. */
export interface LinkContext
  extends Pick<
    LinkOutboxOptions,
    "timer" | "encoded" | "readLog" | "logFailed" | "limits" | "uncommittedBytes"
  > {
  readonly clock: Clock;
  readonly log: Log;
  /** Passes an input to the machine. */
  readonly step: (input: PeerInput) => void;
  /** Creates an empty database to receive the leader's snapshot. */
  readonly createDatabase: () => Database;
  /** Longest string or buffer of a request (`jute.maxbuffer` and extra), in bytes. */
  readonly fieldBytesMax: number;
  /** Called when a link has ended. */
  readonly ended: (link: LinkId) => void;
}

/**
 * The limit for the data of a learner's first packet, which normally has 20 bytes. It keeps the memory small that
 * unidentified connections can use.
 */
const INTRODUCTION_BYTES_MAX = 1024;

/** The interval between progress reports to the state machine during a long transfer. */
const PROGRESS_MS = 1_000;
/**
 * The interval between progress reports while a slow link delivers one packet of the leader in parts. It is well below
 * the time after which a silent leader is suspected, so that a large packet causes no election.
 */
const PACKET_PROGRESS_MS = 100;

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/**
 * One link between a learner and its leader, at either end. It turns incoming bytes into inputs for the machine, and
 * sends packets. A link that this server has accepted from a learner has a positive id, and one that it has dialled has
 * a negative id.
 */
export class LearnerLink implements NetLinkHandler {
  readonly id: LinkId;
  readonly outbox: LinkOutbox;
  readonly #net: NetLink;
  readonly #context: LinkContext;
  readonly #stream: QuorumStream;
  /** Reused for every packet, since the machine reads a packet only during the step. */
  readonly #input: Mutable<PacketReceived>;
  /** The database into which a snapshot is being read, and the zxid from its SNAP packet. */
  #snapshot: { readonly database: Database; readonly zxid: Zxid } | undefined;
  #progressReportedMs: number;
  #hasSentPacket = false;
  #hasEnded = false;

  constructor(id: LinkId, net: NetLink, context: LinkContext) {
    this.id = id;
    this.#net = net;
    this.#context = context;
    this.#progressReportedMs = context.clock.now().elapsedMs;
    const dataBytesMax = packetDataBytesMax(context.fieldBytesMax);
    this.#stream = new QuorumStream(dataBytesMax, id > 0 ? INTRODUCTION_BYTES_MAX : dataBytesMax);
    this.#input = { kind: "packet", link: id, packet: NO_PACKET };
    this.outbox = new LinkOutbox({
      ...context,
      net,
      // The link to a leader has no limit in bytes. It carries only requests that this learner keeps in memory anyway,
      // so closing it would free nothing.
      limits: id > 0 ? context.limits : { ...context.limits, bytesMax: Number.POSITIVE_INFINITY },
      progress: () => this.#progress(),
      snapshotSent: () => this.#reportSoon({ kind: "snapshotSent", link: id }),
      failed: (reason) => this.giveUp(reason),
    });
  }

  /** Whether a packet has arrived. */
  get hasSentPacket(): boolean {
    return this.#hasSentPacket;
  }

  /** Sends the queued packets now. */
  flush(): void {
    this.#net.flush();
  }

  /** Closes the link after its queued packets. The machine requested this, so it is not notified. */
  close(): void {
    if (this.#hasEnded) return;
    this.#end();
    this.#net.close();
  }

  received(bytes: Uint8Array): void {
    if (this.#hasEnded) return;
    if (this.#snapshot !== undefined) this.#progress();
    try {
      this.#stream.push(bytes);
      let next = this.#stream.next();
      if (next === undefined && this.id < 0 && this.#snapshot === undefined)
        this.#progress(PACKET_PROGRESS_MS);
      for (; next !== undefined; next = this.#stream.next()) {
        if (next === SNAPSHOT_END) this.#deliverSnapshot();
        else this.#deliverPacket(next);
        if (this.#hasEnded) return;
      }
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      // Bytes that arrive before the first valid packet may belong to another protocol, so advice on the size limit
      // would mislead.
      const isTooLarge = error instanceof DisallowedError && this.#hasSentPacket;
      this.giveUp(isTooLarge ? `${error.message}. ${LIMIT_ADVICE}` : error.message);
    }
  }

  closed(reason: string): void {
    if (this.#hasEnded) return;
    this.#end();
    this.#context.step({ kind: "linkDown", link: this.id, reason });
  }

  #deliverPacket(packet: QuorumPacket): void {
    this.#hasSentPacket = true;
    this.#input.packet = packet;
    this.#context.step(this.#input);
    // Only a leader is dialed, and only a leader sends snapshots.
    if (packet.type === PacketType.SNAP && this.id < 0 && !this.#hasEnded) this.#expectSnapshot(packet.zxid);
  }

  #expectSnapshot(zxid: Zxid): void {
    const { createDatabase, fieldBytesMax } = this.#context;
    const database = createDatabase();
    const decoder = new SnapshotDecoder(database, { isBare: true, fieldBytesMax });
    this.#snapshot = { database, zxid };
    this.#stream.expectSnapshot({
      take(bytes) {
        try {
          return decoder.take(bytes);
        } catch (error) {
          // Any error here comes from the leader's data, so it must close the link and not stop this server.
          const kind = error === decoder.excess ? DisallowedError : JuteError;
          throw new kind(`its snapshot cannot be read: ${(error as Error).message}`);
        }
      },
    });
  }

  #deliverSnapshot(): void {
    const { database, zxid } = this.#snapshot!;
    this.#snapshot = undefined;
    database.snapshotLoaded(zxid);
    this.#context.step({ kind: "snapshotReceived", link: this.id, database });
  }

  /** Reports, at most once per interval, that a stream is making progress. */
  #progress(intervalMs = PROGRESS_MS): void {
    const { clock } = this.#context;
    const { elapsedMs } = clock.now();
    if (elapsedMs - this.#progressReportedMs < intervalMs) return;
    this.#progressReportedMs = elapsedMs;
    this.#reportSoon({ kind: "linkProgress", link: this.id });
  }

  /**
   * Notifies the state machine in a later turn of the event loop. The caller may be in the middle of performing the
   * machine's previous output, its `Ready`.
   */
  #reportSoon(input: PeerInput): void {
    const { timer, step } = this.#context;
    timer.soon(() => {
      if (!this.#hasEnded) step(input);
    });
  }

  /** Destroys the link because of an error, and logs the reason. */
  giveUp(reason: string): void {
    if (this.#hasEnded) return;
    const { log, timer, step } = this.#context;
    const { id } = this;
    const { remote } = this.#net;
    log.warn({ link: id, remote }, `closing the link to ${remote}: ${reason}`);
    this.#end();
    this.#net.destroy();
    // The host may be in the middle of performing a Ready, so the machine is notified later.
    timer.soon(() => step({ kind: "linkDown", link: id, reason }));
  }

  #end(): void {
    this.#hasEnded = true;
    this.#snapshot = undefined;
    this.outbox.close();
    this.#context.ended(this.id);
  }
}

const NO_PACKET: QuorumPacket = { type: 0, zxid: 0 as Zxid, data: Buffer.alloc(0), authinfo: null };
