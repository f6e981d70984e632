import { parseIpPrefix } from "../../auth/ip-address.ts";
import { validatePath } from "../../tree/path.ts";

export const LIMIT_RULES_MAX = 100;
const SCOPES = ["identity", "address", "subtree"] as const;
/** The first two are per second. */
const RESOURCES = ["requests", "bytes", "watches", "ephemerals"] as const;
export type LimitedResource = (typeof RESOURCES)[number];

/** One rule of `clientLimits` (docs/guides/overload.md). */
export interface LimitRule {
  readonly scope: (typeof SCOPES)[number];
  /** `scheme:name`, an address with optional `/bits`, or a path. `*` is each identity or address separately. */
  readonly name: string;
  /** Infinity where the rule sets no limit. */
  readonly max: Readonly<Record<LimitedResource, number>>;
  /** The rule as it is written. */
  readonly text: string;
}

/** A rule cannot be parsed. The message quotes it and says what is wrong. */
export class LimitRuleError extends Error {
  override readonly name = "LimitRuleError";
}

/**
 * Parses rules such as `address * requests=1000; subtree /app watches=50000`. Semicolons or lines separate them.
 * @throws {@link LimitRuleError}
 */
export function parseLimitRules(text: string): readonly LimitRule[] {
  const rules = text.split(/[;\n]/).filter((rule) => rule.trim() !== "");
  if (rules.length > LIMIT_RULES_MAX)
    throw new LimitRuleError(`there are ${rules.length} rules, and at most ${LIMIT_RULES_MAX} are allowed`);
  return rules.map((rule) => parseRule(rule.trim().split(/\s+/)));
}

function parseRule(tokens: readonly string[]): LimitRule {
  const text = tokens.join(" ");
  const invalid = (problem: string) => new LimitRuleError(`the rule "${text.slice(0, 200)}" ${problem}`);
  const [first, encoded = "", ...limits] = tokens;
  const scope = SCOPES.find((each) => each === first);
  if (scope === undefined) throw invalid("must begin with identity, address or subtree");
  const name = decoded(encoded);
  if (name === undefined) throw invalid("has a % that starts no escape; write %25 for a percent sign");
  const problem = problemOfName(scope, name);
  if (problem !== undefined) throw invalid(problem);
  if (limits.length === 0) throw invalid("has no limit, such as requests=1000");
  const none = Number.POSITIVE_INFINITY;
  const max = { requests: none, bytes: none, watches: none, ephemerals: none };
  for (const limit of limits) {
    const [, key, digits] = /^(\w+)=(\d{1,15})$/.exec(limit) ?? [];
    const resource = RESOURCES.find((each) => each === key);
    if (resource === undefined)
      throw invalid("may only have requests=N, bytes=N, watches=N and ephemerals=N, with whole numbers");
    if (max[resource] !== none) throw invalid(`sets ${resource} twice`);
    max[resource] = Number(digits);
  }
  if (max.requests === 0 || max.bytes === 0) throw invalid("has a rate of 0; the lowest is 1");
  return { scope, name, max, text };
}

function problemOfName(scope: LimitRule["scope"], name: string): string | undefined {
  if (scope === "subtree") return validatePath(name) === undefined ? undefined : "needs a path, such as /app";
  if (name === "*") return undefined;
  if (scope === "address")
    return parseIpPrefix(name) === undefined
      ? "needs *, an IP address or a range like 10.0.0.0/8"
      : undefined;
  if (name.startsWith("ip:")) return "names an address; begin it with address";
  return /^(digest:[^:]+|(sasl|x509):.+)$/s.test(name)
    ? undefined
    : "needs *, digest:USER, sasl:NAME or x509:NAME";
}

function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
