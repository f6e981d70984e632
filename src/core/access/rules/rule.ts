// The syntax of a rule: a selector, followed by limits, by `block`, or by the clients that may access a subtree or
// its history.
import { Int64 } from "../../../protocol/int64.ts";
import { validatePath } from "../../../protocol/path.ts";
import type { RuleEffect } from "../../../protocol/rules.ts";
import { parseIpPrefix } from "../../auth/ip-address.ts";

const SCOPES = ["identity", "address", "session", "subtree"] as const;
/** The first two are per second. */
const RESOURCES = ["requests", "bytes", "watches", "ephemerals"] as const;
export type LimitedResource = (typeof RESOURCES)[number];

/** A blocked client gets replies at this rate, so that one that retries in a loop cannot keep the server busy. */
export const BLOCKED_REQUESTS_MAX = 100;
const NONE = Number.POSITIVE_INFINITY;
const UNLIMITED = { requests: NONE, bytes: NONE, watches: NONE, ephemerals: NONE };

/** One rule (docs/guides/rules.md). */
export interface Rule {
  readonly scope: (typeof SCOPES)[number];
  /** `scheme:name`, an address with optional `/bits`, a session id or a path. `*` is each identity or address. */
  readonly name: string;
  readonly effect: RuleEffect;
  /** Infinity where the rule sets no limit. */
  readonly max: Readonly<Record<LimitedResource, number>>;
  /** Who may read in a restricted subtree, as in an ACL. Undefined means everybody. */
  readonly readers?: readonly string[] | undefined;
  /** Who may write in it. */
  readonly writers?: readonly string[] | undefined;
  /** Who may query the subtree's history without being an administrator. */
  readonly historyReaders?: readonly string[] | undefined;
  /** The rule as it is written, but without password hashes. */
  readonly text: string;
}

/** A rule cannot be parsed. The message quotes it and says what is wrong. */
export class RuleError extends Error {
  override readonly name = "RuleError";
}

type Invalid = (problem: string) => RuleError;

/**
 * Parses a rule such as `address * requests=1000`, `identity sasl:bob block` or `subtree /app write=sasl:app`.
 * @throws {@link RuleError}
 */
export function parseRule(written: string): Rule {
  const tokens = written.trim().split(/\s+/);
  const text = tokens.map((token) => token.replace(/^(.*?digest:[^:]*:).+$/, "$1x")).join(" ");
  const invalid: Invalid = (problem) => new RuleError(`the rule "${text.slice(0, 200)}" ${problem}`);
  const [first, encoded = "", ...settings] = tokens;
  const scope = SCOPES.find((each) => each === first);
  if (scope === undefined) throw invalid("must begin with identity, address, session or subtree");
  const selector = { scope, name: checkedName(scope, decoded(encoded, invalid), invalid), text };
  if (settings.length === 0) throw invalid("has no limit, such as requests=1000, and no other effect");
  if (settings.includes("block")) {
    if (settings.length > 1) throw invalid("blocks, so it can have no other setting");
    return scope === "subtree"
      ? { ...selector, effect: "restrict", max: UNLIMITED, readers: [], writers: [] }
      : { ...selector, effect: "block", max: { ...UNLIMITED, requests: BLOCKED_REQUESTS_MAX } };
  }
  if (settings.some(isHistorySetting)) {
    if (scope !== "subtree") throw invalid("has history=, so it must begin with subtree");
    // A member of 0.11.0 ignores a rule that it cannot parse, which would lift a restriction in the same rule.
    if (!settings.every(isHistorySetting))
      throw invalid("has history=, so it can have no other setting; add a second rule for that");
    const historyReaders = clientsOf("history=", settings, invalid)!;
    if (historyReaders.length === 0) throw invalid("admits nobody, so it would have no effect");
    return { ...selector, effect: "history", max: UNLIMITED, historyReaders };
  }
  if (!settings.some(isAccessSetting))
    return { ...selector, effect: "limit", max: limitsOf(settings, invalid) };
  if (scope !== "subtree") throw invalid("has read= or write=, so it must begin with subtree");
  if (!settings.every(isAccessSetting)) throw invalid("has read= or write=, so it can have no other setting");
  const readers = clientsOf("read=", settings, invalid);
  const writers = clientsOf("write=", settings, invalid);
  return {
    ...selector,
    effect: "restrict",
    max: UNLIMITED,
    readers: readers && [...readers, ...(writers ?? [])],
    writers: writers ?? readers,
  };
}

function isAccessSetting(setting: string): boolean {
  return setting.startsWith("read=") || setting.startsWith("write=");
}

function isHistorySetting(setting: string): boolean {
  return setting.startsWith("history=");
}

function limitsOf(settings: readonly string[], invalid: Invalid): Rule["max"] {
  const max = { ...UNLIMITED };
  for (const setting of settings) {
    const [, key, digits] = /^(\w+)=(\d{1,15})$/.exec(setting) ?? [];
    const resource = RESOURCES.find((each) => each === key);
    if (resource === undefined)
      throw invalid(
        "may only have requests=N, bytes=N, watches=N and ephemerals=N, with whole numbers, or else block, " +
          "or else read=CLIENT and write=CLIENT, or else history=CLIENT",
      );
    if (max[resource] !== NONE) throw invalid(`sets ${resource} twice`);
    max[resource] = Number(digits);
  }
  if (max.requests === 0 || max.bytes === 0) throw invalid("has a rate of 0; the lowest is 1");
  return max;
}

function clientsOf(key: string, settings: readonly string[], invalid: Invalid): string[] | undefined {
  const provided = settings.filter((setting) => setting.startsWith(key));
  if (provided.length === 0) return undefined;
  const clients = provided.map((setting) => decoded(setting.slice(key.length), invalid));
  for (const client of clients) {
    if (/,(digest|sasl|x509|ip):/.test(client)) throw invalid(`needs a separate ${key} for each client`);
    if (/^digest:[^:]+(:x?)?$/.test(client))
      throw invalid(
        "needs digest:USER:HASH as in an ACL, because anybody can log in under a user name with another password. " +
          "`menagerie rule suggest` shows the hashes of the users that have written",
      );
    const isValid = client.startsWith("ip:")
      ? parseIpPrefix(client.slice(3)) !== undefined
      : /^(nobody|digest:[^:]+:[A-Za-z0-9+/]{22,}=*|(sasl|x509):.+)$/s.test(client);
    if (!isValid)
      throw invalid(`needs x509:NAME, sasl:NAME, digest:USER:HASH, ip:ADDRESS or nobody after ${key}`);
  }
  return clients.filter((client) => client !== "nobody");
}

function checkedName(scope: Rule["scope"], name: string, invalid: Invalid): string {
  if (scope === "session") {
    if (/^0x[\da-f]{1,16}$/i.test(name)) return String(Int64.fromHex(name.toLowerCase()));
    throw invalid("needs a session id, such as 0x1000a4c5e0002");
  }
  const problem = problemOfName(scope, name);
  if (problem !== undefined) throw invalid(problem);
  return name;
}

function problemOfName(scope: Rule["scope"], name: string): string | undefined {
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

function decoded(text: string, invalid: Invalid): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalid("has a % that starts no escape; write %25 for a percent sign");
  }
}
