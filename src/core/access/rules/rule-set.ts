import { QUOTA_PATH } from "../../../protocol/path.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import { namesLogin, type RuleAuthorities, ruleAuthoritiesOf } from "../../../protocol/rule-authorities.ts";
import { type IpPrefix, parseIpPrefix } from "../../auth/ip-address.ts";
import type { Rule } from "./rule.ts";
import type { RuleZnode } from "./stored-rules.ts";
import { SubtreeIndex } from "./subtree-index.ts";

const INDEXES_MAX = 1000;

/** A rule that is in effect. */
export interface ActiveRule extends Rule {
  readonly id: string;
  /** Identifies it in {@link RuleHits}. An id alone would not, because a restore can bring it back for another rule. */
  readonly key: string;
  /** Its position in {@link RuleSet.rules}. */
  readonly index: number;
  readonly isReportOnly: boolean;
  /** Undefined for a rule of this server's `clientLimits`, which applies to administrators too. */
  readonly znode: RuleZnode | undefined;
}

/** All rules at one point in time. It never changes, so whatever is derived from it can be cached with it. */
export class RuleSet {
  readonly rules: readonly ActiveRule[];
  readonly damaged: readonly RuleZnode[];
  readonly expired: readonly RuleZnode[];
  /** When the last of `expired` did so. It applies again if a clock that was ahead is set back before that time. */
  readonly validFromMs: number;
  /** When the next rule expires, on the wall clock. */
  readonly validUntilMs: number;
  /** The entries of the root's ACL that can make a client an administrator. */
  readonly administratorsAcl: readonly ACL[];
  /** Those that can let it change the rules. They include addresses only while there is no administrator. */
  readonly managersAcl: readonly ACL[];
  readonly authorities: RuleAuthorities;
  readonly blocks: readonly ActiveRule[];
  readonly restrictions: readonly ActiveRule[];
  /** The enforced rules with `history=`. */
  readonly historyGrants: readonly ActiveRule[];
  /** The restriction that hides the paths of the redactions, once there is one. It is not among {@link rules}. */
  readonly ofRedactions: ActiveRule | undefined;
  readonly isEmpty: boolean;
  /** Whether any rule takes the access to a znode away. */
  readonly deniesWrites: boolean;
  readonly deniesReads: boolean;
  readonly #indexes = new Map<string, SubtreeIndex<ActiveRule>>();
  readonly #ranges = new Map<string, IpPrefix>();

  /** @param redactions the parent of the redactions, if it exists */
  constructor(
    local: readonly Rule[],
    znodes: readonly RuleZnode[],
    rootAcl: readonly ACL[],
    wallMs: number,
    redactions?: RuleZnode,
  ) {
    const expiryOf = ({ stored }: RuleZnode): number => stored?.expires ?? Number.POSITIVE_INFINITY;
    const current = znodes.filter((znode) => znode.rule !== undefined && expiryOf(znode) > wallMs);
    this.rules = [
      ...current.map((znode) => ({ rule: znode.rule!, id: znode.id, znode })),
      ...local.map((rule, at) => ({ rule, id: `local-${at + 1}`, znode: undefined })),
    ].map(({ rule, id, znode }, index) => activeRule(rule, id, znode, index));
    this.damaged = znodes.filter(({ rule }) => rule === undefined);
    this.expired = znodes.filter((znode) => expiryOf(znode) <= wallMs);
    this.validFromMs = this.expired.reduce(
      (max, znode) => Math.max(max, expiryOf(znode)),
      Number.NEGATIVE_INFINITY,
    );
    this.validUntilMs = current.reduce(
      (min, znode) => Math.min(min, expiryOf(znode)),
      Number.POSITIVE_INFINITY,
    );
    this.authorities = ruleAuthoritiesOf(rootAcl);
    this.administratorsAcl = rootAcl.filter(namesLogin);
    this.managersAcl =
      this.authorities.exempt.length > 0
        ? this.administratorsAcl
        : rootAcl.filter(({ id }) => id.scheme !== "world");
    this.blocks = this.rules.filter(({ effect }) => effect === "block");
    this.ofRedactions =
      redactions && activeRule(redactions.rule!, redactions.id, redactions, this.rules.length);
    const restrictions = this.rules
      .filter(({ effect }) => effect === "restrict")
      .concat(this.ofRedactions ?? []);
    this.restrictions = restrictions;
    this.historyGrants = this.rules.filter(
      ({ effect, isReportOnly }) => effect === "history" && !isReportOnly,
    );
    this.isEmpty = this.rules.length === 0;
    this.deniesWrites = this.blocks.length + restrictions.length > 0;
    this.deniesReads = this.blocks.length > 0 || restrictions.some(({ readers }) => readers !== undefined);
  }

  /** An index of some of the restrictions. Clients with the same permissions share it. */
  indexOf(restrictions: readonly ActiveRule[]): SubtreeIndex<ActiveRule> {
    const key = restrictions.map(({ index }) => index).join();
    let index = this.#indexes.get(key);
    if (index === undefined) {
      index = new SubtreeIndex(
        restrictions.flatMap((rule) => topsOf(rule).map((top) => [top, rule] as const)),
      );
      if (this.#indexes.size >= INDEXES_MAX) this.#indexes.clear();
      this.#indexes.set(key, index);
    }
    return index;
  }

  /** Parses an address range that one of the rules names, once. */
  rangeOf(text: string): IpPrefix {
    return this.#ranges.getOrInsertComputed(text, () => parseIpPrefix(text)!);
  }
}

/** Names every field, so that all rules have one shape. */
function activeRule(rule: Rule, id: string, znode: RuleZnode | undefined, index: number): ActiveRule {
  const { scope, name, effect, max, readers, writers, historyReaders, text } = rule;
  const key = `${id} ${znode?.createdMs} ${text}`;
  const isReportOnly = znode?.stored?.reportOnly === true;
  return {
    scope,
    name,
    effect,
    max,
    readers,
    writers,
    historyReaders,
    text,
    id,
    key,
    index,
    isReportOnly,
    znode,
  };
}

/** The subtrees that a restriction governs. Whoever may set a subtree's quota can stop all writes to it. */
export function topsOf({ name }: Pick<Rule, "name">): string[] {
  return name === "/" ? [name] : [name, QUOTA_PATH + name];
}
