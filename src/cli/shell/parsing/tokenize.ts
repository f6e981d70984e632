/** Matches one word: a quoted string, or a run of non-whitespace characters that does not start with a quote. */
const WORD = /[ \t\n\v\f\r]*([^"'][^ \t\n\v\f\r]*|"[^"]*"|'[^']*')[ \t\n\v\f\r]*/g;
const QUOTED = /^(["'])(.*)\1$/;

/**
 * Splits a line into words as Apache's zkCli does (command-line 2.2). Quotes are recognised only at the start of a word
 * and are removed. There are no escapes, and an unclosed quote is dropped. A whitespace-only line gives one blank word.
 */
export function tokenize(line: string): string[] {
  return Array.from(line.matchAll(WORD), ([, token = ""]) =>
    QUOTED.test(token) ? token.slice(1, -1) : token,
  );
}

/**
 * Joins arguments into a command line, quoting them where needed. The shell has no escapes, so an argument that
 * contains both kinds of quote cannot be quoted correctly.
 */
export function lineOf(args: readonly string[]): string {
  return args
    .map((arg) => {
      if (!/^["']|\s|^$/.test(arg)) return arg;
      return arg.includes('"') ? `'${arg}'` : `"${arg}"`;
    })
    .join(" ");
}
