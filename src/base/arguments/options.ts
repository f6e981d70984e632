import { intendedOption } from "./misspelling.ts";
import { type Issue, misuse, mustBe, type Presence, Schema } from "./schema.ts";
import { isBytes } from "./schemas.ts";
import { literal, suggestedName } from "./wording.ts";

/** Maps option names to their schemas. Each option's doc comment is shown in the manual and in editors. */
export type Fields = Readonly<Record<string, Schema<unknown, Presence>>>;

type TypeOf<K> = K extends Schema<infer T, Presence> ? T : never;

/** The type of the options object that a caller passes. */
export type OptionsOf<D> = D extends Options<infer F> ? Given<F> : never;

type Given<F> = {
  readonly [K in keyof F as F[K] extends Schema<unknown, "required"> ? K : never]: TypeOf<F[K]>;
} & {
  readonly [K in keyof F as F[K] extends Schema<unknown, "required"> ? never : K]?: TypeOf<F[K]> | undefined;
};

/** The type of the options with defaults filled in, as returned by {@link Options.read}. */
export type Complete<F> = {
  readonly [K in keyof F]: F[K] extends Schema<infer T, "optional"> ? T | undefined : TypeOf<F[K]>;
};

/** One row of an options table in the manual. The row's description comes from the option's doc comment. */
export interface OptionDocRow {
  readonly name: string;
  readonly expected: string;
  /** The default as text: "" if there is none, or "required" for a required option. */
  readonly fallback: string;
}

/** Which unknown property names a description rejects. */
type Rejected = "misspellings" | "all" | "none";

/** Describes an options object. It is itself a {@link Schema}, so options can be nested. */
export class Options<F extends Fields> extends Schema<Given<F>> {
  readonly fields: F;
  readonly #names: readonly string[];
  readonly #isRequired: boolean;
  readonly #rejected: Rejected;

  constructor(fields: F, rejected: Rejected) {
    const names = Object.keys(fields);
    const shown = `${names.slice(0, 4).join(", ")}${names.length > 4 ? ", …" : ""}`;
    const expected = names.length === 0 ? "left out" : `an object with ${shown}`;
    super(expected, faultFinder(fields, names, expected, rejected));
    this.#rejected = rejected;
    this.fields = fields;
    this.#names = names;
    this.#isRequired = names.some((name) => fields[name]!.presence === "required");
  }

  /**
   * Validates the options passed to `call`. A valid plain object is returned without copying, and omitted options give a
   * shared `{}`. Use the result, not the argument.
   * @throws MisuseError for example `create has no option "dat": did you mean "data"?`
   */
  given(options: unknown, call: string): Given<F> {
    if (options === undefined && !this.#isRequired) return NOTHING as Given<F>;
    const value = options ?? NOTHING;
    const isLenient = this.#rejected === "misspellings";
    const issue = this.issueOf(value);
    if (issue === undefined && (!isLenient || Object.getPrototypeOf(value) === Object.prototype))
      return value as Given<F>;
    if (isLenient || issue === undefined) return this.pick(value, call);
    throw misuse(call, canHoldOptions(value) ? "" : "options", issue);
  }

  /**
   * Validates the options and copies the known ones into a plain object. It reads getters, such as the `signal` of an
   * AbortController. A null option counts as omitted, and so does the `false` of `condition && { … }`.
   */
  pick(options: unknown, call: string): Given<F> {
    const value = options === false ? NOTHING : (options ?? NOTHING);
    const hasOption = typeof value === "object" && this.#names.some((name) => name in value);
    if (!canHoldOptions(value) && !hasOption) throw misuse(call, "options", mustBe(this.expected, value));
    for (const name of Object.keys(value)) {
      const issue = name in this.fields ? undefined : unknownNameIssue(name, this.#names, this.#rejected);
      if (issue !== undefined && Reflect.get(value, name) !== undefined) throw misuse(call, "", issue);
    }
    const picked: Record<string, unknown> = {};
    for (const name of this.#names) {
      const part: unknown = Reflect.get(value, name);
      const schema = this.fields[name]!;
      const isOmitted = part === null && schema.presence !== "required" && schema.issueOf(null) !== undefined;
      if (part !== undefined && !isOmitted) picked[name] = part;
    }
    const issue = this.issueOf(picked);
    if (issue !== undefined) throw misuse(call, "", issue);
    return picked as Given<F>;
  }

  /**
   * Like {@link given}, but returns a new object with defaults filled in. Byte arrays are copied, because the caller
   * may modify or transfer them while they are still needed. Nested options must be read through their own description.
   */
  read(options: unknown, call: string): Complete<F> {
    const given = this.given(options, call) as Readonly<Record<string, unknown>>;
    const out: Record<string, unknown> = {};
    for (const name of this.#names) {
      const value = given[name] === undefined ? this.fields[name]!.fallback : given[name];
      out[name] = isBytes(value) ? new Uint8Array(value) : value;
    }
    return out as Complete<F>;
  }

  /** Returns the rows of the options table in the manual. */
  rows(): OptionDocRow[] {
    return this.#names.map((name) => {
      const { expected, presence, fallback, fallbackText } = this.fields[name]!;
      const isPlain =
        typeof fallback === "string" || typeof fallback === "number" || typeof fallback === "boolean";
      const text = fallbackText ?? (isPlain ? literal(fallback) : "");
      return { name, expected, fallback: presence === "required" ? "required" : text };
    });
  }
}

const NOTHING = Object.freeze({});

/**
 * Describes an options object. Fields are optional unless marked `required()`. An unknown name is ignored unless it
 * looks like a misspelling, because programs pass a Stat, a Hold or one object for several calls.
 */
export function options<const F extends Fields>(fields: F): Options<F> {
  return new Options(fields, "misspellings");
}

/** Describes the fields of an HTTP request. Every unknown name is rejected. */
export function strictOptions<const F extends Fields>(fields: F): Options<F> {
  return new Options(fields, "all");
}

/** Like {@link options}, but allows extra properties. Meant for values passed around, like a session or ACL entry. */
export function parts<const F extends Fields>(fields: F): Options<F> {
  return new Options(fields, "none");
}

/** Whether the value is an ordinary object rather than a built-in such as an array, Date, Map, Promise or Buffer. */
function canHoldOptions(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null) return false;
  return (
    Object.getPrototypeOf(value) === Object.prototype ||
    Object.prototype.toString.call(value) === "[object Object]"
  );
}

function faultFinder(
  fields: Fields,
  names: readonly string[],
  expected: string,
  rejected: Rejected,
): (value: unknown) => Issue | undefined {
  const kinds = new Map(Object.entries(fields));
  const required = names.filter((name) => fields[name]!.presence === "required");
  // This runs on every API call, so it visits only the properties that are present, once each.
  return (value) => {
    if (!canHoldOptions(value)) return mustBe(expected, value);
    let missing = required.length;
    for (const name in value) {
      const part = value[name];
      if (part === undefined) continue;
      const schema = kinds.get(name);
      if (schema === undefined) {
        const issue = unknownNameIssue(name, names, rejected);
        if (issue === undefined) continue;
        return issue;
      }
      const issue = schema.issueOf(part);
      if (issue !== undefined) return { at: `.${name}${issue.at}`, problem: issue.problem };
      if (schema.presence === "required") missing--;
    }
    if (missing === 0) return undefined;
    for (const name of required)
      if (value[name] === undefined && fields[name]!.issueOf(undefined) !== undefined)
        return { at: `.${name}`, problem: mustBe(fields[name]!.expected, undefined).problem };
    return undefined;
  };
}

function unknownNameIssue(name: string, names: readonly string[], rejected: Rejected): Issue | undefined {
  if (rejected === "none" || name in Object.prototype) return undefined;
  const near = rejected === "all" ? suggestedName(name, names) : intendedOption(name, names);
  if (near === undefined && rejected !== "all") return undefined;
  const hint = near === undefined ? `it has ${names.join(", ") || "none"}` : `did you mean "${near}"?`;
  return { at: "", problem: `has no option ${literal(name)}: ${hint}` };
}
