import { parseDecimal } from "../base/decimal.ts";

/**
 * Parses the text of a setting into a typed value, with Java's syntax for numbers and booleans (configuration 1.3).
 * Unlike Apache's, the error messages include the allowed range, so that operators do not have to search for it.
 */
export interface ValueType<T> {
  /** For the documentation: `int`, `bool`, `path`, … */
  readonly name: string;
  /** The unit or the allowed values, for documentation and messages; empty when anything goes. */
  readonly range: string;
  /** True when the value must not appear in any output. */
  readonly isSecret: boolean;
  parse(text: string, syntax: ValueSyntax): Parsed<T>;
}

/**
 * Which of Apache's two parsers applies. `named` is the strict one, for keys that Apache parses itself. `property` is
 * for keys that become system properties: integers may also be hexadecimal or octal, and any text but `true` means
 * false.
 */
export type ValueSyntax = "named" | "property";

/**
 * The result of parsing a value. A `correction` warns the operator that the value was accepted but not as written. In
 * `reason`, `$KEY` is a placeholder for the key. `advice` says what to write if the range does not make that clear.
 */
export type Parsed<T> =
  | { readonly ok: true; readonly value: T; readonly correction?: string }
  | { readonly ok: false; readonly reason: string; readonly advice?: string };

export interface IntegerLimits {
  /** Smaller values are rejected. The default is -2^31 for an int. */
  readonly min?: number;
  /** Larger values are rejected. The default is 2^31-1 for an int. */
  readonly max?: number;
  /** Smaller values are raised to this with a warning. For options that Apache corrects instead of rejecting. */
  readonly raiseTo?: number;
  /** Smaller values are raised to this silently. For options where all smaller values mean the same. */
  readonly floor?: number;
  /** The factor that converts the file's unit to the internal one. */
  readonly scale?: number;
  /** Bits of the Java type the text must fit into. */
  readonly bits?: 32 | 64;
}

const INT_MIN = -0x8000_0000;
const INT_MAX = 0x7fff_ffff;

/** A Java `int` (or `long`) in `unit`. */
export function integer(unit: string, limits: IntegerLimits = {}): ValueType<number> {
  const { raiseTo, floor, scale = 1, bits = 32 } = limits;
  const min = limits.min ?? (bits === 32 ? INT_MIN : Number.MIN_SAFE_INTEGER);
  const max = limits.max ?? (bits === 32 ? INT_MAX : Number.MAX_SAFE_INTEGER);
  const range = `${describeRange(limits)}${unit === "" ? "" : ` ${unit}`}`;
  return {
    name: bits === 32 ? "int" : "long",
    range,
    isSecret: false,
    parse(text, syntax) {
      const parsed = syntax === "named" ? parseDecimal(text) : decodeInteger(text);
      if (parsed === undefined)
        return { ok: false, reason: `For input string: "${text}"`, advice: "Write digits only" };
      if (parsed < min || parsed > max) return { ok: false, reason: "is out of range" };
      if (raiseTo !== undefined && parsed < raiseTo) {
        return { ok: true, value: raiseTo * scale, correction: `is too small, ${raiseTo} is used` };
      }
      return { ok: true, value: Math.max(parsed, floor ?? parsed) * scale };
    },
  };
}

/** The value of an {@link integerOrAuto} that is `auto`. */
export const AUTOMATIC = -1;

/** A count from 0, or the word `auto`. */
export function integerOrAuto(unit: string, max: number): ValueType<number> {
  const count = integer(unit, { min: 0, max });
  return {
    ...count,
    range: `${count.range}, or auto`,
    parse: (text, syntax) =>
      text.toLowerCase() === "auto" ? { ok: true, value: AUTOMATIC } : count.parse(text, syntax),
  };
}

function describeRange({ min, max, raiseTo, floor }: IntegerLimits): string {
  const low = min ?? raiseTo ?? floor;
  if (low === undefined && max === undefined) return "";
  if (max === undefined) return `${low} or more`;
  return `${low ?? INT_MIN}..${max}`;
}

/** `Integer.decode`: decimal, `0x` or `#` hexadecimal, or octal with a leading 0. */
function decodeInteger(text: string): number | undefined {
  const match = /^([+-]?)(0[xX]|#|0(?=\d))?([0-9a-fA-F]+)$/.exec(text);
  if (match === null) return undefined;
  const [, sign, prefix, digits = ""] = match;
  const radix = prefix === undefined ? 10 : prefix === "0" ? 8 : 16;
  if (radix === 10 && !/^\d+$/.test(digits)) return undefined;
  if (radix === 8 && !/^[0-7]+$/.test(digits)) return undefined;
  const value = Number.parseInt(digits, radix);
  // A subtraction, because `-value` would turn "-0" into a negative zero.
  return sign === "-" ? 0 - value : value;
}

/** 0..65535; 0 lets the system choose. */
export function port(): ValueType<number> {
  return integer("", { min: 0, max: 65_535 });
}

/** An optional port. `-1` parses as null, which means no port. */
export function optionalPort(): ValueType<number | null> {
  const inner = integer("", { min: -1, max: 65_535 });
  return {
    ...inner,
    parse(text, syntax) {
      const parsed = inner.parse(text, syntax);
      return parsed.ok && parsed.value === -1 ? { ok: true, value: null } : parsed;
    },
  };
}

/** `true` or `false`, in any case. In a system property, any other text means false and causes a warning. */
export function bool(): ValueType<boolean> {
  return {
    name: "bool",
    range: "true or false",
    isSecret: false,
    parse(text, syntax) {
      const lower = text.toLowerCase();
      if (lower === "true" || lower === "false") return { ok: true, value: lower === "true" };
      if (syntax === "property")
        return { ok: true, value: false, correction: "is not true, so it means false" };
      return { ok: false, reason: `Invalid option ${text} for $KEY. Choose 'true' or 'false.'` };
    },
  };
}

/** On unless the text is exactly `no`. */
export function onUnlessNo(): ValueType<boolean> {
  return yesNo((text) => text !== "no", "only no switches it off");
}

/** Off unless the text is exactly `yes`. */
export function offUnlessYes(): ValueType<boolean> {
  return yesNo((text) => text === "yes", "only yes switches it on");
}

function yesNo(decide: (text: string) => boolean, rule: string): ValueType<boolean> {
  return {
    name: "yes/no",
    range: "yes or no",
    isSecret: false,
    parse(text) {
      const value = decide(text);
      if (text === "yes" || text === "no") return { ok: true, value };
      return { ok: true, value, correction: `means ${value ? "yes" : "no"}: ${rule}` };
    },
  };
}
