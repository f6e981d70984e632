/** Whether an extra argument can be the version in the 3.4 syntax `set path data version`. */
export function isVersionArg(text: string | undefined): text is string {
  return text !== undefined && /^-?\d+$/.test(text);
}

/**
 * Whether an extra argument can be the watch flag in the 3.4 syntax `get path watch`. Anything qualifies except a
 * second path, which is probably a mistake.
 */
export function isWatchArg(text: string): boolean {
  return !text.startsWith("/");
}
