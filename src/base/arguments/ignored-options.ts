import { literal } from "./wording.ts";

/** Bounds the memory and the output of a program that passes ever new names. */
const WARNINGS_MAX = 1000;

const warned = new Set<string>();

/** What to use instead of another library's option whose meaning is not certain enough to translate it. */
const ADVICE: ReadonlyMap<string, string> = new Map([
  ["timeout", "use deadlineMs, in milliseconds"],
  ["chroot", "append the path to the connect string, or call namespace"],
  ["namespace", "append the path to the connect string, or call namespace"],
  ["rejectUnauthorized", "use the TLS option server"],
  ["upsert", "call put"],
  ["orSetData", "call put"],
]);

/** Emits a process warning about an option that has no effect, once for each call and name. */
export function warnOfIgnored(call: string, name: string, reason: string): void {
  const key = `${call} ${name}`;
  if (warned.has(key) || warned.size >= WARNINGS_MAX) return;
  warned.add(key);
  process.emitWarning(`${call} ignores the option ${literal(name)}: ${ADVICE.get(name) ?? reason}`, {
    code: "MENAGERIE_IGNORED_OPTION",
  });
}

/** Whether the value is a Stat or a Hold. The manual invites programs to pass these as options. */
export function isOwnResult(value: object): boolean {
  return ("czxid" in value && "aversion" in value) || "fencingToken" in value;
}
