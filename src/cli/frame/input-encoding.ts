import { isMisread } from "../../base/decode-text.ts";
import { CliError } from "./cli-error.ts";

/** The refusal of typed or piped text. It does not quote the text, which may be a password. */
export function notUtf8(what: string): string {
  return `${what} is not UTF-8. Use a UTF-8 terminal and locale, or convert the text with iconv.`;
}

/** Node.js has already replaced invalid bytes by U+FFFD, so that character is refused too. @throws CliError */
export function checkArguments(args: readonly string[]): void {
  const at = args.findIndex((arg) => isMisread(arg));
  if (at < 0) return;
  const flag = /^(--[\w-]+)=/.exec(args[at]!)?.[1] ?? /^--[\w-]+$/.exec(args[at - 1] ?? "")?.[0];
  const what = flag === undefined ? `Argument ${at + 1}` : `The text after ${flag}`;
  throw new CliError(`${notUtf8(what)} For other bytes, \`menagerie\` has --file and --auth-file.`);
}
