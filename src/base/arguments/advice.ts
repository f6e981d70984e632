/**
 * What to use instead of another library's option whose meaning is not certain enough to translate it. The first advice
 * applies whose `option` the call has.
 */
const ADVICE: readonly (readonly [name: string, option: string | undefined, advice: string])[] = [
  ["timeout", "timeoutMs", "use timeoutMs, in milliseconds"],
  ["timeout", "delayMs", "pass timeoutMs to work to limit the job, or use deadlineMs to limit this call"],
  ["timeout", "deadlineMs", "use deadlineMs, in milliseconds"],
  ["delay", "delayMs", "use delayMs, in milliseconds"],
  ["chroot", undefined, "append the path to the connect string, or call namespace"],
  ["namespace", undefined, "append the path to the connect string, or call namespace"],
  ["secure", "tls", "use tls"],
  ["ssl", "tls", "use tls"],
  ["rejectUnauthorized", "server", "use the TLS option server"],
  ["rejectUnauthorized", "tls", "use the TLS option server"],
  ["upsert", undefined, "call put"],
  ["orSetData", undefined, "call put"],
  ["version", "aversion", "use aversion"],
  ["version", "parents", "call set for a write that depends on the version"],
];

/** Returns the advice about the unknown option `name` of a call with these options, if there is any. */
export function adviceOn(name: string, options: readonly string[]): string | undefined {
  return ADVICE.find(([other, option]) => other === name && (!option || options.includes(option)))?.[2];
}
