import type { Variables } from "../installation/script-environment.ts";

/** Node.js puts it in place of bytes that are not UTF-8, in arguments and in lines from a terminal. */
const REPLACEMENT = "\ufffd";
const ADVICE = "Use a UTF-8 terminal and locale, or convert the text with iconv.";

/** For piped text whose encoding had to be guessed. */
export const GUESS_WARNING = `Warning: the input is not UTF-8, and is read as Windows-1252. ${ADVICE}`;

/** A warning for text that may be misread. Short words in charsets such as GBK can happen to be valid UTF-8. */
export function encodingWarning(text: string, variables: Variables): string | undefined {
  if (text.includes(REPLACEMENT))
    return `Warning: the input contains U+FFFD, which replaces bytes that are not UTF-8. ${ADVICE}`;
  const charset = localeCharset(variables);
  if (charset === undefined || /^utf-?8$/i.test(charset) || !/[^\0-\x7f]/.test(text)) return undefined;
  return `Warning: the input is read as UTF-8, although the locale's charset is ${charset}. ${ADVICE}`;
}

/** Decodes bytes in the locale's charset, as Apache's shell does. Undefined if it is unknown, or they are invalid in it. */
export function decodeInLocale(bytes: Uint8Array, variables: Variables): string | undefined {
  const charset = localeCharset(variables);
  // TextDecoder takes ASCII for Windows-1252.
  if (charset === undefined || /ascii/i.test(charset)) return undefined;
  try {
    const decoder = new TextDecoder(charset.replace(/^euc(?!-)/i, "euc-"), { fatal: true });
    // Without `stream`, some versions of Node.js decode Windows-1252 as ISO-8859-1.
    return decoder.decode(bytes, { stream: true }) + decoder.decode();
  } catch {
    return undefined;
  }
}

function localeCharset({ LC_ALL, LC_CTYPE, LANG }: Variables): string | undefined {
  return /\.([\w-]+)/.exec(LC_ALL || LC_CTYPE || LANG || "")?.[1];
}

/** Warns of arguments that may be misread. They still apply, because a misread password is the same at every login. */
export function checkArguments(
  args: readonly string[],
  variables: Variables,
  write: (text: string) => void,
): void {
  const warning = encodingWarning(args.join(" "), variables);
  if (warning !== undefined) write(`${warning}\n`);
}
