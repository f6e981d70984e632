// Turns the validator's tree of errors into one field and what was expected there. The validator's own messages lack
// the allowed values, and some quote the data.

import type { OutputUnit, Schema, Validator } from "@cfworker/json-schema";

export interface Compiled {
  readonly schema: Schema;
  readonly validator: Validator;
}

export interface Violation {
  readonly reason: string;
  readonly field: readonly string[];
}

const QUOTED_CHARS_MAX = 200;
const ALTERNATIVES_MAX = 8;

/**
 * @param whole what the message calls the value itself
 * @param at where the value lies in its document
 */
export function violationOf(
  compiled: Compiled,
  value: unknown,
  whole: string,
  at: readonly string[] = [],
): Violation | undefined {
  if (compiled.validator.is(value)) return undefined;
  const { errors } = compiled.validator.validate(value);
  const faults = errors.flatMap((error) => {
    const expected = expectationOf(error, compiled);
    if (expected === undefined) return [];
    const missing = error.params?.missingProperty;
    const field = [...at, ...stepsOf(error.instanceLocation), ...(missing === undefined ? [] : [missing])];
    // Of several alternatives, the user has meant the one that fits farthest, and not one whose tag differs.
    const rank = 2 * field.length - (error.keyword === "const" || error.keyword === "enum" ? 1 : 0);
    return { error, expected, field, rank, pointer: pointerOf(field) };
  });
  if (faults.length === 0) return { reason: `${pointerOf(at) || whole} is not allowed`, field: at };
  const best = faults.reduce((a, b) => (b.rank > a.rank ? b : a));
  const isAlternative = ({ error }: typeof best): boolean => /\/(any|one)Of\/\d/.test(error.keywordLocation);
  const all = isAlternative(best)
    ? faults.filter((each) => each.pointer === best.pointer && isAlternative(each))
    : [best];
  const expected = [...new Set(all.map((each) => each.expected))].slice(0, ALTERNATIVES_MAX).join(", or ");
  const actual = all.every(({ error }) => error.keyword === "type")
    ? `, not ${typeText(best.error.params!.actualType!)}`
    : "";
  const isName = /\/propertyNames(\/|$)/.test(best.error.keywordLocation);
  return {
    reason: `${isName ? "the name of " : ""}${best.pointer || whole} must ${expected}${actual}`,
    field: best.field,
  };
}

/** A JSON Pointer, such as `/servers/0/port`. */
export function pointerOf(field: readonly string[]): string {
  return field.map((step) => `/${step.replaceAll("~", "~0").replaceAll("/", "~1")}`).join("");
}

/** The steps of a location such as `#/a%20b/0`. */
function stepsOf(location: string): string[] {
  return location
    .split("/")
    .slice(1)
    .map((step) => new URLSearchParams(`=${step.replace(/[+&]/g, encodeURIComponent)}`).get("")!)
    .map((step) => step.replaceAll("~1", "/").replaceAll("~0", "~"));
}

/** What follows "must". Undefined for an error that only sums up those below it. */
function expectationOf(error: OutputUnit, compiled: Compiled): string | undefined {
  const {
    keyword,
    params: { expectedType = [], limit, exclusive, format, multipleOf, matches, missingProperty } = {},
  } = error;
  const quoted = (): string => {
    const wanted = keywordAt(error.keywordLocation, compiled);
    if (wanted === undefined) return `what its ${keyword} says`;
    const text = (keyword === "enum" ? (wanted as unknown[]) : [wanted])
      .map((each) => JSON.stringify(each))
      .join(", ");
    return text.length > QUOTED_CHARS_MAX ? `${text.slice(0, QUOTED_CHARS_MAX)}…` : text;
  };
  if (missingProperty !== undefined) return "be present";
  const [, end, unit] = /^(min|max)(Length|Items|Properties|Contains)$/.exec(keyword) ?? [];
  if (unit !== undefined)
    return `have at ${end === "min" ? "least" : "most"} ${limit} ${UNITS[unit]![limit === 1 ? 0 : 1]}`;
  switch (keyword) {
    case "type":
      return `be ${[expectedType].flat().map(typeText).join(" or ")}`;
    case "const":
      return `be ${quoted()}`;
    case "enum":
      return `be one of ${quoted()}`;
    case "pattern":
      return `match ${quoted()}`;
    case "format":
      return `have the format ${format}`;
    case "minimum":
    case "exclusiveMinimum":
      return `be ${exclusive || keyword !== "minimum" ? "greater than" : "at least"} ${limit}`;
    case "maximum":
    case "exclusiveMaximum":
      return `be ${exclusive || keyword !== "maximum" ? "less than" : "at most"} ${limit}`;
    case "multipleOf":
      return `be a multiple of ${multipleOf}`;
    case "uniqueItems":
      return "have no equal items";
    case "contains":
      return `have an item that matches ${quoted()}`;
    case "not":
      return `not match ${quoted()}`;
    case "oneOf":
      return matches! > 1 ? `match only one alternative of its oneOf, but matches ${matches}` : undefined;
    case "false":
      return "be left out";
    default:
      return undefined;
  }
}

const UNITS: Readonly<Record<string, readonly [string, string]>> = {
  Length: ["character", "characters"],
  Items: ["item", "items"],
  Properties: ["field", "fields"],
  Contains: ["matching item", "matching items"],
};

function typeText(type: string): string {
  return type === "null" ? type : `${/^[aio]/.test(type) ? "an" : "a"} ${type}`;
}

/** The value of the keyword that has failed. Its location leads through references. */
function keywordAt(location: string, { schema, validator }: Compiled): unknown {
  let node: unknown = schema;
  for (const step of stepsOf(location)) {
    const next: unknown = Object(node)[step];
    const isReference = /^\$\w*[rR]ef$/.test(step) && typeof next === "string";
    node = isReference ? validator.resolve(next, node as Schema) : next;
  }
  return node;
}
