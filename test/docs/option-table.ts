import { readFileSync } from "node:fs";
import { posix } from "node:path";
import type { Fields, OptionDocRow, Options } from "../../src/base/arguments/index.ts";
import { tableOf } from "../support/repository/generated-section.ts";

/**
 * The manual's rows for the options that `src/<file>` defines as `const <name> = options({ … })`. Names, values and
 * defaults come from the schema, and the meaning from each option's comment. The text after "Default:" gets its own
 * column. @throws if an option has no comment
 */
export function optionRows(file: string, name: string, description: Options<Fields>): string[][] {
  const texts = commentsOf(file, name, readSource);
  return description.rows().map((row) => {
    const text = texts.get(row.name);
    if (text === undefined) throw new Error(`${file}: the option ${row.name} of ${name} has no comment`);
    return [
      `\`${row.name}\``,
      cell(row.expected),
      row.fallback === "" ? "–" : cell(row.fallback),
      cell(withoutDefault(text, row)),
    ];
  });
}

export function tableOfOptions(rows: string[][]): string {
  return tableOf(["Option", "Value", "Default", "Description"], rows);
}

export function optionTable(file: string, name: string, description: Options<Fields>): string {
  return tableOfOptions(optionRows(file, name, description));
}

/**
 * Editors show only the comment, so it may end with the default. The table has a column for that. @throws if they
 * differ
 */
export function withoutDefault(
  text: string,
  { name, fallback }: Pick<OptionDocRow, "name" | "fallback">,
): string {
  const [, meaning, reported] = /^(.*?) Default: (.*)\.$/.exec(text) ?? [];
  if (meaning === undefined) return text;
  if (reported !== fallback)
    throw new Error(
      `the comment of ${name} says that the default is ${reported}, but it is ${fallback || "none"}`,
    );
  return meaning;
}

export function readSource(path: string): string {
  return readFileSync(new URL(`../../src/${path}`, import.meta.url), "utf8");
}

export function cell(text: string): string {
  return text.replaceAll("|", "\\|");
}

/** The comments on a constant's fields, starting with those inherited through `...OTHER.fields`. */
export function commentsOf(path: string, name: string, read: (path: string) => string): Map<string, string> {
  const source = read(path);
  const start = source.search(new RegExp(`^(export )?const ${name}\\b`, "m"));
  if (start < 0) throw new Error(`${path} has no constant ${name}`);
  const line = source.slice(start, source.indexOf("\n", start));
  const body = line.endsWith(";") ? line : source.slice(start, source.indexOf("\n}", start));
  const found = new Map<string, string>();
  for (const [, other] of body.matchAll(/(?:^ {2}|[{,] )\.\.\.(\w+)\.fields\b/gm)) {
    const imported = new RegExp(`^import \\{[^}]*\\b${other}\\b[^}]*\\} from "(.+)"`, "m").exec(source);
    const home = imported === null ? path : posix.join(posix.dirname(path), imported[1]!);
    for (const [field, text] of commentsOf(home, other!, read)) found.set(field, text);
  }
  for (const [, comment, field] of body.matchAll(/^ {2}\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\n {2}(\w+)[:,]/gm))
    found.set(field!, plain(comment!));
  return found;
}

/** `{@link AbortedError}` becomes `AbortedError`; lines are joined. */
export function plain(comment: string): string {
  return comment
    .replace(/\n\s*\*/g, " ")
    .replace(/\{@link ([^}]+)\}/g, "`$1`")
    .replace(/\s+/g, " ")
    .trim();
}
