/** A command line up to the cursor. */
export interface SplitLine {
  /** Without quotes. The last one is at the cursor, and may be empty. */
  readonly words: readonly string[];
  readonly openQuote: string | undefined;
}

/** Splits an unfinished command line as `shell` would, but expands nothing. */
export function splitLine(line: string, shell: string): SplitLine {
  const escapeChar = shell === "powershell" ? "`" : "\\";
  const words: string[] = [];
  let word: string | undefined;
  let openQuote: string | undefined;
  for (let at = 0; at < line.length; at++) {
    const char = line[at]!;
    if (char === escapeChar && openQuote !== "'") word = (word ?? "") + (line[++at] ?? "");
    else if (char === openQuote) openQuote = undefined;
    else if (openQuote === undefined && (char === '"' || char === "'")) {
      openQuote = char;
      word ??= "";
    } else if (openQuote !== undefined || !/[ \t\n]/.test(char)) word = (word ?? "") + char;
    else if (word !== undefined) {
      words.push(word);
      word = undefined;
    }
  }
  return { words: [...words, word ?? ""], openQuote };
}
