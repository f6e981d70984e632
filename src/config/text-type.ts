import { Secret } from "../base/secret.ts";
import { RuleError } from "../core/access/rules/rule.ts";
import { DIGEST_ALGORITHMS, nodeDigestName } from "../core/auth/digest-algorithm.ts";
import { parseLimitRules } from "../core/pipeline/fairness/limit-rules.ts";
import { PrincipalRules } from "../core/sasl/principal-name.ts";
import type { Parsed, ValueType } from "./value-type.ts";

/** Any text as it is written. */
export function text(name = "text"): ValueType<string> {
  return { name, range: "", isSecret: false, parse: (value) => ({ ok: true, value }) };
}

/** Text that never appears in output: passwords, digests. */
export function secret(): ValueType<Secret> {
  return { ...text(), isSecret: true, parse: (value) => accept(new Secret(value)) };
}

/** Wraps a type so that an empty value parses as null. */
export function orNull<T>(type: ValueType<T>): ValueType<T | null> {
  return {
    ...type,
    parse: (value, syntax) => (value === "" ? { ok: true, value: null } : type.parse(value, syntax)),
  };
}

/** The name of a hash, as Java's `MessageDigest` takes it. */
export function digestAlgorithm(): ValueType<string> {
  return {
    name: "hash",
    range: DIGEST_ALGORITHMS.join(", "),
    isSecret: false,
    parse(value) {
      if (nodeDigestName(value) !== undefined) return accept(value);
      return {
        ok: false,
        reason: `don't support this ACL digest algorithm: ${value} in the current environment`,
      };
    },
  };
}

/** A text that another module parses. An error of the class `Invalid` rejects the value, with its message. */
export function parsedBy<T>(
  name: string,
  parse: (text: string) => T,
  Invalid: abstract new (...args: never[]) => Error,
  advice: string,
): ValueType<T> {
  return {
    ...text(name),
    parse(value) {
      try {
        return accept(parse(value));
      } catch (error) {
        if (!(error instanceof Invalid)) throw error;
        return { ok: false, reason: error.message, advice };
      }
    },
  };
}

/** Rules that map Kerberos principals to short names. */
export function principalRules(): ValueType<string> {
  return parsedBy(
    "rules",
    checked((rules) => new PrincipalRules(rules)),
    Error,
    "Write RULE:[n:format](match)s/from/to/ or DEFAULT",
  );
}

/** The text of `clientLimits`. */
export function limitRules(): ValueType<string> {
  return parsedBy("rules", checked(parseLimitRules), RuleError, "Write rules like address * requests=1000");
}

/** The configuration keeps rules as text, once they are known to be valid. */
function checked(parse: (rules: string) => unknown): (rules: string) => string {
  return (rules) => {
    parse(rules);
    return rules;
  };
}

/** An address to listen on. An empty one means the loopback address, as `InetAddress.getByName("")` does. */
export function bindAddress(): ValueType<string | null> {
  return { ...text("host"), parse: (value) => accept(value === "" ? "localhost" : value) };
}

/** A comma-separated list. Items are trimmed, and empty items are ignored. */
export function list(): ValueType<readonly string[]> {
  return {
    name: "list",
    range: "comma separated",
    isSecret: false,
    parse: (value) => accept(value.split(",").flatMap((item) => item.trim() || [])),
  };
}

/** A list of the ids in `server.N` lines, separated by commas or spaces. */
export function serverIds(): ValueType<readonly number[]> {
  return {
    ...list(),
    parse(value) {
      const items = value.match(/[^\s,]+/g) ?? [];
      const wrong = items.find((item) => !/^\d{1,15}$/.test(item));
      if (wrong === undefined) return accept([...new Set(items.map(Number))]);
      return { ok: false, reason: `"${wrong}" is not a server's id`, advice: "Write ids such as 1,2,3" };
    },
  };
}

/** The values that replace an out-of-range ratio, for options that Apache corrects instead of rejecting. */
export interface RatioCorrection {
  readonly below: number;
  readonly above: number;
}

/** A decimal fraction between `min` and `max`. */
export function ratio(min: number, max: number, corrected?: RatioCorrection): ValueType<number> {
  return {
    name: "ratio",
    range: `${min}..${max}`,
    isSecret: false,
    parse(value) {
      if (!/^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?[dDfF]?$/.test(value)) {
        return {
          ok: false,
          reason: `For input string: "${value}"`,
          advice: "Write a number with a decimal point",
        };
      }
      const parsed = Number.parseFloat(value);
      if (parsed >= min && parsed <= max) return accept(parsed);
      if (corrected === undefined) return { ok: false, reason: "is out of range" };
      const taken = parsed < min ? corrected.below : corrected.above;
      return { ok: true, value: taken, correction: `is outside ${min}..${max}, ${taken} is used` };
    },
  };
}

/**
 * One of a fixed set of values. `spellings` maps each accepted text, in lower case, to its value. `reason` is Apache's
 * message for any other text, with `$` as a placeholder for that text.
 */
export function choice<T>(
  spellings: Readonly<Record<string, T>>,
  reason = "is none of the allowed values",
): ValueType<T> {
  const range = Object.keys(spellings)
    .map((spelling) => (spelling === "" ? '""' : spelling))
    .join(", ");
  return {
    name: "choice",
    range,
    isSecret: false,
    parse(value) {
      const lower = value.toLowerCase();
      if (Object.hasOwn(spellings, lower)) return accept(spellings[lower] as T);
      return { ok: false, reason: reason.replace("$", () => value) };
    },
  };
}

/** Like {@link choice}, but for Java class names. Matching is case-sensitive, and the package may be omitted. */
export function className<T>(classes: Readonly<Record<string, T>>, reason: string): ValueType<T> {
  return {
    name: "class",
    range: Object.keys(classes).join(", "),
    isSecret: false,
    parse(value) {
      for (const [name, mapped] of Object.entries(classes)) {
        if (value === name || value === name.slice(name.lastIndexOf(".") + 1)) return accept(mapped);
      }
      return { ok: false, reason };
    },
  };
}

const HOUR_MS = 3_600_000;

const INTERVAL_UNITS_MS: Readonly<Record<string, number>> = {
  ms: 1,
  MS: 1,
  s: 1000,
  S: 1000,
  m: 60_000,
  M: 60_000,
  h: HOUR_MS,
  H: HOUR_MS,
  d: 86_400_000,
  D: 86_400_000,
};

/** No timer can wait longer than this; Apache's own arithmetic overflows at the same point and switches purging off. */
const INTERVAL_MAX_MS = 0x7fff_ffff;

/**
 * `autopurge.purgeInterval`: hours, or a number with one of the suffixes ms s m h d (configuration 1.3).
 *
 * @param maxMs can be raised for an interval that no timer waits for
 */
export function hoursOrInterval(maxMs = INTERVAL_MAX_MS): ValueType<number> {
  const maxDays = maxMs / (24 * HOUR_MS);
  return {
    name: "interval",
    range: `hours, or with a suffix: 90s 30m 12h 2d; 0 = off; at most ${Math.floor(maxDays)} days`,
    isSecret: false,
    parse(value) {
      const match = /^([+-]?\d+)([a-zA-Z]*)$/.exec(value);
      const unit = match?.[2] === "" ? HOUR_MS : INTERVAL_UNITS_MS[match?.[2] ?? "?"];
      if (match === null || unit === undefined) {
        return {
          ok: false,
          reason: value === "" ? "empty string" : `Illegal time interval suffix: ${value}`,
        };
      }
      const intervalMs = Number(match[1]) * unit;
      if (intervalMs > maxMs) {
        const correction = `is too long, ${Math.floor(maxDays * 10) / 10} days are used`;
        return { ok: true, value: maxMs, correction };
      }
      return accept(Math.max(0, intervalMs) + 0);
    },
  };
}

function accept<T>(value: T): Parsed<T> {
  return { ok: true, value };
}
