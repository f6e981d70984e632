import type { NetLink, NetLinkHandler, Network } from "../../base/ports.ts";
import type { Dial, DurableSend, LinkId, LinkSend } from "../../core/zab/peer-io.ts";
import { LearnerLink, type LinkContext } from "./learner-link.ts";
import type { LinkTraffic } from "./link-outbox.ts";
import type { SourceAddresses } from "./source-addresses.ts";

/**
 * The limit for connections to the quorum port. An ensemble has at most 254 servers. The rest is room for servers that
 * reconnect before their old connection times out. At the limit, the oldest connection that has sent no packet is
 * closed.
 */
const ACCEPTED_MAX = 1024;

export interface LearnerLinksOptions extends Omit<LinkContext, "ended"> {
  readonly network: Network;
  readonly sources?: SourceAddresses | undefined;
  /** `tcpKeepAlive`. */
  readonly hasTcpKeepAlive: boolean;
}

/**
 * The links between this server and its leader or its learners. The state machine knows them only by their ids: this
 * class dials, writes and closes as the machine decides, and reports what happens through `step`.
 */
export class LearnerLinks {
  readonly #options: LearnerLinksOptions;
  readonly #context: LinkContext;
  readonly #links = new Map<LinkId, LearnerLink>();
  /** The dials in progress, each with the function that cancels it. */
  readonly #dials = new Map<LinkId, () => void>();
  #accepted = 0;
  #lastAccepted = 0;

  constructor(options: LearnerLinksOptions) {
    this.#options = options;
    this.#context = {
      ...options,
      ended: (link) => {
        this.#links.delete(link);
        if (link > 0) this.#accepted--;
      },
    };
  }

  /** Links that are open; dials do not count. */
  get size(): number {
    return this.#links.size;
  }

  /** The counters of a link. They are zero if the link is gone. */
  traffic(id: LinkId): LinkTraffic {
    return this.#links.get(id)?.outbox.traffic ?? { packetsSent: 0, queuedPackets: 0, queuedBytes: 0 };
  }

  /** Takes a connection that a learner has opened, and returns its handler. */
  accept(net: NetLink): NetLinkHandler {
    const { log, timer } = this.#options;
    if (this.#accepted >= ACCEPTED_MAX)
      this.#silent()?.giveUp("too many connections have not identified themselves");
    if (this.#accepted >= ACCEPTED_MAX) {
      log.warn({ remote: net.remote }, `refused a learner: there are ${ACCEPTED_MAX} connections already`);
      timer.soon(() => net.destroy());
      return IGNORED;
    }
    const link = new LearnerLink(++this.#lastAccepted, net, this.#context);
    this.#accepted++;
    this.#links.set(link.id, link);
    this.#options.step({ kind: "linkAccepted", link: link.id, remote: net.remote });
    return link;
  }

  /** The oldest accepted link on which no packet has arrived. */
  #silent(): LearnerLink | undefined {
    for (const link of this.#links.values()) if (link.id > 0 && !link.hasSentPacket) return link;
    return undefined;
  }

  dial({ link: id, host, port, timeoutMs }: Dial): void {
    const { network, hasTcpKeepAlive, sources, step } = this.#options;
    const giveUp = network.dial(
      {
        to: { host, port },
        timeoutMs,
        hasTcpKeepAlive,
        fallbackAddress: sources && (() => sources.fallbackFor(host)),
      },
      (net) => {
        this.#dials.delete(id);
        const link = new LearnerLink(id, net, this.#context);
        this.#links.set(id, link);
        step({ kind: "linkUp", link: id });
        return link;
      },
      (reason) => {
        this.#dials.delete(id);
        step({ kind: "linkDown", link: id, reason });
      },
    );
    this.#dials.set(id, giveUp);
  }

  /** Sends in order and flushes at once, because other servers are waiting. Packets for closed links are dropped. */
  send(sends: readonly LinkSend[]): void {
    for (const item of sends) {
      const outbox = this.#links.get(item.link)?.outbox;
      if (item.kind === "packet") outbox?.send(item.bytes);
      else if (outbox !== undefined) outbox.stream(item);
      else if (item.kind === "snapshot") item.walk.abandon();
    }
    for (const link of this.#links.values()) link.flush();
  }

  /** Sends the packets that have waited until what they acknowledge was on disk (`DurableQueue`). */
  sendDurable(sends: readonly DurableSend[]): void {
    for (const { link, bytes } of sends) this.#links.get(link)?.outbox.send(bytes);
  }

  close(links: readonly LinkId[]): void {
    for (const id of links) {
      this.#dials.get(id)?.();
      this.#dials.delete(id);
      this.#links.get(id)?.close();
    }
  }

  closeAll(): void {
    this.close([...this.#dials.keys(), ...this.#links.keys()]);
  }
}

const IGNORED: NetLinkHandler = { received() {}, closed() {} };
