import { isJson, isXml } from "./indent.ts";

/** The kinds of text that the editor knows. */
export const LANGUAGES = ["Text", "JSON", "YAML", "XML", "Properties"] as const;
export type Language = (typeof LANGUAGES)[number];

/** A syntax error at an offset of a text. */
export class SyntaxIssue extends Error {
  readonly offset: number;

  constructor(message: string, offset: number) {
    super(message);
    this.offset = offset;
  }

  /** The message with the line and the column, both counted from 1. */
  describe(text: string): string {
    const lines = text.slice(0, this.offset).split("\n");
    return `Line ${lines.length}, column ${lines.at(-1)!.length + 1}: ${this.message}`;
  }
}

const EXTENSIONS: readonly [RegExp, Language][] = [
  [/\.json$/i, "JSON"],
  [/\.ya?ml$/i, "YAML"],
  [/\.xml$/i, "XML"],
  [/\.(properties|cfg)$/i, "Properties"],
];

/** Guesses the language from a znode's name, and otherwise from its first line that is no comment. */
export function languageOf(name: string, text: string): Language {
  const named = EXTENSIONS.find(([pattern]) => pattern.test(name));
  if (named !== undefined) return named[1];
  if (/^\s*\{\s*"/.test(text) || isJson(text.trimStart())) return "JSON";
  if (isXml(text)) return "XML";
  const line = /^[^#!\s].*/m.exec(text.slice(0, 4096).replace(/^\ufeff/, ""))?.[0] ?? "";
  if (/^[\w.-]+ *=/.test(line)) return "Properties";
  return /^(---|- |[\w.-]+:( |$))/.test(line) ? "YAML" : "Text";
}
