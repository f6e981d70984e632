import { literal } from "./wording.ts";

/** Bounds the memory and the output of a program that passes ever new names. */
const WARNINGS_MAX = 1000;

const warned = new Set<string>();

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
  ["rejectUnauthorized", "server", "use the TLS option server"],
  ["rejectUnauthorized", "tls", "use the TLS option server"],
  ["upsert", undefined, "call put"],
  ["orSetData", undefined, "call put"],
];

/** Emits a process warning about an option that has no effect, once for each call and name. */
export function warnOfIgnored(call: string, name: string, reason: string, options: readonly string[]): void {
  if (!isFirst(`${call} ${name}`)) return;
  const advice = ADVICE.find(([other, option]) => other === name && (!option || options.includes(option)));
  process.emitWarning(`${call} ignores the option ${literal(name)}: ${advice?.[2] ?? reason}`, {
    code: "MENAGERIE_IGNORED_OPTION",
  });
}

/** Warns of an argument after a call's options, where other libraries take a mode, a version or a callback. */
export function warnOfSurplus(call: string, argument: unknown): void {
  if (argument === undefined || argument === null || !isFirst(call)) return;
  const advice =
    typeof argument === "function"
      ? "it takes no callback, and returns a promise"
      : 'pass one object, such as { mode: "ephemeral" } or { version }';
  process.emitWarning(`${call} ignores the arguments after its options: ${advice}`, {
    code: "MENAGERIE_IGNORED_OPTION",
  });
}

function isFirst(warning: string): boolean {
  if (warned.has(warning) || warned.size >= WARNINGS_MAX) return false;
  warned.add(warning);
  return true;
}

/** Whether the value is a Stat or a Hold. The manual invites programs to pass these as options. */
export function isOwnResult(value: object): boolean {
  return ("czxid" in value && "aversion" in value) || "fencingToken" in value;
}
