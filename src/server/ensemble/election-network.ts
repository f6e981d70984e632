import { canonicalHost } from "../../base/certificate-hosts.ts";
import type { Endpoint, NetLink, NetLinkHandler, Network } from "../../base/ports.ts";
import { memberOf, type ServerSpec } from "../../core/quorum/membership.ts";
import type { QuorumView } from "../../core/quorum/quorum-view.ts";
import {
  ElectionWireError,
  ElectionWireReader,
  encodeInitialMessage,
  type InitialMessage,
} from "../../protocol/election-wire.ts";
import { type ElectionLinkOptions, ElectionPeer } from "./election-peer.ts";
import { NameRefresh } from "./name-refresh.ts";
import { PortListener } from "./port-listener.ts";
import { dialableHost } from "./wildcard-hosts.ts";

export interface ElectionNetworkOptions extends ElectionLinkOptions {
  /** This server's addresses while it is joining the ensemble, and no configuration has a `server.N` line for it. */
  readonly own?: ServerSpec | undefined;
  /** With TLS or SASL, creates the network to use instead. That network sends the initial message itself. */
  readonly secured?: ((initialMessage: () => Uint8Array) => Network) | undefined;
  /** `quorumCnxnTimeoutMs`: how long a dialer may take to identify itself. */
  readonly readTimeoutMs: number;
  /** `electionPortBindRetry`; 0 means forever. */
  readonly bindRetries: number;
  /** `quorumListenOnAllIPs`. */
  readonly listensOnAllAddresses: boolean;
  /** `multiAddress.enabled`: the initial message names all addresses, which servers before 3.6 do not understand. */
  readonly sendsV2: boolean;
  /** The election port cannot be bound: this server can take part in no election (exit code 14). */
  failed(error: Error): void;
}

/** How many links may wait for their initial message. The oldest is closed to make room for a new one. */
const HANDSHAKES_MAX = 64;
/** How many servers outside of the configuration may be connected at once. New members find the leader this way. */
const NON_MEMBERS_MAX = 64;

/**
 * The election links of one server (quorum-protocol 1.2 to 1.5). There is one link for each peer, which the server with
 * the larger id dials. A dialler identifies itself in the *initial message*.
 *
 * Notifications are not queued. Only the newest one for a peer waits for a link, and it is sent again on each new link
 * until {@link forget} is called.
 */
export class ElectionNetwork {
  readonly #options: ElectionNetworkOptions;
  readonly #network: Network;
  readonly #listener: PortListener;
  readonly #names: NameRefresh;
  readonly #peers = new Map<number, ElectionPeer>();
  /** The links that wait for their initial message, oldest first, each with the function that cancels its timeout. */
  readonly #handshakes = new Map<NetLink, () => void>();
  #view: QuorumView | undefined;
  /** This server's addresses, from the last configuration that contained it. */
  #own: readonly Endpoint[] = [];
  #isListening = false;
  #isClosed = false;

  constructor(options: ElectionNetworkOptions) {
    this.#options = options;
    if (options.own !== undefined) this.#own = electionAddresses(options.own);
    this.#network = options.secured?.(() => this.#initialMessage()) ?? options.network;
    this.#names = new NameRefresh({ ...options, hosts: () => this.#linkedHosts() });
    this.#listener = new PortListener({
      ...options,
      network: this.#network,
      what: "election port",
      quietTries: 1,
      accepted: (link) => this.#accepted(link),
      giveUp: options.bindRetries === 0 ? undefined : { tries: options.bindRetries, failed: options.failed },
    });
  }

  /** Updates the servers' addresses. If this server's election address has changed, its listener moves. */
  setView(view: QuorumView): void {
    this.#view = view;
    const own = memberOf(view.committed, this.#options.sid);
    if (own !== undefined) this.#own = electionAddresses(own);
    for (const [sid, peer] of this.#peers) {
      if (!this.#isMember(sid) && peer.isIdle) this.#peers.delete(sid);
    }
    if (this.#isListening) void this.#listener.listen(this.#own);
  }

  /**
   * Resolves when the election port is bound on at least one address, or after {@link ElectionNetworkOptions.failed}.
   * Call {@link setView} first.
   */
  async listen(): Promise<void> {
    this.#isListening = true;
    this.#names.run();
    await this.#listener.listen(this.#own);
  }

  /** The bound election ports. */
  get ports(): readonly number[] {
    return this.#listener.ports;
  }

  /** Peers with a link. */
  get linkedPeers(): readonly number[] {
    return [...this.#peers.values()].filter(({ isLinked }) => isLinked).map(({ sid }) => sid);
  }

  /** Sends a notification, dialling the peer if necessary. A newer notification replaces an unsent one. */
  send(to: number, payload: Uint8Array): void {
    if (this.#isClosed || to === this.#options.sid) return;
    this.#peer(to).send(payload);
  }

  /** Drops the notifications that are unsent or would be repeated, because this server's state has changed. */
  forget(): void {
    for (const peer of this.#peers.values()) peer.forget();
  }

  /** Closes the link of a peer that sent an invalid notification. */
  endLink(sid: number, reason: string): void {
    this.#peers.get(sid)?.endLink(reason);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#names.stop();
    for (const link of [...this.#handshakes.keys()]) this.#endHandshake(link, undefined);
    for (const peer of this.#peers.values()) peer.close();
    await this.#listener.close();
  }

  #initialMessage(): Uint8Array {
    return encodeInitialMessage(this.#options.sid, this.#own, this.#options.sendsV2 ? 2 : 1);
  }

  #isMember(sid: number): boolean {
    return this.#view !== undefined && specsOf(this.#view, sid).length > 0;
  }

  #peer(sid: number): ElectionPeer {
    let peer = this.#peers.get(sid);
    if (peer === undefined) {
      peer = new ElectionPeer(sid, {
        ...this.#options,
        network: this.#network,
        introduce: (link) => {
          if (this.#options.secured === undefined) link.write(this.#initialMessage());
        },
        addressesOf: (of) => this.#addressesOf(of),
      });
      this.#peers.set(sid, peer);
    }
    return peer;
  }

  /** A peer's election addresses: those of the committed configuration first, then those of the proposed one. */
  #addressesOf(sid: number): Endpoint[] {
    const addresses = this.#view === undefined ? [] : specsOf(this.#view, sid).flatMap(electionAddresses);
    return distinct(addresses.map(({ host, port }) => ({ host: dialableHost(host), port })));
  }

  #linkedHosts(): string[] {
    return [...this.#own, ...this.linkedPeers.flatMap((sid) => this.#addressesOf(sid))].map(
      ({ host }) => host,
    );
  }

  #accepted(link: NetLink): NetLinkHandler {
    const { timer, readTimeoutMs } = this.#options;
    const reader = new ElectionWireReader(true);
    let served: NetLinkHandler | undefined;
    if (this.#handshakes.size >= HANDSHAKES_MAX) {
      const [oldest] = this.#handshakes.keys();
      this.#endHandshake(oldest!, "too many connections have not identified themselves");
    }
    const stop = timer.after(readTimeoutMs, () =>
      this.#endHandshake(link, `it did not identify itself within ${readTimeoutMs} ms`),
    );
    this.#handshakes.set(link, stop);
    return {
      received: (bytes) => {
        if (served !== undefined) served.received(bytes);
        else if (this.#handshakes.has(link)) {
          reader.push(bytes);
          served = this.#introduce(link, reader);
        }
      },
      closed: (reason) => {
        this.#forgetHandshake(link);
        served?.closed(reason);
      },
    };
  }

  /**
   * Reads the initial message. Returns the link's new handler, or undefined if it is incomplete or the link was closed.
   */
  #introduce(link: NetLink, reader: ElectionWireReader): NetLinkHandler | undefined {
    let dialer: InitialMessage | undefined;
    try {
      dialer = reader.initial();
    } catch (error) {
      if (!(error instanceof ElectionWireError)) throw error;
      this.#endHandshake(link, error.message);
      return undefined;
    }
    if (dialer === undefined) return undefined;
    const rejection = this.#rejectionOf(dialer.sid);
    if (rejection !== undefined) {
      this.#endHandshake(link, rejection);
      return undefined;
    }
    this.#noteSource(dialer, link);
    if (dialer.sid > this.#options.sid) {
      this.#forgetHandshake(link);
      const handler = this.#peer(dialer.sid).accept(link, reader);
      this.#names.run();
      return handler;
    }
    // Only a link that the larger id has dialled is kept, so a dialler with a smaller id is asking to be dialled back.
    this.#endHandshake(link, undefined);
    this.#peer(dialer.sid).dialBack(distinct([...dialer.addresses, ...this.#addressesOf(dialer.sid)]));
    return undefined;
  }

  /**
   * Remembers the address from which a member has dialled, as a fallback for its name (`SourceAddresses`). A server of
   * another ensemble can have the same id, so the address counts only for host names that the dialler has announced
   * too.
   */
  #noteSource({ sid, addresses }: InitialMessage, { remote }: NetLink): void {
    const hostsOf = (id: number): string[] => this.#addressesOf(id).map(({ host }) => host);
    const allHosts = this.#view?.committed.servers.flatMap(({ id }) => hostsOf(id)) ?? [];
    const announced = addresses.map(({ host }) => canonicalHost(host));
    const hosts = hostsOf(sid).filter((host) => announced.includes(canonicalHost(host)));
    this.#options.sources?.connected(hosts, remote, allHosts);
  }

  /** Returns why a dialler with this id is refused, or undefined if it is admitted. */
  #rejectionOf(sid: number): string | undefined {
    if (sid === this.#options.sid)
      return "it has the id of this server: a mistake in a myid file or in the configuration";
    if (this.#isMember(sid)) return undefined;
    if (sid < 0) return `server ${sid} is not in the configuration`;
    const nonMembers = [...this.#peers.values()].filter((peer) => !this.#isMember(peer.sid));
    for (const peer of nonMembers) if (peer.isIdle) this.#peers.delete(peer.sid);
    const isTooMany =
      nonMembers.filter(({ isIdle }) => !isIdle).length >= NON_MEMBERS_MAX && !this.#peers.has(sid);
    return isTooMany
      ? `server ${sid} is not in the configuration, and neither are ${NON_MEMBERS_MAX} others`
      : undefined;
  }

  #forgetHandshake(link: NetLink): void {
    this.#handshakes.get(link)?.();
    this.#handshakes.delete(link);
  }

  /** Closes a link that is still in its handshake, and logs the reason if there is one. */
  #endHandshake(link: NetLink, reason: string | undefined): void {
    this.#forgetHandshake(link);
    // The last packet of a login may not have been sent yet, and `destroy` would drop it.
    if (this.#options.secured === undefined) link.destroy();
    else link.close();
    if (reason === undefined) return;
    this.#options.log.warn({ remote: link.remote }, `election link from ${link.remote} closed: ${reason}`);
  }
}

/** A server's lines in the committed and in the proposed configuration. */
function specsOf({ committed, lastSeen }: QuorumView, sid: number): ServerSpec[] {
  const specs = [memberOf(committed, sid), lastSeen === null ? undefined : memberOf(lastSeen, sid)];
  return specs.filter((spec) => spec !== undefined);
}

function electionAddresses({ addresses }: ServerSpec): Endpoint[] {
  return addresses.map(({ host, electionPort }) => ({ host, port: electionPort }));
}

function distinct(endpoints: readonly Endpoint[]): Endpoint[] {
  return [...new Map(endpoints.map((endpoint) => [`${endpoint.host} ${endpoint.port}`, endpoint])).values()];
}
