import type { Rng } from "../../base/ports.ts";
import { formatAddress, matcherOf, type ServerAddress, withServers } from "../connect-string.ts";

/** One server. A name with several addresses stands for several. */
export interface DialTarget extends ServerAddress {
  /** Which of the name's addresses to use. It is absent for the first. */
  readonly addressIndex?: number;
}

export function targetKeyOf(server: DialTarget): string {
  return `${formatAddress(server)} ${server.addressIndex ?? 0}`;
}

/** Chooses the next server, round robin. The list is shuffled once to spread clients evenly (client-protocol 10.1). */
export class ServerList {
  readonly #rng: Rng;
  readonly #isShuffled: boolean;
  readonly #preferred: readonly ServerAddress[];
  readonly #isPreferred: ((server: ServerAddress) => boolean) | undefined;
  #servers: ServerAddress[];
  /** The number of addresses of each name that has been looked up. */
  readonly #addressCounts = new Map<string, number>();
  /** The server that was chosen last. */
  #last: DialTarget | undefined;
  #triesOfRound = 0;
  /** The keys of the servers that this round has tried, and of those that come last although they may be preferred. */
  readonly #tried = new Set<string>();
  #avoided: readonly string[] = [];
  /** The servers to try next, ahead of the round robin. */
  #queued: DialTarget[] = [];

  /**
   * @param preferred the servers with which each round begins. Those among `servers` stay in every later list, which may
   *   have other names for them. Any other could be of another ensemble, so it counts only while a list has it.
   */
  constructor(
    servers: readonly ServerAddress[],
    rng: Rng,
    isShuffled: boolean,
    preferred: readonly ServerAddress[] = [],
  ) {
    this.#preferred = preferred.filter((server) => matcherOf(servers)?.(server));
    this.#isPreferred = matcherOf(preferred);
    this.#rng = rng;
    this.#isShuffled = isShuffled;
    // With an SRV record, the list is empty until the first lookup.
    this.#servers = servers.length === 0 ? [] : this.#ordered(servers);
  }

  get size(): number {
    return this.#servers.reduce((sum, server) => sum + this.#addressCount(server), 0);
  }

  get servers(): readonly ServerAddress[] {
    return this.#servers;
  }

  /** Whether every server was tried since the last {@link succeeded}, or since the last time this was true. */
  get isRoundDone(): boolean {
    return this.#triesOfRound >= this.size;
  }

  next(): DialTarget {
    if (this.isRoundDone) this.#triesOfRound = 0;
    if (this.#triesOfRound++ === 0) this.#tried.clear();
    this.#last = this.#queued.shift() ?? this.#nextByPreference() ?? this.#successorOf(this.#last);
    this.#tried.add(targetKeyOf(this.#last));
    return this.#last;
  }

  #nextByPreference(): DialTarget | undefined {
    if (this.#isPreferred === undefined) return undefined;
    const untried = this.targets().filter((server) => !this.#tried.has(targetKeyOf(server)));
    return untried.find((server) => !this.#avoided.includes(targetKeyOf(server))) ?? untried[0];
  }

  /** Suspends the preference for these servers until the next connection. The round robin has just passed them. */
  avoid(...servers: DialTarget[]): void {
    this.#avoided = servers.map(targetKeyOf);
  }

  /** Returns one round of servers without advancing. */
  targets(): DialTarget[] {
    const targets: DialTarget[] = [];
    for (let left = this.size; left > 0; left--)
      targets.push(this.#successorOf(targets.at(-1) ?? this.#last));
    const isPreferred = this.#isPreferred;
    return isPreferred === undefined
      ? targets
      : [...targets.filter(isPreferred), ...targets.filter((each) => !isPreferred(each))];
  }

  /** Treats `server` as the one that was chosen last. */
  continueAfter(server: DialTarget): void {
    this.#last = server;
  }

  /** Records how many addresses a name has. */
  resolved(host: string, addresses: number): void {
    this.#addressCounts.set(host, addresses);
  }

  /** Records a successful connection, so that the next connection loss starts a new round. */
  succeeded(): void {
    this.#triesOfRound = 0;
    this.#queued = [];
    this.#avoided = [];
  }

  /** Makes `server` the next one. */
  prefer(server: DialTarget): void {
    this.#queued = [server];
  }

  /**
   * Returns the server after `server` without advancing, for probing while connected to `current`. Undefined if there
   * is no other.
   */
  after(server: DialTarget, current: DialTarget = server): DialTarget | undefined {
    if (this.size < 2) return undefined;
    const next = this.#successorOf(server);
    const isCurrent =
      this.#indexOf(next) === this.#indexOf(current) && next.addressIndex === current.addressIndex;
    return isCurrent ? this.#successorOf(next) : next;
  }

  /**
   * Replaces the list and returns whether the client should leave `current`. The choice is random, weighted so that
   * clients end up evenly distributed (ZOOKEEPER-1355). When the ensemble grows, only the new servers' share of the
   * clients moves. When it shrinks, servers that already have clients receive fewer of the displaced ones.
   */
  update(servers: readonly ServerAddress[], current: DialTarget | undefined): boolean {
    const old = new Set(this.#servers.map(formatAddress));
    const before = this.#servers.length;
    this.#servers = this.#ordered(servers);
    this.#last = undefined;
    for (const host of this.#addressCounts.keys())
      if (!this.#servers.some((server) => server.host === host)) this.#addressCounts.delete(host);
    this.#triesOfRound = 0;
    const kept = this.#servers.filter((server) => old.has(formatAddress(server)));
    const added = this.#servers.filter((server) => !old.has(formatAddress(server)));
    this.#queued = [];
    if (current === undefined) return false;
    const stays = this.#indexOf(current) >= 0;
    // Balancing by a reconnect could take the client away from its preferred servers.
    if (this.#isPreferred !== undefined) return !stays;
    const after = this.#servers.length;
    if (stays) {
      const isMoving = after > before && this.#chance(1 - before / after);
      if (isMoving) this.#queued = this.#shuffled(added);
      else this.#last = current;
      return isMoving;
    }
    const keptShare =
      after > before || before === kept.length
        ? 0
        : (kept.length * (before - after)) / (after * (before - kept.length));
    this.#queued = this.#shuffled(this.#chance(keptShare) ? kept : added);
    return true;
  }

  #successorOf(target: DialTarget | undefined): DialTarget {
    if (target === undefined) return this.#servers[0]!;
    const at = this.#indexOf(target);
    const addressIndex = (target.addressIndex ?? 0) + 1;
    if (at >= 0 && addressIndex < this.#addressCount(target)) return { ...target, addressIndex };
    return this.#servers[(at + 1) % this.#servers.length]!;
  }

  #addressCount({ host }: ServerAddress): number {
    return this.#addressCounts.get(host) ?? 1;
  }

  #chance(probability: number): boolean {
    return this.#rng.uint32() / 0x1_0000_0000 < probability;
  }

  #indexOf(server: ServerAddress): number {
    return this.#servers.findIndex(({ host, port }) => host === server.host && port === server.port);
  }

  #ordered(servers: readonly ServerAddress[]): ServerAddress[] {
    const all = withServers(servers, this.#preferred);
    // A server that is listed twice would be its own successor.
    const distinct = [...new Map(all.map((server) => [formatAddress(server), server])).values()];
    return this.#isShuffled ? this.#shuffled(distinct) : distinct;
  }

  #shuffled(servers: readonly ServerAddress[]): ServerAddress[] {
    const out = [...servers];
    for (let i = out.length - 1; i > 0; i--) {
      const j = this.#rng.below(i + 1);
      [out[i], out[j]] = [out[j]!, out[i]!];
    }
    return out;
  }
}
