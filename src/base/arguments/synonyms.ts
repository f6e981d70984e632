/** An option name of another client library, and what it means here. */
export interface Synonym {
  /** Our option. The synonym applies only to calls that have it. */
  readonly option: string;
  /** Returns the option's new value, or undefined if the meaning is unclear or contradicts `current`. */
  readonly translate: (value: unknown, current: unknown) => unknown;
}

/** The translation of a flag that asks for the default. */
export const UNCHANGED: unique symbol = Symbol("unchanged");

/** The create modes by their flags on the wire, which other clients expose as `CreateMode` or `ZOO_EPHEMERAL`. */
const MODES_BY_FLAGS = [
  "persistent",
  "ephemeral",
  "persistent-sequential",
  "ephemeral-sequential",
  "container",
  "persistent-ttl",
  "persistent-sequential-ttl",
];

function renamed(option: string, convert: (value: unknown) => unknown = (value) => value): Synonym {
  return {
    option,
    translate(value, current) {
      const converted = convert(value);
      return current === undefined || current === converted ? converted : undefined;
    },
  };
}

/** A boolean that selects the modes whose name contains `word`. `add` turns a mode into one of them. */
function modeFlag(word: string, add: (mode: string | undefined) => string | undefined): Synonym {
  return {
    option: "mode",
    translate(value, current) {
      if (typeof value !== "boolean" || (current !== undefined && typeof current !== "string"))
        return undefined;
      if (current?.includes(word) === value) return current;
      if (value) return add(current);
      if (current !== undefined) return undefined;
      return word === "ephemeral" ? "persistent" : UNCHANGED;
    },
  };
}

function modeOf(value: unknown): string | undefined {
  if (typeof value === "number") return MODES_BY_FLAGS[value];
  return typeof value === "string"
    ? value.toLowerCase().replace("_with_", "-").replaceAll("_", "-")
    : undefined;
}

const ephemeral = modeFlag("ephemeral", (mode) => (mode === undefined ? "ephemeral" : undefined));
const container = modeFlag("container", (mode) => (mode === undefined ? "container" : undefined));
const sequential = modeFlag("sequential", (mode = "persistent") => mode.replace(/^\w+/, "$&-sequential"));
const recursive = modeFlag("recursive", (mode = "persistent") => `${mode}-recursive`);
const readOnly = renamed("readOnly", (value) =>
  value === true ? "allowed" : value === false ? "refused" : undefined,
);
const retries = renamed("retry", (value) =>
  typeof value === "number" ? { attemptsMax: value + 1 } : undefined,
);

function named(synonym: Synonym, ...names: string[]): (readonly [string, Synonym])[] {
  return names.map((name) => [name, synonym]);
}

/**
 * The spellings of kazoo, Curator, the Node.js clients of ZooKeeper, and ioredis. They are applied in this order, so a
 * znode's lifetime is settled before `sequential` extends it.
 */
export const SYNONYMS: readonly (readonly [name: string, synonym: Synonym])[] = [
  ...named(renamed("mode", modeOf), "flags", "createMode"),
  ...named(ephemeral, "ephemeral", "isEphemeral"),
  ...named(container, "container"),
  ...named(sequential, "sequential", "isSequential", "sequence"),
  ...named(
    renamed("parents"),
    "makepath",
    "makePath",
    "mkdirp",
    "createParents",
    "creatingParentsIfNeeded",
    "recursive",
  ),
  ...named(recursive, "recursive"),
  ...named(renamed("recursive"), "deletingChildrenIfNeeded"),
  ...named(renamed("data"), "value"),
  ...named(renamed("signal"), "abortSignal"),
  ...named(renamed("deadlineMs"), "timeoutMs"),
  ...named(retries, "retries"),
  ...named(renamed("name"), "connectionName", "clientName"),
  ...named(readOnly, "canBeReadOnly", "read_only"),
];
