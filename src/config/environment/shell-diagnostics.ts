import { CONVERTED_NAME } from "./shell-source.ts";

/** In every language, bash begins a message with the file, and then the line number between a few letters. */
const LOCATED = /^([^\s:/]*\/[^:]*):(?:[^:\d]*:)?[^:\d]{0,20}(\d+)[^:：\d]{0,10}[:：]/;
/** Other commands begin with their name. */
const NAMED = /^[a-z./][\w./-]*[:：]/;
const CAUSE = /[:：] ?([\p{L} ]+)$/u;

/**
 * One sentence for each line of `file` about which the shell has written to `stderr`. A message can quote a password, so
 * only a cause in plain words that the file's `text` does not contain is repeated.
 */
export function shellDiagnostics(stderr: string, file: string, text: string): string[] {
  const found = new Map<string, string>();
  for (const message of stderr.split("\n")) {
    const [, source, line] = LOCATED.exec(message) ?? [];
    if (line === undefined && !NAMED.test(message)) continue;
    const isOwn = source === file || source === CONVERTED_NAME;
    const place =
      line === undefined
        ? `a command in ${file}`
        : `line ${line} of ${isOwn ? file : `${source}, which ${file} uses`}`;
    const cause = isOwn ? CAUSE.exec(message)?.[1] : undefined;
    const advice =
      cause === undefined || text.includes(cause)
        ? ". Run the file with bash to see why."
        : ` (${cause}). Correct that line.`;
    if (!found.has(place)) found.set(place, `bash cannot run ${place}${advice}`);
  }
  return [...found.values()];
}
