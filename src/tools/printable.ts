import { showHidden } from "../config/config-error.ts";

/** Escapes control characters and line breaks, so that text from a server or a file cannot steer the terminal. */
export function printable(line: string): string {
  return showHidden(line).replaceAll("\n", "\\u000a");
}
