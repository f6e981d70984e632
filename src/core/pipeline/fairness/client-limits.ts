import { identityNameOf } from "../../auth/auth-scheme.ts";
import { isInPrefix, parseIpAddress, parseIpPrefix } from "../../auth/ip-address.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import { isInSubtree } from "../../tree/subtree-counter.ts";
import type { WatchManager } from "../../watch/watch-manager.ts";
import type { ServerStats } from "../accounting/server-stats.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Turn } from "../turn.ts";
import { Allowance } from "./allowance.ts";
import type { LimitedResource, LimitRule } from "./limit-rules.ts";
import { partsOfRequest, type RequestPart } from "./request-paths.ts";

/** How often the leftovers of closed connections are removed. */
const SWEEP_MS = 1000;

/** What a request takes from one allowance. */
interface Charge {
  readonly allowance: Allowance;
  readonly requests: number;
  readonly watches: number;
  readonly ephemerals: number;
}

/** The limit that keeps a request from being admitted. */
export interface Shortage {
  readonly rule: LimitRule;
  readonly resource: LimitedResource;
}

/** The dependencies of {@link ClientLimits}. */
export interface ClientLimitsDeps {
  readonly tree: DataTree;
  readonly watches: WatchManager;
  readonly connections: ReadonlyMap<number, Connection>;
  readonly stats: ServerStats;
  readonly turn: Turn;
}

/** Keeps the accounts of `clientLimits`. The stage `Limit` makes requests wait for them. */
export class ClientLimits {
  readonly #deps: ClientLimitsDeps;
  #rules: readonly LimitRule[] = [];
  #subtrees: Allowance[] = [];
  /** Those of identities and addresses, by the rule's index and the name. */
  readonly #allowances = new Map<string, Allowance>();
  readonly #members = new Map<Connection, { readonly ids: Connection["ids"]; readonly of: Allowance[] }>();
  /** The claims of waiting requests, so that a large multi is decoded only once. */
  #waiting = new WeakMap<Request, readonly Charge[]>();
  readonly #admitted = new Map<Request, readonly Charge[]>();
  #sweepAtMs = 0;

  constructor(deps: ClientLimitsDeps) {
    this.#deps = deps;
  }

  /** Whether there are any rules. It also picks up rules that the host has changed, so call it before the others. */
  isActive(): boolean {
    const { limitRules } = this.#deps.stats;
    if (limitRules !== this.#rules) this.#adopt(limitRules);
    return limitRules.length > 0;
  }

  #adopt(rules: readonly LimitRule[]): void {
    const { connections, tree, turn, watches } = this.#deps;
    this.#rules = rules;
    const ofSubtrees = rules.filter(({ scope }) => scope === "subtree");
    this.#subtrees = ofSubtrees.map((rule) => new Allowance(rule, turn.elapsedMs));
    for (const counter of [tree.ephemeralsBySubtree, watches.bySubtree])
      counter.keepOnly(ofSubtrees.map(({ name }) => name));
    this.#allowances.clear();
    this.#members.clear();
    this.#admitted.clear();
    this.#waiting = new WeakMap();
    if (rules.length === 0) return;
    for (const connection of connections.values()) if (connection.phase === "open") this.join(connection);
  }

  /** Makes the connection's watches and ephemerals count. Returns the allowances of its address and identities. */
  join(connection: Connection): readonly Allowance[] {
    const member = this.#members.get(connection);
    if (member?.ids === connection.ids) return member.of;
    if (member === undefined) this.#sweep();
    const of = this.#rules.flatMap((rule, at) =>
      namesUnder(rule, connection).map((name) => this.#allowance(rule, `${at} ${name}`)),
    );
    for (const allowance of of) {
      allowance.connections.add(connection);
      if (connection.session !== null) allowance.sessions.add(connection.session);
    }
    this.#members.set(connection, { ids: connection.ids, of });
    return of;
  }

  #allowance(rule: LimitRule, key: string): Allowance {
    const allowance = this.#allowances.get(key) ?? new Allowance(rule, this.#deps.turn.elapsedMs);
    this.#allowances.set(key, allowance);
    return allowance;
  }

  /**
   * Takes what a kept request needs and returns undefined, or takes nothing and returns the limit that it exceeds.
   * @param ignoresRates admits it on credit if only a rate is exhausted
   */
  admit(request: Request, connection: Connection, ignoresRates: boolean): Shortage | undefined {
    this.#sweep();
    const nowMs = this.#deps.turn.elapsedMs;
    const charges = this.#waiting.get(request) ?? this.#chargesOf(request, connection);
    for (const charge of charges) {
      const rate = ignoresRates ? undefined : charge.allowance.exhaustedRate(connection, nowMs);
      const resource = rate ?? this.#exhaustedCount(charge);
      if (resource === undefined) continue;
      this.#waiting.set(request, charges);
      return { rule: charge.allowance.rule, resource };
    }
    for (const { allowance, requests, watches, ephemerals } of charges) {
      allowance.spend(connection, requests, request.frame.length, nowMs);
      allowance.reserved.watches += watches;
      allowance.reserved.ephemerals += ephemerals;
    }
    if (charges.length > 0) this.#admitted.set(request, charges);
    return undefined;
  }

  /** Charges the reply. The request's watches and ephemerals now exist, or never will. */
  answered(request: Request, replyBytes: number): void {
    const charges = this.#admitted.size === 0 ? undefined : this.#admitted.get(request);
    if (charges === undefined) return;
    this.#admitted.delete(request);
    for (const { allowance, watches, ephemerals } of charges) {
      allowance.spend(request.connection!, 0, replyBytes, this.#deps.turn.elapsedMs);
      allowance.reserved.watches -= watches;
      allowance.reserved.ephemerals -= ephemerals;
    }
  }

  #chargesOf(request: Request, connection: Connection): Charge[] {
    const own = this.join(connection);
    if (own.length + this.#subtrees.length === 0) return [];
    const parts = partsOfRequest(request);
    const charges = own.map((allowance) => this.#charge(allowance, parts, connection));
    for (const allowance of this.#subtrees) {
      const inside = parts.filter(({ path }) => path !== undefined && isInSubtree(path, allowance.rule.name));
      if (inside.length > 0) charges.push(this.#charge(allowance, inside, connection));
    }
    return charges;
  }

  #charge(allowance: Allowance, parts: readonly RequestPart[], { id }: Connection): Charge {
    const charge = { allowance, requests: parts.length, watches: 0, ephemerals: 0 };
    for (const { path = "", adds } of parts) {
      if (adds === "ephemerals") charge.ephemerals++;
      else if (adds === "watches" && !this.#deps.watches.isWatching(id, path)) charge.watches++;
    }
    return charge;
  }

  #exhaustedCount(charge: Charge): LimitedResource | undefined {
    if (!this.#hasRoom(charge, "watches")) return "watches";
    return this.#hasRoom(charge, "ephemerals") ? undefined : "ephemerals";
  }

  #hasRoom(charge: Charge, resource: "watches" | "ephemerals"): boolean {
    const { allowance } = charge;
    const max = allowance.rule.max[resource];
    if (charge[resource] === 0 || max === Number.POSITIVE_INFINITY) return true;
    const used = resource === "watches" ? this.#watchesOf(allowance) : this.#ephemeralsOf(allowance);
    return used + allowance.reserved[resource] + charge[resource] <= max;
  }

  #watchesOf({ rule, connections }: Allowance): number {
    const { watches } = this.#deps;
    let count = rule.scope === "subtree" ? watches.bySubtree.count(rule.name) : 0;
    for (const { id } of connections) count += watches.pathCountOf(id);
    return count;
  }

  #ephemeralsOf({ rule, sessions }: Allowance): number {
    const { tree } = this.#deps;
    let count = rule.scope === "subtree" ? tree.ephemeralsBySubtree.count(rule.name) : 0;
    for (const { id } of sessions) count += tree.ephemeralCountOf(id);
    return count;
  }

  #sweep(): void {
    const { tree, turn } = this.#deps;
    if (turn.elapsedMs < this.#sweepAtMs) return;
    this.#sweepAtMs = turn.elapsedMs + SWEEP_MS;
    for (const request of this.#admitted.keys())
      if (request.connection?.phase === "closed") this.answered(request, 0);
    for (const [connection, { of }] of this.#members) {
      if (connection.phase !== "closed") continue;
      this.#members.delete(connection);
      for (const { connections } of of) connections.delete(connection);
    }
    for (const [key, allowance] of this.#allowances) {
      // A session without a connection counts for as long as it has ephemerals, so a crash loop cannot pile them up.
      for (const session of allowance.sessions)
        if (session.connection === 0 && tree.ephemeralCountOf(session.id) === 0)
          allowance.sessions.delete(session);
      allowance.refill(turn.elapsedMs);
      if (allowance.isUnused) this.#allowances.delete(key);
    }
  }
}

/**
 * The names under which a rule counts a connection. That of an identity includes the hash of a digest password, because
 * anybody may authenticate with another's user name and a wrong password, and must not use up that user's allowance.
 */
function namesUnder({ scope, name }: LimitRule, { ids, peerAddress }: Connection): string[] {
  if (scope === "subtree") return [];
  if (scope === "identity") {
    const matching = ids.filter((id) =>
      name === "*" ? identityNameOf(id) !== undefined : identityNameOf(id) === name,
    );
    return matching.map(({ scheme, id }) => `${scheme}:${id}`);
  }
  if (name === "*") return [peerAddress];
  const address = parseIpAddress(peerAddress);
  return address !== undefined && isInPrefix(address, parseIpPrefix(name)!) ? [name] : [];
}
