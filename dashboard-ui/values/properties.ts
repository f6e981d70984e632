// Java's properties format.

import { SyntaxIssue } from "./syntax.ts";

/** A comment, or an entry with the lines that backslashes join to it. */
const LOGICAL_LINE = /[ \t\f]*(?:[#!][^\r\n]*|(?:[^\\\r\n]+|\\(?:\r\n|.|$))+)/gs;
const ENTRY = /^[ \t\f]*((?:[^ \t\f=:\\]|\\[^\r\n])+)[ \t\f]*([=:])[ \t\f]*(.*)$/s;

const isComment = (line: string): boolean => /^[ \t\f]*[#!]/.test(line);

/**
 * Reports each entry as it is written. A line without a separator is its own key.
 * @throws SyntaxIssue for a malformed Unicode escape, which is the only error of this format
 */
export function scanProperties(
  text: string,
  onValue: (key: string, source: string) => void = () => {},
): void {
  for (const { 0: line, index } of text.matchAll(LOGICAL_LINE)) {
    if (isComment(line) || line.trim() === "") continue;
    for (const found of line.matchAll(/\\(?:u[\da-fA-F]{4}|.)/gs))
      if (found[0] === "\\u") throw new SyntaxIssue("\\u needs four hex digits", index + found.index);
    const [, key = line, , value = ""] = ENTRY.exec(line) ?? [];
    onValue(key, value);
  }
}

/** Removes the white space before a key and around its separator, which is no part of either. */
export function formatProperties(text: string): string {
  return text.replace(LOGICAL_LINE, (line) => (isComment(line) ? line : line.replace(ENTRY, "$1$2$3")));
}
