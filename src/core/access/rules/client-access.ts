import { OFFER_PATH_PREFIX } from "../../../protocol/bulk-discovery.ts";
import { CONFIG_PATH } from "../../../protocol/path.ts";
import { isRulePath } from "../../../protocol/rules.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import { ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import { type AuthId, identityNameOf } from "../../auth/auth-scheme.ts";
import { isInPrefix, parseIpAddress } from "../../auth/ip-address.ts";
import { isInSubtree } from "../../tree/subtree-counter.ts";
import type { Rule } from "./rule.ts";
import { type ActiveRule, type RuleSet, topsOf } from "./rule-set.ts";
import type { SubtreeIndex } from "./subtree-index.ts";

export type AccessKind = "read" | "write";

/** Is told of each rule that rejects an access, or would in report-only mode. */
export type DenialObserver = (rule: ActiveRule, client: ClientAccess, kind: string, path: string) => void;

const NO_RULES: readonly ActiveRule[] = Object.freeze([]);

/** What one {@link RuleSet} means for one client. Blocks and restrictions are decided here and nowhere else. */
export class ClientAccess {
  readonly set: RuleSet;
  readonly ids: readonly AuthId[];
  readonly session: SessionId;
  readonly address: string;
  /** Whether it is a super user, or a login with all permissions on `/`. No stored rule applies to one. */
  readonly isAdministrator: boolean;
  readonly managesRules: boolean;
  /** The blocks that select this client. */
  readonly blocks: readonly ActiveRule[];
  /** Whether it may change the ACL of `/`, and so could make itself an administrator. */
  readonly #mayRedact: boolean;
  readonly #addressBytes: Uint8Array | undefined;
  /** The restrictions that deny this client each kind of access. They are found when they are first needed. */
  readonly #denials: { [Kind in AccessKind]?: readonly ActiveRule[] } = {};
  #privateSubtrees: readonly string[] | undefined = undefined;
  #historyGrants: readonly ActiveRule[] | undefined = undefined;
  #readRules: SubtreeIndex<ActiveRule> | undefined = undefined;
  #deniedReads: SubtreeIndex<ActiveRule> | undefined = undefined;
  #deniedWrites: SubtreeIndex<ActiveRule> | undefined = undefined;

  constructor(
    set: RuleSet,
    ids: readonly AuthId[],
    session: SessionId,
    isAdministrator: boolean,
    managesRules: boolean = isAdministrator,
    mayRedact: boolean = isAdministrator,
  ) {
    this.#mayRedact = mayRedact;
    this.set = set;
    this.ids = ids;
    this.session = session;
    this.address = ids.find(({ scheme }) => scheme === "ip")?.id ?? "";
    this.#addressBytes = set.isEmpty ? undefined : parseIpAddress(this.address);
    this.isAdministrator = isAdministrator;
    this.managesRules = managesRules;
    this.blocks = isAdministrator ? NO_RULES : set.blocks.filter((rule) => this.namesUnder(rule).length > 0);
  }

  /**
   * The names under which a rule selects this client. That of an identity includes the hash of a digest password,
   * because anybody may authenticate with another's user name, and must not use up that user's allowance.
   */
  namesUnder({ scope, name }: Rule): string[] {
    if (scope === "subtree") return [];
    if (scope === "session") return name === String(this.session) ? [name] : [];
    if (scope === "address") return name === "*" ? [this.address] : this.#isAt(name) ? [name] : [];
    return this.ids
      .filter((id) => (name === "*" ? identityNameOf(id) !== undefined : isNamed(identityNameOf(id), name)))
      .map(({ scheme, id }) => `${scheme}:${id}`);
  }

  /** Whether a block is enforced against this client. */
  isBlocked(kind = "", path = "", observe?: DenialObserver): boolean {
    let isBlocked = false;
    for (let at = 0; at < this.blocks.length; at++) {
      observe?.(this.blocks[at]!, this, kind, path);
      isBlocked ||= !this.blocks[at]!.isReportOnly;
    }
    return isBlocked;
  }

  /** Whether the rules leave the client this access to a path, which need not exist. */
  may(kind: AccessKind, path: string, observe?: DenialObserver): boolean {
    // Whoever may add a rule must be able to remove it.
    if (this.managesRules && isRulePath(path)) return true;
    // The requests of a blocked client have been counted on arrival.
    if (this.blocks.length > 0 && this.isBlocked()) return false;
    const index = (kind === "read" ? this.#deniedReads : this.#deniedWrites) ?? this.#buildIndex(kind);
    const denying = index.find(path);
    return denying.length === 0 || this.#passes(denying, kind, path, observe);
  }

  /** Whether no rule is known to concern a read of this path. If this is false, {@link may} decides. */
  readsFreely(path: string): boolean {
    const index = this.#deniedReads;
    return (
      index !== undefined && this.blocks.length === 0 && (index.isEmpty || index.find(path).length === 0)
    );
  }

  /** Whether the client may write everywhere in a subtree, whatever it contains. */
  mayWriteAll(top: string, observe?: DenialObserver): boolean {
    if (!this.may("write", top, observe)) return false;
    const below = this.#denying("write").filter((rule) => topsOf(rule).some((each) => isBelow(each, top)));
    return this.#passes(below, "write", top, observe);
  }

  /** The txn since which the rules have hidden a path from the client. Undefined if they do not hide it. */
  hiddenSince(path: string): Zxid | undefined {
    if (!this.set.deniesReads || this.may("read", path)) return undefined;
    const denying = [...this.blocks, ...(this.#deniedReads ?? this.#buildIndex("read")).find(path)];
    return Math.min(...denying.flatMap((rule) => (rule.isReportOnly ? [] : createdAt(rule)))) as Zxid;
  }

  /** The outermost subtrees below `top` that the client may not read. */
  hiddenBelow(top: string): string[] {
    if (!this.set.deniesReads) return [];
    const hiding = this.#denying("read").filter(({ isReportOnly }) => !isReportOnly);
    const tops = [...new Set(hiding.flatMap(topsOf))].filter((each) => isBelow(each, top));
    return tops.filter((each) => !tops.some((other) => isBelow(each, other)));
  }

  /** The subtrees that the rules let this client read, and hide from others. Those others do not see its sessions. */
  get privateSubtrees(): readonly string[] {
    this.#privateSubtrees ??= this.set.restrictions
      .filter(({ readers, isReportOnly }) => !isReportOnly && readers !== undefined && this.#isAmong(readers))
      .map(({ name }) => name);
    return this.#privateSubtrees;
  }

  /** The rules with `history=` that name this client. */
  get historyGrants(): readonly ActiveRule[] {
    this.#historyGrants ??= this.set.historyGrants.filter(({ historyReaders }) =>
      this.#isAmong(historyReaders),
    );
    return this.#historyGrants;
  }

  /** The txn at which the present rules let this client's history of a path begin. Undefined if they grant none. */
  historyStart(path: string): Zxid | undefined {
    const grants = this.historyGrants.filter(({ name }) => isInSubtree(path, name));
    if (grants.length === 0) return undefined;
    return Math.max(Math.min(...grants.map(createdAt)), this.#admittedSince(path)) as Zxid;
  }

  /**
   * The txn of the newest `read=` rule that covers a path, or zero. A path changes hands through such a rule, so its next
   * owner must get no value from before it.
   */
  #admittedSince(path: string): Zxid {
    if (!this.set.deniesReads) return ZXID_ZERO;
    this.#readRules ??= this.set.indexOf(
      this.set.restrictions.filter(({ readers, isReportOnly }) => readers !== undefined && !isReportOnly),
    );
    return Math.max(ZXID_ZERO, ...this.#readRules.find(path).map(createdAt)) as Zxid;
  }

  #buildIndex(kind: AccessKind): SubtreeIndex<ActiveRule> {
    const index = this.set.indexOf(this.#denying(kind));
    if (kind === "read") this.#deniedReads = index;
    else this.#deniedWrites = index;
    return index;
  }

  #denying(kind: AccessKind): readonly ActiveRule[] {
    if (this.isAdministrator) return NO_RULES;
    this.#denials[kind] ??= this.set.restrictions.filter(
      (rule) =>
        !this.#isAmong(kind === "read" ? rule.readers : rule.writers) &&
        !(this.#mayRedact && rule === this.set.ofRedactions),
    );
    return this.#denials[kind];
  }

  #passes(denying: readonly ActiveRule[], kind: AccessKind, path: string, observe?: DenialObserver): boolean {
    if (kind === "read" && isDiscovery(path)) return true;
    for (const rule of denying) observe?.(rule, this, kind, path);
    return denying.every(({ isReportOnly }) => isReportOnly);
  }

  #isAmong(clients: readonly string[] | undefined): boolean {
    if (clients === undefined) return true;
    return clients.some((client) =>
      client.startsWith("ip:")
        ? this.#isAt(client.slice(3))
        : this.ids.some(({ scheme, id }) => isNamed(`${scheme}:${id}`, client)),
    );
  }

  #isAt(range: string): boolean {
    return this.#addressBytes !== undefined && isInPrefix(this.#addressBytes, this.set.rangeOf(range));
  }
}

function createdAt({ znode }: ActiveRule): Zxid {
  return znode!.czxid;
}

function isBelow(path: string, top: string): boolean {
  return path !== top && isInSubtree(path, top);
}

/** `x509:kafka` is short for the subject `CN=kafka`. */
export function isNamed(identity: string | undefined, name: string): boolean {
  return identity === name || identity === fullName(name);
}

/** A client of a rule, without that abbreviation. */
export function fullName(name: string): string {
  return name.startsWith("x509:") && !name.includes("=") ? `x509:CN=${name.slice(5)}` : name;
}

/** Client libraries read these on their own, to learn the members and what they support. */
function isDiscovery(path: string): boolean {
  return path === CONFIG_PATH || path.startsWith(OFFER_PATH_PREFIX);
}
