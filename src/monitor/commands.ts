import { NOT_SERVING } from "../admin/not-serving.ts";
import type { Member } from "./member.ts";

/** The member runs, but has no quorum. */
export class NotServingError extends Error {}

/** Runs an admin command. Rejects if the member is unreachable or responds with an error. */
export async function queryCommand<T>(member: Member, command: string): Promise<T> {
  const text = await member.command(command);
  // Session ids have 64 bits, which JSON.parse would round.
  const response = JSON.parse(
    command === "connections" ? text.replace(/("session_id"\s*:\s*)(-?\d+)/g, '$1"$2"') : text,
  );
  if (response?.error === NOT_SERVING) throw new NotServingError(NOT_SERVING);
  if (response?.error !== null)
    throw new Error(String(response?.error ?? "the response is not from an AdminServer"));
  return response as T;
}

/** The member does not have this four-letter word on its whitelist. */
export class FourLetterWordRejectedError extends Error {}

/** Sends a four-letter word. Rejects if the member is unreachable or does not allow the word. */
export async function queryFourLetterWord(member: Member, word: string): Promise<string> {
  const text = await member.word(word);
  if (text.startsWith(`${word} is not executed`))
    throw new FourLetterWordRejectedError(`${word} is not in 4lw.commands.whitelist`);
  if (text === "") throw new Error("the connection was closed without an answer");
  return text;
}

/** Whether a text is ZooKeeper's response while it has no quorum. */
export function isNotServing(text: string): boolean {
  return text.startsWith(NOT_SERVING);
}

/** The lines of a text that have the form `key<separator>value`. */
export function pairsOf(text: string, separator: string): Map<string, string> {
  const pairs = new Map<string, string>();
  for (const line of text.split(/\r\n|\r|\n/)) {
    const at = line.indexOf(separator);
    if (at > 0) pairs.set(line.slice(0, at).trim(), line.slice(at + separator.length).trim());
  }
  return pairs;
}

/** A signed decimal or a hexadecimal 64-bit number, written as ZooKeeper writes ids. */
export function hexOf(value: string | number): string {
  return `0x${BigInt.asUintN(64, BigInt(value)).toString(16)}`;
}

/** For `catch`, where a missing response only leaves a gap on the page. */
export function ignoreFailure(): undefined {
  return undefined;
}
