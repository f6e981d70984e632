import type { LinkId } from "../../../src/core/zab/peer-io.ts";
import type { PeerWorld } from "./peer-node.ts";

interface LinkEnd {
  readonly sid: number;
  readonly id: LinkId;
}

export interface PeerLink {
  readonly ends: readonly [LinkEnd, LinkEnd];
  isOpen: boolean;
}

/** The learner links between our servers, and the faults that a test injects into them. */
export class PeerLinks {
  readonly #world: PeerWorld;
  readonly #links: PeerLink[] = [];
  readonly #cuts = new Set<string>();
  readonly #blocked = new Set<string>();
  readonly #muted = new Set<number>();
  /** The directions in which packets are held until {@link release}. */
  readonly #held = new Map<string, (() => void)[]>();

  constructor(world: PeerWorld) {
    this.#world = world;
  }

  open(...ends: PeerLink["ends"]): void {
    this.#links.push({ ends, isOpen: true });
  }

  get all(): readonly PeerLink[] {
    return this.#links.filter(({ isOpen }) => isOpen);
  }

  /** In a random order, the link silently carries nothing. */
  stall(link: PeerLink): void {
    for (const { sid } of link.ends) this.#world.schedule.stalled.add(queueOf(link, sid));
  }

  /** The open link that the server knows by this number. */
  find(sid: number, id: LinkId): PeerLink | undefined {
    return this.#links.find(
      ({ ends, isOpen }) => isOpen && ends.some((end) => end.sid === sid && end.id === id),
    );
  }

  /** Notifies both ends, except the one that closed it. */
  break(link: PeerLink, reason: string, by?: number): void {
    if (!link.isOpen) return;
    link.isOpen = false;
    for (const { sid, id } of link.ends) {
      if (sid !== by && !this.isMuted(sid))
        this.#world.inputLater(this.#world.nodes.get(sid)!, { kind: "linkDown", link: id, reason });
    }
  }

  /** The server's links break. */
  breakAll(...sids: readonly number[]): void {
    for (const link of this.#links)
      if (link.ends.some(({ sid }) => sids.includes(sid))) this.break(link, "reset");
  }

  breakBetween(a: number, b: number): void {
    for (const link of this.#links) {
      const sids = link.ends.map((end) => end.sid);
      if (sids.includes(a) && sids.includes(b)) this.break(link, "cut");
    }
  }

  cut(a: number, b: number): void {
    this.#cuts.add(`${a}-${b}`).add(`${b}-${a}`);
    this.breakBetween(a, b);
  }

  isCut(from: number, to: number): boolean {
    return this.#cuts.has(`${from}-${to}`);
  }

  mute(sid: number): void {
    this.#muted.add(sid);
  }

  isMuted(...sids: readonly number[]): boolean {
    return sids.some((sid) => this.#muted.has(sid));
  }

  /** Heals all cuts, and breaks the links of muted servers. */
  heal(): void {
    this.#cuts.clear();
    const muted = [...this.#muted];
    this.#muted.clear();
    this.breakAll(...muted);
  }

  hold(from: number, to: number): void {
    this.#held.set(`${from}-${to}`, []);
  }

  /** Like {@link hold}, and notifications are dropped. */
  block(from: number, to: number): void {
    this.hold(from, to);
    this.#blocked.add(`${from}-${to}`);
  }

  isBlocked(from: number, to: number): boolean {
    return this.#blocked.has(`${from}-${to}`);
  }

  release(): void {
    this.#blocked.clear();
    const held = [...this.#held.values()].flat();
    this.#held.clear();
    for (const arrives of held) this.#world.schedule.add(arrives);
  }

  /** Delivers one end's action to the other, now or when that direction is released. */
  underWay(from: number, link: PeerLink, arrives: () => void): void {
    const held = this.#held.get(`${from}-${otherEnd(link, from)?.sid}`);
    if (held === undefined) this.#world.schedule.add(arrives, queueOf(link, from));
    else held.push(arrives);
  }
}

/** Each direction of a link keeps its order. The accepting end's id is unique in the cluster. */
export function queueOf({ ends: [, accepted] }: PeerLink, from: number): string {
  return `link ${accepted.id} from ${from}`;
}

export function otherEnd(link: PeerLink | undefined, sid: number): LinkEnd | undefined {
  return link?.ends.find((end) => end.sid !== sid);
}
