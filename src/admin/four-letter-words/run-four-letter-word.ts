import type { AdminView, ListingCaller } from "../admin-view.ts";
import { inChunks } from "../chunks.ts";
import { NOT_SERVING } from "../not-serving.ts";
import { rejectionOf } from "./whitelist.ts";
import type { FourLetterWord, WordResponse } from "./word.ts";
import { FOUR_LETTER_WORDS, type WordName } from "./word-table.ts";

/**
 * The size of a chunk in characters. After each chunk, other work gets a turn. Each chunk counts as one sent packet, so
 * the size is the same as Apache's.
 */
const CHUNK_CHARS = 8 * 1024;

export interface FourLetterWordOptions {
  /** Made once, at start, by `whitelistOf`. */
  readonly whitelist: ReadonlySet<string>;
  /** Resolves one event-loop turn later, so that a long response does not keep requests waiting. */
  readonly nextTurn: () => Promise<void>;
  /** By default, the caller has no identity. */
  readonly caller?: ListingCaller;
}

/** Sends the next part of the response as UTF-8. If it returns a promise, the next part must wait for it. */
export type WriteChunk = (chunk: string) => void | Promise<void>;

/** Returns how many bytes must follow `word` before it can run: 8 for `stmk` if that is allowed, and otherwise 0. */
export function argumentBytesOf(word: string, whitelist: ReadonlySet<string>): number {
  return whitelist.has(word) ? (wordNamed(word)?.argumentBytes ?? 0) : 0;
}

/**
 * Runs one four-letter word and resolves when the whole response has been written. The caller then closes the
 * connection.
 *
 * `word` comes from `fourLetterWordOf`, and `argument` holds the {@link argumentBytesOf} bytes after it. If the client
 * closed the connection before sending them all, the response is empty, as in Apache. Rejects if the view throws.
 */
export async function runFourLetterWord(
  word: string,
  argument: Uint8Array,
  view: AdminView,
  options: FourLetterWordOptions,
  write: WriteChunk,
): Promise<void> {
  if (!options.whitelist.has(word)) return write(rejectionOf(word));
  const entry = wordNamed(word);
  if (entry === undefined || argument.length < (entry.argumentBytes ?? 0)) return;
  const notServing = entry.whileNotServing === "line" ? `${NOT_SERVING}\n` : NOT_SERVING;
  const response =
    entry.whileNotServing === "responds" || view.isServing()
      ? await entry.respond(view, argument, options.caller ?? { credentials: [] })
      : [notServing];
  for (const chunk of inChunks(concatenated(response, entry.appendix?.(view) ?? []), CHUNK_CHARS)) {
    await write(chunk);
    if (chunk.length >= CHUNK_CHARS) await options.nextTurn();
  }
}

function* concatenated(...parts: readonly WordResponse[]): WordResponse {
  for (const part of parts) yield* part;
}

function wordNamed(word: string): FourLetterWord | undefined {
  return Object.hasOwn(FOUR_LETTER_WORDS, word) ? FOUR_LETTER_WORDS[word as WordName] : undefined;
}
