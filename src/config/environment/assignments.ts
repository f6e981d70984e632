/** Environment variables, any of which may be unset. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** A placeholder for a part of a value that only a shell could compute. */
export const UNKNOWN = "\0";

const PART = String.raw`"(?:\\[^]|[^"\\])*"|'[^']*'|\$\([^)]*\)|\x60[^\x60]*\x60|\\[^]|[^\s;"'\\]`;
const STATEMENT = new RegExp(String.raw`(?<=^|[\s;])(?:#.*|([A-Za-z_]\w*)(\+?)=((?:${PART})*))`, "g");
const EXPANSION = /\\([\s\S])|\$(\w+)|\$\{(\w+)(?::?-([^}]*))?\}|\$\{[^}]*\}|\$\([^)]*\)|`[^`]*`/g;

/**
 * Applies the assignments of a shell file such as `java.env`, without running it. Conditions are not evaluated, so every
 * assignment counts.
 */
export function applyAssignments(text: string, variables: Variables): Variables {
  const result = new Map(Object.entries(variables));
  const expand = (part: string): string =>
    part.replace(EXPANSION, (_, escaped?: string, bare?: string, braced?: string, fallback?: string) => {
      if (escaped !== undefined) return escaped === "\n" ? "" : escaped;
      const name = bare ?? braced;
      if (name === undefined) return UNKNOWN;
      return result.get(name) || (fallback ?? (/(FLAGS|OPTS|OPTIONS)$/.test(name) ? "" : UNKNOWN));
    });
  for (const [, name, plus, written = ""] of text.replace(/\r\n?/g, "\n").matchAll(STATEMENT)) {
    if (name === undefined) continue;
    const value = written.replace(
      /'([^']*)'|"((?:\\[\s\S]|[^"\\])*)"|((?:\\[\s\S]|[^"'\\])+)/g,
      (_, literal?: string, quoted?: string, plain?: string) => literal ?? expand(quoted ?? plain ?? ""),
    );
    result.set(name, plus ? `${result.get(name) ?? ""}${value}` : value);
  }
  return Object.fromEntries(result);
}

/** The variables without the words that contain {@link UNKNOWN}. */
export function knownVariables(variables: Variables): Variables {
  const known = (value: string): string =>
    value
      .split(/\s+/)
      .filter((word) => !word.includes(UNKNOWN))
      .join(" ");
  return Object.fromEntries(
    Object.entries(variables).map(([name, value]) => [name, value?.includes(UNKNOWN) ? known(value) : value]),
  );
}
