import { showHidden } from "../config/config-error.ts";

/** Escapes control characters and line breaks, so that text from a server or a file cannot control the terminal. */
export function printable(line: string): string {
  return showHidden(line).replaceAll("\n", "\\u000a");
}

/** The same for a line of a znode's data. Tabs and invisible characters that cannot control a terminal are kept. */
export function printableData(text: string): string {
  return text.replace(
    /(?!\t)\p{Cc}/gu,
    (control) => `\\x${control.charCodeAt(0).toString(16).padStart(2, "0")}`,
  );
}
