import { oneLineJson } from "./text.ts";

const PIECE_CHARACTERS = 64 * 1024;

/** A line of JSON for plain data. Long strings in its fields come in pieces, so that no step blocks a server. */
export function* jsonLinePieces(value: unknown, ending = "\n"): Generator<string, void> {
  if (!hasLongString(value)) yield oneLineJson(value) + ending;
  else if (typeof value === "string") {
    yield '"';
    // A divided surrogate pair becomes two escapes, which JSON reads as one character.
    for (let at = 0; at < value.length; at += PIECE_CHARACTERS)
      yield oneLineJson(value.slice(at, at + PIECE_CHARACTERS)).slice(1, -1);
    yield `"${ending}`;
  } else {
    const fields = Object.entries(value).filter(([, field]) => field !== undefined);
    for (const [index, [name, field]] of fields.entries()) {
      yield `${index === 0 ? "{" : ","}${oneLineJson(name)}:`;
      yield* jsonLinePieces(field, "");
    }
    yield `}${ending}`;
  }
}

function hasLongString(value: unknown): value is string | object {
  if (typeof value === "string") return value.length > PIECE_CHARACTERS;
  return value?.constructor === Object && Object.values(value).some(hasLongString);
}
