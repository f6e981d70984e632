/** A symbol or member without a docstring, as `file:line name`. */
export type Undocumented = string;

const DECLARATION = /^export (?:abstract )?(?:async )?(class|interface|function|type|const) (\w+)/;
const MEMBER = /^ {2}(?:static |readonly |get |set |async |override |abstract )*(\w+)[?]?[(:<=;]/;
/** Documented at their one declaration, or by the language. */
const EXEMPT = new Set(["constructor", "name"]);

/** Names that an entry point exports, by the file that they come from: `export { A, type B } from "./c.ts"`. */
export function exportsOf(entryPoint: string): Map<string, Set<string>> {
  const found = new Map<string, Set<string>>();
  for (const [, names, file] of entryPoint.matchAll(/export (?:type )?\{([^}]*)\} from "([^"]+)"/g)) {
    const set = found.get(file!) ?? new Set();
    for (const name of names!.split(",")) set.add(name.replace("type ", "").trim());
    set.delete("");
    found.set(file!, set);
  }
  return found;
}

/** Returns the undocumented symbols among those named, including the members of classes and interfaces. */
export function undocumented(path: string, source: string, names: ReadonlySet<string>): Undocumented[] {
  const lines = source.split("\n");
  const out: Undocumented[] = [];
  let within: string | undefined;
  const documented = new Set<string>();
  for (const [at, line] of lines.entries()) {
    const isDocumented = lines[at - 1]?.trimEnd().endsWith("*/") === true;
    const [, kind, symbol] = DECLARATION.exec(line) ?? [];
    if (symbol !== undefined) {
      // If a value and a type share a name, only the first needs a docstring.
      if (names.has(symbol) && !isDocumented && !documented.has(symbol))
        out.push(`${path}:${at + 1} ${symbol}`);
      documented.add(symbol);
      within = names.has(symbol) && /class|interface/.test(kind!) && line.endsWith("{") ? symbol : undefined;
    } else if (line.startsWith("}")) within = undefined;
    else if (within !== undefined) {
      const member = MEMBER.exec(line)?.[1];
      if (member === undefined || EXEMPT.has(member)) continue;
      const name = `${within}.${member}`;
      // Only the first of several overloads needs a docstring.
      if (!isDocumented && !documented.has(name)) out.push(`${path}:${at + 1} ${name}`);
      documented.add(name);
    }
  }
  return out;
}
