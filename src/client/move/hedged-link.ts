import type { Timer } from "../../base/ports.ts";
import type { ClientLink, ClientLinkHandler } from "../client-ports.ts";
import type { LinkFailure } from "../machine/ready.ts";
import { type DialTarget, targetKeyOf } from "../machine/server-list.ts";

/** The time without a reply before the second connection, and from then until the third. */
const DELAYS_MS = [2_000, 500];
const LINKS_MAX = 3;
/** The pause before each later connection, which replaces one that has closed. */
const RETRY_MS = 1_000;

export interface HedgePorts<Link> {
  readonly timer: Timer;
  dial(server: DialTarget, handler: ClientLinkHandler): Link;
  servers(): readonly DialTarget[];
  /** A later connection has replied first. */
  replaced(server: DialTarget, link: Link): void;
}

/**
 * Requests a new session from further servers while the first has not replied, and continues with the one that replies
 * first. Creating a session waits for the disks, so a timeout could not tell a dead machine from a slow disk. The
 * surplus sessions expire unused. An existing session is never hedged, because each handshake would take it to another
 * server.
 */
export class HedgedLink<Link extends ClientLink> implements ClientLink {
  readonly first: Link;
  readonly #ports: HedgePorts<Link>;
  readonly #handler: ClientLinkHandler;
  /** The connections that have not closed. `key` identifies the server's address. */
  readonly #links = new Map<Link, { readonly key: string; isOpen: boolean }>();
  /** The address of every connection so far, oldest first. */
  readonly #dialled: string[] = [];
  /** What the client has written before any server replied. Each connection is sent all of it when it opens. */
  readonly #written: Uint8Array[] = [];
  /** The connection that has replied first. The others are closed at that moment. */
  #winner: Link | undefined;
  /** The handler sees one connection, so it is told only of the first that opens. */
  #hasOpened = false;
  /**
   * Why the winner has closed or, without a winner, why the first connection has. The handler gets this failure when
   * the last connection closes.
   */
  #failure: LinkFailure | undefined;
  /** Cancels the timer for the next connection. */
  #cancel: (() => void) | undefined;

  constructor(server: DialTarget, ports: HedgePorts<Link>, handler: ClientLinkHandler) {
    this.#ports = ports;
    this.#handler = handler;
    this.first = this.#dial(server, handler);
  }

  write(bytes: Uint8Array): void {
    if (this.#winner !== undefined) return void this.#winner.write(bytes);
    this.#written.push(bytes);
    for (const [link, { isOpen }] of this.#links) if (isOpen) link.write(bytes);
  }

  close(): void {
    this.#keepOnly(undefined);
  }

  #keepOnly(kept: Link | undefined): void {
    this.#cancel?.();
    for (const link of this.#links.keys()) if (link !== kept && this.#links.delete(link)) link.close();
  }

  /**
   * Opens one more connection, and schedules the next.
   * @param inherited the handler whose optional callbacks, such as `resolved`, this connection calls. Only the first
   * connection has one
   */
  #dial(server: DialTarget, inherited?: ClientLinkHandler): Link {
    const state = { key: targetKeyOf(server), isOpen: false };
    const link: Link = this.#ports.dial(server, {
      ...inherited,
      opened: () => {
        state.isOpen = true;
        for (const bytes of this.#written) link.write(bytes);
        if (this.#hasOpened) return;
        this.#hasOpened = true;
        this.#handler.opened();
      },
      received: (bytes) => {
        if (this.#winner === undefined) {
          // A ConnectResponse begins with a small length, so its first byte is 0. Any other reply comes from a service
          // that is not ZooKeeper, and must not win against a server that is only slow.
          if (bytes[0] !== 0 && this.#links.size > 1) {
            link.close();
            return this.#replace(link, server);
          }
          this.#keepOnly((this.#winner = link));
          if (link !== this.first) this.#ports.replaced(server, link);
        }
        this.#handler.received(bytes);
      },
      closed: (failure) => {
        if (link === (this.#winner ?? this.first)) this.#failure = failure;
        if (this.#links.size > 1) return this.#replace(link, server);
        this.#cancel?.();
        this.#handler.closed(this.#failure ?? failure);
      },
    });
    this.#links.set(link, state);
    this.#dialled.push(state.key);
    if (this.#links.size < LINKS_MAX) this.#hedgeIn(DELAYS_MS[this.#dialled.length - 1] ?? RETRY_MS, server);
    return link;
  }

  /**
   * Forgets a connection that has failed, and schedules another. Waiting for the remaining connections is not enough,
   * because they may lead to dead machines, whereas the server that has rejected this one may soon serve.
   */
  #replace(link: Link, server: DialTarget): void {
    this.#links.delete(link);
    this.#hedgeIn(this.#dialled.length < LINKS_MAX ? 0 : RETRY_MS, server);
  }

  /**
   * Dials again after the delay. It chooses the address without a connection that was dialled least recently. If every
   * address has one, it dials `last` again, because a load balancer there may choose another server.
   */
  #hedgeIn(delayMs: number, last: DialTarget): void {
    this.#cancel?.();
    this.#cancel = this.#ports.timer.after(delayMs, () => {
      const pending = [...this.#links.values()].map(({ key }) => key);
      const turnOf = (server: DialTarget): number => this.#dialled.lastIndexOf(targetKeyOf(server));
      const unused = this.#ports.servers().filter((server) => !pending.includes(targetKeyOf(server)));
      this.#dial(unused.sort((one, other) => turnOf(one) - turnOf(other))[0] ?? last);
    });
  }
}
