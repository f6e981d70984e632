import { ErrorCode } from "../../../protocol/error-code.ts";
import { OpCode, opName } from "../../../protocol/opcode.ts";
import type { ClientAccess } from "../../access/rules/client-access.ts";
import type { LimitedResource } from "../../access/rules/rule.ts";
import type { RulePolicy } from "../../access/rules/rule-policy.ts";
import type { ActiveRule, RuleSet } from "../../access/rules/rule-set.ts";
import { SubtreeIndex } from "../../access/rules/subtree-index.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import type { WatchManager } from "../../watch/watch-manager.ts";
import type { ServerStats } from "../accounting/server-stats.ts";
import { type Connection, REQUEST_HEADER_BYTES, type Request } from "../connections/connection.ts";
import type { Turn } from "../turn.ts";
import { Allowance } from "./allowance.ts";
import { firstPathOf, partsOfRequest, type RequestPart } from "./request-paths.ts";

const NONE = Number.POSITIVE_INFINITY;
const PATH_AT = REQUEST_HEADER_BYTES + 4;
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
  readonly rule: ActiveRule;
  readonly resource: LimitedResource;
}

/** The allowances of a connection's address, identities and session. */
export interface Membership {
  readonly access: ClientAccess;
  readonly allowances: readonly Allowance[];
  /** Whether no limit can apply to it, whatever its paths. */
  readonly isUnlimited: boolean;
  /** The rule that has last kept one of its requests waiting. */
  limitedBy: ActiveRule | undefined;
}

/** The dependencies of {@link ClientLimits}. */
export interface ClientLimitsDeps {
  readonly tree: DataTree;
  readonly watches: WatchManager;
  readonly connections: ReadonlyMap<number, Connection>;
  readonly rules: RulePolicy;
  readonly stats: ServerStats;
  readonly turn: Turn;
}

/** Keeps the accounts of the rules that limit. The stage `Limit` makes requests wait for them. */
export class ClientLimits {
  readonly #deps: ClientLimitsDeps;
  #set: RuleSet | undefined;
  #ofClients: readonly ActiveRule[] = [];
  #subtrees = new SubtreeIndex<Allowance>([]);
  #limitsBytes = false;
  /** Those of clients, by the rule's index and the name. */
  readonly #allowances = new Map<string, Allowance>();
  readonly #members = new Map<Connection, Membership>();
  /** The claims of waiting requests, so that a large multi is decoded only once. */
  #waiting = new WeakMap<Request, readonly Charge[]>();
  readonly #admitted = new Map<Request, readonly Charge[]>();
  #sweepAtMs = 0;

  constructor(deps: ClientLimitsDeps) {
    this.#deps = deps;
  }

  /** Starts new accounts for these rules. Call it whenever they have changed, before the other methods. */
  adopt(set: RuleSet): void {
    const { connections, tree, turn, watches } = this.#deps;
    this.#set = set;
    const rules = set.rules.filter(({ effect, isReportOnly }) =>
      effect === "block" ? !isReportOnly : effect === "limit",
    );
    const ofSubtrees = rules.filter(({ scope }) => scope === "subtree");
    this.#ofClients = rules.filter(({ scope }) => scope !== "subtree");
    this.#subtrees = new SubtreeIndex(
      ofSubtrees.map((rule) => [rule.name, new Allowance(rule, turn.elapsedMs)]),
    );
    this.#limitsBytes = rules.some(({ max }) => max.bytes !== NONE);
    for (const counter of [tree.ephemeralsBySubtree, watches.bySubtree])
      counter.keepOnly(ofSubtrees.map(({ name }) => name));
    this.#allowances.clear();
    this.#members.clear();
    this.#admitted.clear();
    this.#waiting = new WeakMap();
    if (this.#ofClients.length === 0) return;
    for (const connection of connections.values()) if (connection.phase === "open") this.join(connection);
  }

  /** Makes the connection's watches and ephemerals count. */
  join(connection: Connection): Membership {
    const membership = membershipOf(connection);
    const { ids } = connection;
    if (membership !== undefined && membership.access.set === this.#set && membership.access.ids === ids)
      return membership;
    return this.#admitMember(connection);
  }

  #admitMember(connection: Connection): Membership {
    this.#sweep();
    for (const { connections } of this.#members.get(connection)?.allowances ?? [])
      connections.delete(connection);
    const access = this.#deps.rules.accessOf(connection, connection.ids, connection.sessionId);
    const allowances = this.#ofClients
      .filter((rule) => appliesTo(rule, access))
      .flatMap((rule) =>
        access.namesUnder(rule).map((name) => this.#allowance(rule, `${rule.index} ${name}`)),
      );
    for (const allowance of allowances) {
      allowance.connections.add(connection);
      if (connection.session !== null) allowance.sessions.add(connection.session);
    }
    const isUnlimited = allowances.length === 0 && this.#subtrees.isEmpty;
    const joined: Membership = { access, allowances, isUnlimited, limitedBy: undefined };
    connection.membership = joined;
    if (allowances.length > 0) this.#members.set(connection, joined);
    return joined;
  }

  /**
   * Admits one of the most common requests if it needs only rates and they have room, without decoding or keeping it.
   * Returns false, and takes nothing, if {@link admit} has to decide.
   */
  admitsAtOnce(request: Request, { access, allowances, isUnlimited }: Membership): boolean {
    if (isUnlimited) return true;
    const inside = this.#subtreesOf(request);
    if (inside === undefined || access.isAdministrator) return false;
    const bytes = request.frame.length;
    const nowMs = this.#deps.turn.elapsedMs;
    // Most requests are under one limit or none.
    if (allowances.length + inside.length <= 1) {
      const allowance = allowances.length === 1 ? allowances[0] : inside.length === 1 ? inside[0] : undefined;
      if (allowance === undefined) return true;
      if (!hasRoom(allowance, request, bytes, nowMs)) return false;
      allowance.take(bytes);
      return true;
    }
    for (const allowance of allowances) if (!hasRoom(allowance, request, bytes, nowMs)) return false;
    for (const allowance of inside) if (!hasRoom(allowance, request, bytes, nowMs)) return false;
    for (const allowance of allowances) allowance.take(bytes);
    for (const allowance of inside) allowance.take(bytes);
    return true;
  }

  /** The allowances of the subtrees that contain the path of a common request. Undefined for any other request. */
  #subtreesOf({ operation, frame }: Request): readonly Allowance[] | undefined {
    const subtrees = this.#subtrees;
    if (!isCommon(operation.type) || !subtrees.isAscii) return undefined;
    const length = subtrees.isEmpty ? 0 : pathBytesOf(frame);
    return length < 0 || PATH_AT + length > frame.length
      ? undefined
      : subtrees.findEncoded(frame, PATH_AT, length);
  }

  #spend(
    allowances: readonly Allowance[],
    connection: Connection,
    access: ClientAccess,
    requests: number,
    bytes: number,
  ): void {
    for (let at = 0; at < allowances.length; at++) {
      const allowance = allowances[at]!;
      if (appliesTo(allowance.rule, access))
        allowance.spend(connection, requests, bytes, this.#deps.turn.elapsedMs);
    }
  }

  /** Counts a request that has to wait, against the rule that holds its connection up. */
  delayed(request: Request, connection: Connection): void {
    const { rules, stats, turn } = this.#deps;
    const { access, limitedBy } = this.join(connection);
    stats.counters.client_limit_delays++;
    if (limitedBy !== undefined) stats.usage?.limited(connection, publicLabelOf(limitedBy), turn.elapsedMs);
    if (limitedBy?.effect === "limit")
      rules.count(limitedBy, access, opName(request.operation.type) ?? "", firstPathOf(request) ?? "");
  }

  #allowance(rule: ActiveRule, key: string): Allowance {
    return this.#allowances.getOrInsertComputed(key, () => new Allowance(rule, this.#deps.turn.elapsedMs));
  }

  /**
   * Takes what a kept request needs and returns undefined, or takes nothing and returns the limit that it exceeds.
   * @param ignoresRates admits it on credit if only a rate is exhausted
   */
  admit(request: Request, connection: Connection, ignoresRates: boolean): Shortage | undefined {
    this.#sweep();
    const nowMs = this.#deps.turn.elapsedMs;
    const membership = this.join(connection);
    const charges = this.#waiting.get(request) ?? this.#chargesOf(request, connection, membership);
    const exceeded: Charge[] = [];
    for (const charge of charges) {
      const { rule } = charge.allowance;
      const rate = ignoresRates ? undefined : charge.allowance.exhaustedRate(connection, nowMs);
      const resource = rate ?? this.#exhaustedCount(charge);
      if (resource === undefined) continue;
      if (rule.isReportOnly) {
        exceeded.push(charge);
        continue;
      }
      this.#waiting.set(request, charges);
      membership.limitedBy = rule;
      return { rule, resource };
    }
    for (const { allowance } of exceeded) {
      const kind = opName(request.operation.type) ?? "";
      const path = firstPathOf(request) ?? "";
      this.#deps.rules.count(allowance.rule, membership.access, kind, path);
    }
    // A report-only rule is not charged for what it would have held back.
    const taken = exceeded.length === 0 ? charges : charges.filter((charge) => !exceeded.includes(charge));
    for (const { allowance, requests, watches, ephemerals } of taken) {
      allowance.spend(connection, requests, request.frame.length, nowMs);
      allowance.reserved.watches += watches;
      allowance.reserved.ephemerals += ephemerals;
    }
    if (charges.length > 0) this.#admitted.set(request, taken);
    return undefined;
  }

  /** Charges the reply. The request's watches and ephemerals now exist, or never will. */
  completed(request: Request, replyBytes: number): void {
    const charges = this.#admitted.size === 0 ? undefined : this.#admitted.get(request);
    if (charges !== undefined) this.#settle(request, charges, replyBytes);
    else if (this.#limitsBytes && request.rejection === ErrorCode.OK)
      this.#chargeCommonReply(request, replyBytes);
  }

  #settle(request: Request, charges: readonly Charge[], replyBytes: number): void {
    this.#admitted.delete(request);
    for (const { allowance, watches, ephemerals } of charges) {
      allowance.spend(request.connection!, 0, replyBytes, this.#deps.turn.elapsedMs);
      allowance.reserved.watches -= watches;
      allowance.reserved.ephemerals -= ephemerals;
    }
  }

  #chargeCommonReply(request: Request, replyBytes: number): void {
    const connection = request.connection!;
    const membership = membershipOf(connection);
    const inside = membership?.access.set === this.#set ? this.#subtreesOf(request) : undefined;
    if (membership === undefined || inside === undefined) return;
    this.#spend(membership.allowances, connection, membership.access, 0, replyBytes);
    this.#spend(inside, connection, membership.access, 0, replyBytes);
  }

  #chargesOf(
    request: Request,
    connection: Connection,
    { access, allowances, isUnlimited }: Membership,
  ): Charge[] {
    if (isUnlimited) return [];
    const parts = partsOfRequest(request);
    const bySubtree = new Map<Allowance, RequestPart[]>();
    for (const part of parts) {
      for (const allowance of part.path === undefined ? [] : this.#subtrees.find(part.path)) {
        if (!appliesTo(allowance.rule, access)) continue;
        bySubtree.getOrInsert(allowance, []).push(part);
      }
    }
    return [
      ...allowances.map((allowance) => this.#charge(allowance, parts, connection)),
      ...[...bySubtree].map(([allowance, inside]) => this.#charge(allowance, inside, connection)),
    ];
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
    for (const [request, charges] of this.#admitted)
      if (request.connection?.phase === "closed") this.#settle(request, charges, 0);
    for (const [connection, { allowances }] of this.#members) {
      if (connection.phase !== "closed") continue;
      this.#members.delete(connection);
      for (const { connections } of allowances) connections.delete(connection);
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

/** The field is cheaper than a map. Only this module sets it, and its type would make the imports cyclic. */
export function membershipOf(connection: Connection): Membership | undefined {
  return connection.membership as Membership | undefined;
}

/** Anybody may read the top lists and `clientLimits`, but only an administrator the names in a stored rule. */
function publicLabelOf({ id, text, znode }: ActiveRule): string {
  return znode === undefined ? text : `${text.split(" ").slice(2).join(" ")} (rule ${id})`;
}

/** No stored rule may hold an administrator up. A server's own `clientLimits` apply to everybody. */
function appliesTo({ znode }: ActiveRule, { isAdministrator }: ClientAccess): boolean {
  return !isAdministrator || znode === undefined;
}

function hasRoom(allowance: Allowance, request: Request, bytes: number, nowMs: number): boolean {
  if (allowance.hasCounts && (setsWatch(request) || isCreate(request.operation.type))) return false;
  return allowance.hasRoomFor(bytes, nowMs);
}

/** Whether an operation begins with its only path. */
function isCommon(type: number): boolean {
  return isWatchableRead(type) || type === OpCode.setData || type === OpCode.delete || isCreate(type);
}

function isWatchableRead(type: number): boolean {
  return (
    type === OpCode.getData ||
    type === OpCode.exists ||
    type === OpCode.getChildren ||
    type === OpCode.getChildren2
  );
}

function isCreate(type: number): boolean {
  return type === OpCode.create || type === OpCode.create2;
}

function setsWatch({ operation, frame }: Request): boolean {
  return isWatchableRead(operation.type) && frame[PATH_AT + pathBytesOf(frame)] !== 0;
}

function pathBytesOf(frame: Uint8Array): number {
  if (frame.length < PATH_AT) return -1;
  return (frame[8]! << 24) | (frame[9]! << 16) | (frame[10]! << 8) | frame[11]!;
}
