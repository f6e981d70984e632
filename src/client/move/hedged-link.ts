import type { Timer } from "../../base/ports.ts";
import type { ClientLink, ClientLinkHandler } from "../client-ports.ts";
import type { LinkFailure } from "../machine/ready.ts";
import type { DialTarget } from "../machine/server-list.ts";
import { targetKeyOf } from "./server-rotation.ts";

/** The time without a reply before the second connection, and from then until the third. */
const DELAYS_MS = [2_000, 500];

export interface HedgePorts<Link> {
  readonly timer: Timer;
  dial(server: DialTarget, handler: ClientLinkHandler): Link;
  servers(): readonly DialTarget[];
  /** A later connection has replied first. */
  replaced(server: DialTarget, link: Link): void;
}

/**
 * Requests a new session from further servers while the first has not replied, and continues with the one that replies
 * first. No deadline could distinguish a dead machine from a slow disk. The surplus sessions expire unused.
 */
export class HedgedLink<Link extends ClientLink> implements ClientLink {
  readonly first: Link;
  readonly #ports: HedgePorts<Link>;
  readonly #handler: ClientLinkHandler;
  readonly #links = new Map<Link, { isOpen: boolean }>();
  readonly #dialled: string[] = [];
  readonly #written: Uint8Array[] = [];
  #winner: Link | undefined;
  #hasOpened = false;
  #failure: LinkFailure | undefined;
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

  #dial(server: DialTarget, inherited?: ClientLinkHandler): Link {
    const state = { isOpen: false };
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
          this.#keepOnly((this.#winner = link));
          if (link !== this.first) this.#ports.replaced(server, link);
        }
        this.#handler.received(bytes);
      },
      closed: (failure) => {
        if (link === (this.#winner ?? this.first)) this.#failure = failure;
        this.#cancel?.();
        if (this.#links.size === 1) return this.#handler.closed(this.#failure ?? failure);
        this.#links.delete(link);
        if (this.#dialled.length <= DELAYS_MS.length) this.#dialAfter(server);
      },
    });
    this.#links.set(link, state);
    const delayMs = DELAYS_MS[this.#dialled.push(targetKeyOf(server)) - 1];
    if (delayMs !== undefined) this.#cancel = this.#ports.timer.after(delayMs, () => this.#dialAfter(server));
    return link;
  }

  /** If no other address is left, the last one may be a load balancer's. */
  #dialAfter(last: DialTarget): void {
    this.#dial(this.#ports.servers().find((each) => !this.#dialled.includes(targetKeyOf(each))) ?? last);
  }
}
