import { Buffer } from "node:buffer";
import type { Endpoint, Log, NetLink, NetLinkHandler } from "../../base/ports.ts";
import { scaleTimeout } from "../../base/scale-timeout.ts";
import { encodeAbstention } from "../../core/election/notification.ts";
import { ElectionWireError, ElectionWireReader, encodeElectionFrame } from "../../protocol/election-wire.ts";
import { AddressRace, type DialOptions } from "./address-race.ts";

/** A link with more unsent bytes gets no further notifications. The newest one is sent when it has drained. */
const HELD_BACK_BYTES = 64 * 1024;

/**
 * The link is replaced after this many notifications without a reply. A live peer always replies or sends its own vote.
 * Without this limit, TCP would need a quarter of an hour to detect a link that died without a reset.
 */
const SENT_WITHOUT_REPLY_MAX = 4;

/** A server that rejects this one just closes the link. After this many connections without a reply, that is logged. */
const DIALS_WITHOUT_REPLY_MAX = 6;

/**
 * With TLS or SASL, the peer gets a link later than its dialer does, and keeps requesting one meanwhile. If each of
 * those requests replaced the link, no vote would ever arrive. So a new link is kept for this long, or until it is
 * used.
 */
const NEW_LINK_GRACE_MS = 1000;

/** How many different warnings are remembered for one peer, so that they are not logged again. */
const WARNINGS_MAX = 16;

/** What all election links of one server have in common. */
export interface ElectionLinkOptions extends DialOptions {
  readonly sid: number;
  readonly log: Log;
  readonly tickMs?: number;
  /** Whether a link begins with a TLS or SASL handshake. */
  readonly hasHandshake?: boolean;
  /** Delivers the payload of a notification. The receiver may keep it. */
  received(from: number, payload: Uint8Array): void;
  /** A message to send once on each link, after the peer has used it. It never replaces a notification. */
  readonly announcement?: Uint8Array | undefined;
  /** Called when none of a peer's election addresses can be reached. */
  unreachable(sid: number): void;
}

interface ElectionContext extends ElectionLinkOptions {
  /** Sends the initial message on a dialed link. */
  introduce(link: NetLink): void;
  /** A peer's election addresses, the most likely one first. */
  addressesOf(sid: number): readonly Endpoint[];
}

/**
 * The election connection to one peer, with at most one link and one pending notification (quorum-protocol 1.2, 1.4).
 * Only the link that the larger id has dialed is kept. Dialling a larger id just asks it to dial back.
 */
export class ElectionPeer {
  readonly sid: number;
  readonly #context: ElectionContext;
  #link: NetLink | undefined;
  /** The newest notification, if any. It is repeated on a new link, because the peer may not have received it. */
  #newest: Uint8Array | undefined;
  #isNewestWritten = false;
  /** The link on which the `announcement` has been sent. */
  #announcedOn: NetLink | undefined;
  /** How many notifications were sent on the link since the last one arrived. */
  #sentWithoutReply = 0;
  /** The number of links that were dialled since the last notification arrived. */
  #dialsWithoutReply = 0;
  /** How many of those links opened while this server had no notification to send. */
  #silentDials = 0;
  /** A broken link is redialed only once per notification, because the next link may break as well. */
  #hasRedialed = false;
  /** The link whose drain callback is pending. */
  #draining: NetLink | undefined;
  /** Set during {@link NEW_LINK_GRACE_MS}. `requestedAt` holds the addresses of a request that has been put off. */
  #grace: { readonly cancel: () => void; requestedAt?: readonly Endpoint[] } | undefined;
  readonly #race: AddressRace;
  /** The warnings that were logged, so that a peer that is down causes one line and not one per notification. */
  readonly #problems = new Set<string>();

  constructor(sid: number, context: ElectionContext) {
    this.sid = sid;
    this.#context = context;
    this.#race = new AddressRace({
      ...context,
      opened: (link) => this.#opened(link),
      failed: (reason) =>
        this.#report(`cannot connect to the election port of server ${this.sid}: ${reason}`),
      lost: () => context.unreachable(this.sid),
    });
  }

  get isLinked(): boolean {
    return this.#link !== undefined;
  }

  /**
   * Whether this object can be discarded. A notification for a server without an address does not count, since that
   * server will ask again.
   */
  get isIdle(): boolean {
    if (this.#link !== undefined || this.#race.isRunning) return false;
    return this.#newest === undefined || this.#context.addressesOf(this.sid).length === 0;
  }

  /** A newer notification replaces one that has not been sent yet. */
  send(payload: Uint8Array): void {
    this.#newest = payload;
    this.#isNewestWritten = false;
    this.#hasRedialed = false;
    if (this.#sentWithoutReply >= SENT_WITHOUT_REPLY_MAX && this.#grace === undefined) this.dropLink();
    if (this.#link === undefined) this.dial(this.#context.addressesOf(this.sid));
    else this.#flush(this.#link);
  }

  /** Drops the newest notification, because it is out of date. */
  forget(): void {
    this.#newest = undefined;
    this.#isNewestWritten = false;
  }

  dial(addresses: readonly Endpoint[]): void {
    this.#race.run(addresses);
  }

  /** The peer, of smaller id, asks to be dialed. That means that it does not have the current link. */
  dialBack(addresses: readonly Endpoint[]): void {
    if (this.#grace !== undefined && this.#link !== undefined) {
      this.#grace.requestedAt = addresses;
      return;
    }
    this.dropLink();
    this.dial(addresses);
  }

  /** Takes a link that the peer, of larger id, has dialed; its initial message has been read. */
  accept(link: NetLink, reader: ElectionWireReader): NetLinkHandler {
    this.#race.stop(); // it would only ask for this link again
    const handler = this.#serve(link, reader);
    this.#deliver(link, reader);
    return handler;
  }

  /** Closes the link so that a new one can replace it. */
  dropLink(): void {
    this.#endGrace();
    const link = this.#link;
    this.#link = undefined;
    link?.destroy();
  }

  /** Closes the link because of invalid input, and logs the reason. */
  endLink(reason: string): void {
    if (this.#link === undefined) return;
    const fields = { peer: this.sid, remote: this.#link.remote };
    this.#context.log.warn(fields, `election link of server ${this.sid} closed: ${reason}`);
    this.dropLink();
  }

  close(): void {
    this.#race.stop();
    this.forget();
    this.dropLink();
  }

  #opened(link: NetLink): NetLinkHandler {
    this.#context.introduce(link);
    if (++this.#dialsWithoutReply === DIALS_WITHOUT_REPLY_MAX) this.#reportSilence();
    if (this.sid > this.#context.sid) {
      link.close(); // the larger one dials back
      return { received() {}, closed() {} };
    }
    if (this.#newest === undefined && ++this.#silentDials > 1) this.#breakSilence(link);
    if (this.#context.hasHandshake) this.#beginGrace();
    return this.#serve(link, new ElectionWireReader(false));
  }

  #beginGrace(): void {
    this.#endGrace();
    const cancel = this.#context.timer.after(scaleTimeout(NEW_LINK_GRACE_MS, this.#context.tickMs), () => {
      const requestedAt = this.#grace?.requestedAt;
      this.#grace = undefined;
      if (requestedAt !== undefined) this.dialBack(requestedAt);
    });
    this.#grace = { cancel };
  }

  #endGrace(): void {
    this.#grace?.cancel();
    this.#grace = undefined;
  }

  /**
   * The peer keeps asking to be dialed back, but sends nothing. With optional SASL it waits for our next bytes, to see
   * whether they are a login (quorum-protocol 1.8). We have no vote to send, so an abstention ends that wait.
   */
  #breakSilence(link: NetLink): void {
    // An abstention is a valid notification that no election counts.
    link.write(encodeElectionFrame(encodeAbstention(this.#context.sid)));
  }

  /** Makes `link` the current link, in place of any earlier one, and sends the newest notification on it. */
  #serve(link: NetLink, reader: ElectionWireReader): NetLinkHandler {
    const former = this.#link;
    this.#link = link;
    this.#sentWithoutReply = 0;
    former?.destroy();
    this.#problems.clear();
    this.#isNewestWritten = false;
    this.#flush(link);
    return {
      received: (bytes) => {
        if (this.#link !== link) return;
        reader.push(bytes);
        this.#deliver(link, reader);
      },
      closed: () => {
        if (this.#link !== link) return;
        this.#link = undefined;
        if (this.#newest === undefined || this.#hasRedialed) return;
        this.#hasRedialed = true;
        this.dial(this.#context.addressesOf(this.sid));
      },
    };
  }

  /** Delivers all complete notifications. Malformed input closes the link and has no other effect. */
  #deliver(link: NetLink, reader: ElectionWireReader): void {
    try {
      for (
        let payload = reader.next();
        payload !== undefined && this.#link === link;
        payload = reader.next()
      ) {
        this.#sentWithoutReply = this.#dialsWithoutReply = this.#silentDials = 0;
        this.#endGrace();
        this.#announce(link);
        this.#context.received(this.sid, Buffer.from(payload)); // a view of memory that the link uses again
      }
    } catch (error) {
      if (!(error instanceof ElectionWireError)) throw error;
      this.endLink(error.message);
    }
  }

  #announce(link: NetLink): void {
    const { announcement } = this.#context;
    if (announcement === undefined || this.#announcedOn === link) return;
    this.#announcedOn = link;
    link.write(encodeElectionFrame(announcement));
  }

  #flush(link: NetLink): void {
    if (this.#newest === undefined || this.#isNewestWritten) return;
    if (link.bufferedBytes > HELD_BACK_BYTES) {
      this.#flushWhenDrained(link);
      return;
    }
    this.#isNewestWritten = true;
    this.#sentWithoutReply++;
    link.write(encodeElectionFrame(this.#newest));
  }

  #flushWhenDrained(link: NetLink): void {
    if (this.#draining === link) return;
    this.#draining = link;
    link.whenDrained(() => {
      if (this.#draining === link) this.#draining = undefined;
      if (this.#link === link) this.#flush(link);
    });
  }

  #reportSilence(): void {
    this.#report(
      `server ${this.sid} accepts election connections but does not answer. If it refuses this server, its log ` +
        "has the reason: compare myid, server.N, sslQuorum and quorum.auth.* on both",
    );
  }

  #report(problem: string): void {
    if (this.#problems.has(problem)) return;
    if (this.#problems.size >= WARNINGS_MAX) this.#problems.clear();
    this.#problems.add(problem);
    this.#context.log.warn({ peer: this.sid }, problem);
  }
}
