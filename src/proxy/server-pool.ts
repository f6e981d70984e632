import type { Rng } from "../base/ports.ts";
import { formatAddress, type ServerAddress } from "../client/connect-string.ts";
import type { DialTarget } from "../client/machine/server-list.ts";

/** The interval between health checks of a server that is not serving, or is in doubt. */
const RECHECK_MS = 1_000;
/** The same for a serving server. It is long, because an ensemble may have thousands of proxies. */
const CHECK_MS = 30_000;
/** Sessions are rebalanced to a server only this long after it began to serve. Each failure since doubles the time. */
const SETTLE_MS = 1_000;
const SETTLE_MS_MAX = 30_000;
/** While the servers do not change, each may exceed its share by this part, so that short sessions cause no moves. */
const TOLERATED_EXCESS = 0.1;

/** The result of a health check. A `silent` server neither responds nor refuses, and a `proxy` is no server at all. */
export type ServerHealth = "serving" | "readOnly" | "unknown" | "down" | "silent" | "proxy";

/** A lower rank is tried first. */
const RANKS = { serving: 0, unknown: 2, readOnly: 3, down: 4, silent: 5, proxy: 6 } as const;
const SUSPECT_RANK = RANKS.readOnly + 0.5;

/** A server, with the sessions that use it or are connecting to it. */
export class PooledServer<Session = unknown> {
  readonly target: DialTarget;
  /** `host:port`, and for each further address of a name its number, as in `zk:2181#2`. */
  readonly name: string;
  /** Breaks ties. It is random, so that many proxies with one session each also spread evenly. */
  readonly order: number;
  readonly sessions = new Set<Session>();
  health: ServerHealth = "unknown";
  /** Why it is not serving. */
  problem = "";
  /** Whether a connection has failed since the last check. */
  isSuspect = false;
  /** False for a server that the ensemble's configuration does not list under this address. */
  isMember = true;
  /** How often it became suspect since it last accepted a session. */
  failures = 0;
  /** Whether a session has received anything from it since {@link ServerPool.checkQuiet}. */
  hasSent = false;
  checkedAtMs = Number.NEGATIVE_INFINITY;
  checkAtMs = 0;
  isBeingChecked = false;
  settledAtMs = 0;

  constructor(target: DialTarget, order: number) {
    this.target = target;
    this.name = nameOf(target);
    this.order = order;
  }

  get rank(): number {
    const rank = RANKS[this.health] + (this.health === "serving" && !this.isMember ? 1 : 0);
    return this.isSuspect ? Math.max(rank, SUSPECT_RANK) : rank;
  }
}

/** A number of sessions that should move. */
export interface Rebalancing<Session> {
  readonly from: PooledServer<Session>;
  readonly to: PooledServer<Session>;
  readonly count: number;
}

function nameOf({ host, port, addressIndex = 0 }: DialTarget): string {
  return formatAddress({ host, port }) + (addressIndex === 0 ? "" : `#${addressIndex + 1}`);
}

/** Decides which server each session uses. It performs no I/O, and all times are monotonic milliseconds. */
export class ServerPool<Session = unknown> {
  readonly #provided: readonly ServerAddress[];
  readonly #rng: Rng;
  readonly #changed: (server: PooledServer<Session>) => void;
  /** The number of addresses of each name that has been looked up. */
  readonly #addressCounts = new Map<string, number>();
  #members: readonly ServerAddress[] = [];
  #servers: PooledServer<Session>[] = [];
  /** Former members, which are kept until their last session has left. */
  #unlisted: PooledServer<Session>[] = [];
  /** The servers among which the sessions were last divided exactly. */
  #balancedOver = "";

  /** @param changed is called when the health of a server has changed */
  constructor(
    provided: readonly ServerAddress[],
    rng: Rng,
    changed: (server: PooledServer<Session>) => void,
  ) {
    this.#provided = provided;
    this.#rng = rng;
    this.#changed = changed;
    this.#rebuild();
  }

  get servers(): readonly PooledServer<Session>[] {
    return this.#servers;
  }

  has(health: ServerHealth): boolean {
    return this.#servers.some((server) => server.health === health);
  }

  /** Prefers these servers from now on. The given ones remain a fallback, for members that cannot be reached. */
  setMembers(members: readonly ServerAddress[]): void {
    this.#members = members;
    this.#rebuild();
  }

  /** Records that a name stands for this many servers. */
  resolved(host: string, addresses: number): void {
    if ((this.#addressCounts.get(host) ?? 1) === addresses) return;
    this.#addressCounts.set(host, addresses);
    this.#rebuild();
  }

  #rebuild(): void {
    const before = new Map(this.#servers.map((server) => [server.name, server]));
    const members = new Set(
      this.#targetsOf(this.#members.length > 0 ? this.#members : this.#provided).keys(),
    );
    const listed = this.#targetsOf([...this.#members, ...this.#provided]);
    this.#unlisted = this.#servers.filter(({ name, sessions }) => !listed.has(name) && sessions.size > 0);
    this.#servers = [
      ...[...listed].map(
        ([name, target]) => before.get(name) ?? new PooledServer<Session>(target, this.#rng.uint32()),
      ),
      ...this.#unlisted,
    ].sort((one, other) => one.order - other.order);
    for (const server of this.#servers) server.isMember = members.has(server.name);
  }

  #targetsOf(addresses: readonly ServerAddress[]): Map<string, DialTarget> {
    const targets = addresses.flatMap(({ host, port }) =>
      Array.from({ length: this.#addressCounts.get(host) ?? 1 }, (_, addressIndex) => ({
        host,
        port,
        addressIndex,
      })),
    );
    return new Map(targets.map((target) => [nameOf(target), target]));
  }

  /**
   * Returns the servers in the order in which to try them: the healthiest first, and among those the least loaded. An
   * attempt on a silent server takes a whole timeout, so it is listed only if all are silent.
   */
  ranked(): PooledServer<Session>[] {
    const rankMax = this.#servers.some(({ rank }) => rank < RANKS.silent) ? RANKS.down : RANKS.silent;
    return this.#servers
      .filter(({ rank }) => rank <= rankMax)
      .sort((one, other) => one.rank - other.rank || one.sessions.size - other.sessions.size);
  }

  /** A server has replied to a handshake. */
  accepted(server: PooledServer<Session> | undefined): void {
    if (server === undefined) return;
    server.failures = 0;
    if (server.health !== "serving" && server.health !== "readOnly") server.checkAtMs = 0;
  }

  /** A connection has failed. That may be the fault of its client, so only a health check marks the server as down. */
  suspect(server: PooledServer<Session>): void {
    if (server.isSuspect) return;
    server.isSuspect = true;
    if (server.health === "serving") {
      server.failures++;
      server.checkAtMs = 0;
    }
    this.recheck();
  }

  /** Makes every result that is older than a second due for a new check. */
  recheck(): void {
    for (const server of this.#servers)
      server.checkAtMs = Math.min(server.checkAtMs, server.checkedAtMs + RECHECK_MS);
  }

  /** Makes a check due for each server that has sent nothing since the last call, although a session is waiting. */
  checkQuiet(isWaiting: (session: Session) => boolean): void {
    for (const server of this.#servers) {
      if (!server.hasSent && [...server.sessions].some(isWaiting)) server.checkAtMs = 0;
      server.hasSent = false;
    }
  }

  /** Returns the servers that need a health check now. Each must get its result through {@link checked}. */
  takeDueChecks(nowMs: number): PooledServer<Session>[] {
    if (this.#unlisted.some(({ sessions }) => sessions.size === 0)) this.#rebuild();
    const due = this.#servers.filter(
      ({ checkAtMs, isBeingChecked }) => checkAtMs <= nowMs && !isBeingChecked,
    );
    for (const server of due) server.isBeingChecked = true;
    return due;
  }

  checked(server: PooledServer<Session>, health: ServerHealth, problem: string, nowMs: number): void {
    const hasChanged = server.health !== health;
    if (health === "serving" && (hasChanged || server.isSuspect))
      server.settledAtMs = nowMs + Math.min(SETTLE_MS_MAX, SETTLE_MS * 2 ** Math.max(0, server.failures - 1));
    server.health = health;
    server.problem = problem;
    server.isSuspect = server.isBeingChecked = false;
    server.checkedAtMs = nowMs;
    server.checkAtMs = nowMs + (health === "serving" ? CHECK_MS : RECHECK_MS);
    if (!hasChanged) return;
    // The cause may be another server, such as a silent leader.
    if (health !== "serving") this.recheck();
    this.#changed(server);
  }

  /** Plans the moves that make the spread even, and that empty former members. */
  rebalancing(nowMs: number): Rebalancing<Session>[] {
    const serving = this.#servers.filter(({ health, isSuspect }) => health === "serving" && !isSuspect);
    const members = serving.filter(({ isMember }) => isMember);
    const targets = members.length > 0 ? members : serving;
    if (targets.some(({ settledAtMs }) => nowMs < settledAtMs)) return [];
    const total = serving.reduce((sum, { sessions }) => sum + sessions.size, 0);
    const surpluses = serving.map((server) => {
      const at = targets.indexOf(server);
      return server.sessions.size - (at < 0 ? 0 : Math.ceil((total - at) / targets.length));
    });
    const names = targets.map(({ name }) => name).join();
    const tolerated = names === this.#balancedOver ? 1 + (TOLERATED_EXCESS * total) / targets.length : 0;
    const isEven = serving.every(
      (server, at) => surpluses[at]! <= (targets.includes(server) ? tolerated : 0),
    );
    this.#balancedOver = isEven ? names : "";
    if (isEven) return [];
    const moves: Rebalancing<Session>[] = [];
    for (const [source, from] of serving.entries()) {
      for (const [sink, to] of serving.entries()) {
        const count = Math.min(surpluses[source]!, -surpluses[sink]!);
        if (count <= 0) continue;
        surpluses[source]! -= count;
        surpluses[sink]! += count;
        moves.push({ from, to, count });
      }
    }
    return moves;
  }
}
