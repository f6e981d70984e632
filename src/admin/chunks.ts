/** Joins the pieces of a response into chunks of at least `chars` characters. The last one may be shorter. */
export function* inChunks(pieces: Iterable<string>, chars: number): Generator<string, void> {
  let chunk = "";
  for (const piece of pieces) {
    chunk += piece;
    if (chunk.length >= chars) {
      yield chunk;
      chunk = "";
    }
  }
  if (chunk !== "") yield chunk;
}
