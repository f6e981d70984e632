/** The characters that a Chinese or Japanese input method produces instead of the shell's punctuation. */
const ASCII_OF: Readonly<Record<string, string>> = {
  "、": "/",
  "—": "-",
  "“": '"',
  "”": '"',
  "‘": "'",
  "’": "'",
};

/**
 * Where such a character is a mistake, by the kind of word. Elsewhere it is legitimate text, because names and data may
 * contain any punctuation.
 */
const MISTAKES = {
  command: /[\u3000\uff01-\uff5e]/,
  /** A word that was rejected as a path or an option. */
  argument: /^[、—“”‘’\u3000\uff01-\uff5e]|／/,
  /** A valid path whose znode does not exist. */
  path: /／/,
  acl: /(?<=\b(?:world|auth|digest|ip|sasl|x509)\b.*)[：，]/,
} as const;

/** Advises the ASCII character if the word has a full-width one in its place, and otherwise returns undefined. */
export function fullWidthAdvice(word: string, kind: keyof typeof MISTAKES): string | undefined {
  const typed = MISTAKES[kind].exec(word)?.[0];
  if (typed === undefined) return undefined;
  if (typed === "\u3000") return "an ASCII space instead of the full-width one";
  return `the ASCII character ${ASCII_OF[typed] ?? typed.normalize("NFKC")} instead of ${typed}`;
}

/** Removes typographic quotes that enclose the whole text, because they were meant to group its words. */
export function withoutTypographicQuotes(text: string): string {
  return text.replace(/^[“‘＂＇]([^“”‘’＂＇]*)[”’＂＇]$/, "$1");
}
