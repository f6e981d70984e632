import { Readable } from "node:stream";
import { inChunks } from "../chunks.ts";

/** How many characters of a response are produced in one event-loop turn. */
const CHUNK_CHARS = 16 * 1024;

/**
 * Turns `pieces` into a UTF-8 response body. A short body is a buffer, so that the response has a length. A long one is
 * a stream that produces at most one chunk per event-loop turn, as fast as the client reads.
 */
export function responseBody(pieces: Iterable<string>, nextTurn: () => Promise<void>): Buffer | Readable {
  const chunks = inChunks(pieces, CHUNK_CHARS);
  const first = chunks.next();
  if (first.done) return Buffer.alloc(0);
  const second = chunks.next();
  if (second.done) return Buffer.from(first.value);
  return Readable.from(paced([first.value, second.value], chunks, nextTurn), { objectMode: false });
}

async function* paced(
  made: readonly string[],
  rest: Iterable<string>,
  nextTurn: () => Promise<void>,
): AsyncIterable<string> {
  yield* made;
  for (const chunk of rest) {
    yield chunk;
    await nextTurn();
  }
}
