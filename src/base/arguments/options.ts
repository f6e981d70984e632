import { isOwnResult, warnOfIgnored } from "./ignored-options.ts";
import { intendedOption } from "./misspelling.ts";
import { type Issue, misuse, mustBe, type Presence, Schema } from "./schema.ts";
import { isBytes } from "./schemas.ts";
import { SYNONYMS, UNCHANGED } from "./synonyms.ts";
import { literal, suggestedName } from "./wording.ts";

/** Maps option names to their schemas. Each option's doc comment is shown in the manual and in editors. */
export type Fields = Readonly<Record<string, Schema<unknown, Presence>>>;

type TypeOf<K> = K extends Schema<infer T, Presence> ? T : never;

/** The type of the options object that a caller passes. */
export type OptionsOf<D> = D extends Options<infer F> ? Flattened<Provided<F>> : never;

/** The same properties, which the compiler lists in its messages instead of the schemas that they come from. */
type Flattened<T> = T extends unknown ? { [K in keyof T]: T[K] } : never;

type Provided<F> = {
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
export class Options<F extends Fields> extends Schema<Provided<F>> {
  readonly fields: F;
  readonly #names: readonly string[];
  readonly #isRequired: boolean;
  readonly #rejected: Rejected;
  readonly #schemas: ReadonlyMap<string, Schema<unknown, Presence>>;

  constructor(fields: F, rejected: Rejected) {
    const names = Object.keys(fields);
    const shown = `${names.slice(0, 4).join(", ")}${names.length > 4 ? ", …" : ""}`;
    const expected = names.length === 0 ? "left out" : `an object with ${shown}`;
    super(expected, faultFinder(fields, names, expected, rejected));
    this.#schemas = new Map(Object.entries(fields));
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
  validate(options: unknown, call: string): Provided<F> {
    if (options === undefined && !this.#isRequired) return NOTHING as Provided<F>;
    const value = options ?? NOTHING;
    if (this.#rejected === "misspellings") return this.isExact(value) ? value : this.pick(value, call);
    const issue = this.issueOf(value);
    if (issue === undefined) return value as Provided<F>;
    throw misuse(call, canHoldOptions(value) ? "" : "options", issue);
  }

  /** Whether the value is a plain object of valid options and nothing else. This runs on every API call. */
  isExact(value: unknown): value is Provided<F> {
    if (typeof value !== "object" || value === null || Object.getPrototypeOf(value) !== Object.prototype)
      return false;
    for (const name in value) {
      const part = (value as Record<string, unknown>)[name];
      if (part === undefined) continue;
      const schema = this.#schemas.get(name);
      if (schema === undefined || schema.issueOf(part) !== undefined) return false;
    }
    return !this.#isRequired || this.issueOf(value) === undefined;
  }

  /**
   * Validates the options and copies the known ones into a plain object. It reads getters, such as the `signal` of an
   * AbortController. A null option counts as omitted, and so does the `false` of `condition && { … }`. Other libraries'
   * names are translated, and any other unknown name causes a process warning.
   */
  pick(options: unknown, call: string): Provided<F> {
    const value = options === false ? NOTHING : (options ?? NOTHING);
    const hasOption = typeof value === "object" && this.#names.some((name) => name in value);
    if (!canHoldOptions(value) && !hasOption) throw misuse(call, "options", mustBe(this.expected, value));
    const ignored = this.#unknownNames(value, call);
    const picked: Record<string, unknown> = {};
    for (const [name, schema] of this.#schemas) {
      const part: unknown = Reflect.get(value, name);
      if (part === undefined) continue;
      const issue = schema.issueOf(part);
      if (issue !== undefined && part === null && schema.presence !== "required") continue;
      if (issue !== undefined && LENIENT.has(schema))
        ignored.set(name, `${name}${issue.at} ${issue.problem}`);
      else picked[name] = part;
    }
    if (ignored.size > 0) this.#translate(value, picked, ignored);
    const issue = this.issueOf(picked);
    if (issue !== undefined) throw misuse(call, "", issue);
    if (this.#rejected === "misspellings")
      for (const [name, reason] of ignored) warnOfIgnored(call, name, reason, this.#names);
    return picked as Provided<F>;
  }

  /** Returns the names that are not options, each with the text of its warning. @throws MisuseError for a misspelling */
  #unknownNames(value: object, call: string): Map<string, string> {
    const unknown = new Map<string, string>();
    if (isOwnResult(value)) return unknown;
    for (const name of Object.keys(value)) {
      if (this.#schemas.has(name) || Reflect.get(value, name) === undefined) continue;
      const isSynonym = SYNONYMS.some(([other, { option }]) => other === name && this.#schemas.has(option));
      const issue = isSynonym ? undefined : unknownNameIssue(name, this.fields, this.#rejected);
      if (issue !== undefined) throw misuse(call, "", issue);
      if (Reflect.get(value, name) !== null)
        unknown.set(name, `its options are ${this.#names.join(", ") || "none"}`);
    }
    return unknown;
  }

  /** Moves the unknown names whose meaning is clear from `ignored` to `picked`. */
  #translate(value: object, picked: Record<string, unknown>, ignored: Map<string, string>): void {
    for (const [name, { option, translate }] of SYNONYMS) {
      const schema = this.#schemas.get(option);
      if (schema === undefined || !ignored.has(name) || this.#schemas.has(name)) continue;
      const translated = translate(Reflect.get(value, name), picked[option]);
      if (translated === UNCHANGED) {
        ignored.delete(name);
      } else if (translated === undefined || schema.issueOf(translated) !== undefined) {
        ignored.set(name, `use ${option} alone`);
      } else {
        picked[option] = translated;
        ignored.delete(name);
      }
    }
  }

  /**
   * Like {@link validate}, but returns a new object with defaults filled in. Byte arrays are copied, because the caller
   * may modify or transfer them while they are still needed. Nested options must be read through their own description.
   */
  read(options: unknown, call: string): Complete<F> {
    const provided = this.validate(options, call) as Readonly<Record<string, unknown>>;
    const out: Record<string, unknown> = {};
    for (const name of this.#names) {
      const value = provided[name] === undefined ? this.fields[name]!.fallback : provided[name];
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
 * Describes an options object. Fields are optional unless marked `required()`. An unknown name only causes a
 * warning unless it looks like a misspelling, because programs pass one object to several calls.
 */
export function options<const F extends Fields>(fields: F): Options<F> {
  return new Options(fields, "misspellings");
}

const LENIENT = new WeakSet<Schema<unknown, Presence>>();

/**
 * Marks an option that a released call used to ignore. Programs may pass anything under its name or a similar one, so
 * an invalid value or a misspelling causes a warning instead of an error. Nested options keep such a value, so their
 * reader must validate them once more.
 */
export function lenient<T>(schema: Schema<T>): Schema<T> {
  const marked = new Schema<T>(schema.expected, schema.issueOf, "optional", undefined, schema.fallbackText);
  LENIENT.add(marked);
  return marked;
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
  return (value) => {
    if (!canHoldOptions(value)) return mustBe(expected, value);
    let missing = required.length;
    for (const name in value) {
      const part = value[name];
      if (part === undefined) continue;
      const schema = kinds.get(name);
      if (schema === undefined) {
        const issue = unknownNameIssue(name, fields, rejected);
        if (issue === undefined) continue;
        return issue;
      }
      const issue = schema.issueOf(part);
      if (issue !== undefined && !LENIENT.has(schema))
        return { at: `.${name}${issue.at}`, problem: issue.problem };
      if (schema.presence === "required") missing--;
    }
    if (missing === 0) return undefined;
    for (const name of required)
      if (value[name] === undefined && fields[name]!.issueOf(undefined) !== undefined)
        return { at: `.${name}`, problem: mustBe(fields[name]!.expected, undefined).problem };
    return undefined;
  };
}

function unknownNameIssue(name: string, fields: Fields, rejected: Rejected): Issue | undefined {
  if (rejected === "none" || name in Object.prototype) return undefined;
  const names = Object.keys(fields).filter((known) => !LENIENT.has(fields[known]!));
  const near = rejected === "all" ? suggestedName(name, names) : intendedOption(name, names);
  if (near === undefined && rejected !== "all") return undefined;
  const hint = near === undefined ? `it has ${names.join(", ") || "none"}` : `did you mean "${near}"?`;
  return { at: "", problem: `has no option ${literal(name)}: ${hint}` };
}
