import type { ValueType } from "./value-type.ts";

/** How many operators will miss an option that does nothing (configuration, column "class"). */
export type Importance = "must" | "should" | "rarely" | "jvm-only";

/** Whether an option works (`now`), is only validated until its feature exists (`later`), or is ignored (`none`). */
export type Effect =
  | { readonly kind: "now" }
  | { readonly kind: "later"; readonly feature: string }
  | { readonly kind: "none"; readonly reason: string };

export const ENSEMBLE_LATER: Effect = { kind: "later", feature: "this part of ensembles" };

/**
 * One option that an operator can set: a row in `schema/`. The comment above a row is its documentation. Editors show
 * it for the field of the configuration, and the manual's table is generated from it.
 */
export interface Option<T> {
  /** The spelling in zoo.cfg. */
  readonly key: string;
  /** Other accepted spellings. They appear in Apache's guide, although Apache's server does not read them. */
  readonly aliases: readonly string[];
  /**
   * The Java system properties that set it, strongest first. Empty for the keys that Apache reads from the file only.
   */
  readonly properties: readonly string[];
  /**
   * True for a key that Apache parses directly (configuration 2). Its syntax is strict, and it is not a system
   * property.
   */
  readonly isNamed: boolean;
  readonly type: ValueType<T>;
  readonly default: T;
  /** How the documentation writes the default, if the value alone is not informative. */
  readonly defaultText: string | undefined;
  readonly importance: Importance;
  /** The Apache release that introduced it. */
  readonly since: string;
  readonly effect: Effect;
}

/** The fields that a row specifies. {@link named} and {@link passThrough} fill in the others. */
export interface OptionSpec<T> {
  readonly key: string;
  readonly aliases?: readonly string[];
  readonly properties?: readonly string[];
  readonly type: ValueType<T>;
  readonly default: NoInfer<T>;
  readonly defaultText?: string;
  /** The default is `rarely`. */
  readonly importance?: Importance;
  readonly since: string;
  readonly effect?: Effect;
}

/** A key Apache parses itself: from the file only, strictly. */
export function named<T>(spec: OptionSpec<T>): Option<T> {
  return complete(spec, [], true);
}

/** A key Apache turns into a system property: from the file, or as `-D` on the command line; the file wins. */
export function passThrough<T>(spec: OptionSpec<T>): Option<T> {
  return complete(spec, [`zookeeper.${spec.key}`], false);
}

function complete<T>(spec: OptionSpec<T>, properties: readonly string[], isNamed: boolean): Option<T> {
  return {
    key: spec.key,
    aliases: spec.aliases ?? [],
    properties: spec.properties ?? properties,
    isNamed,
    type: spec.type,
    default: spec.default,
    defaultText: spec.defaultText,
    importance: spec.importance ?? "rarely",
    since: spec.since,
    effect: spec.effect ?? { kind: "now" },
  };
}

/** The rows of a section, by the field of the configuration that each fills. */
export type OptionSection = Readonly<Record<string, Option<unknown>>>;

/** The type of a configuration section, derived from its rows. The fields keep the rows' comments. */
export type ValuesOf<Rows> = {
  readonly [Field in keyof Rows]: Rows[Field] extends Option<infer T> ? T : never;
};
