/** `30 ms`. Members measure whole milliseconds, so 0 is written as `<1 ms`. */
export function roundTripText(ms: number): string {
  return `${ms === 0 ? "<1" : ms} ms`;
}
