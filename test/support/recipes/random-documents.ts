// JSON documents as another language writes them. The model uses none of the product's code.
import type { Rng } from "../../../src/base/ports.ts";

/** A number with its exact digits. */
export class Digits {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type Document = null | boolean | string | Digits | Document[] | { [name: string]: Document };

const STRINGS = ["", "text", '"9007199254740993"', "a\\", "},{:[", "张三", "\u2028", "$&"];
const NAMES = ["a", "b", "payload", "0", '"', "toJSON", "9007199254740993"];

export const oneOf = <T>(rng: Rng, all: readonly T[]): T => all[rng.below(all.length)]!;
const digits = (rng: Rng, count: number): string =>
  Array.from({ length: count }, () => rng.below(10)).join("");

/** A number that may be read as a JavaScript number, although most of them would be written differently. */
export function randomNumber(rng: Rng): Digits {
  const whole = `${oneOf(rng, ["", "-"])}${1 + rng.below(9)}${digits(rng, rng.below(15))}`;
  return new Digits(whole + oneOf(rng, ["", ".00", `.${digits(rng, 20)}1`, "E+2", "e-400"]));
}

/** An integer of 18 or 19 digits. A number prints at most 17 significant ones. */
export function randomLongId(rng: Rng): Digits {
  return new Digits(`${oneOf(rng, ["", "-"])}${1 + rng.below(9)}${digits(rng, 16 + rng.below(2))}7`);
}

export function randomDocument(rng: Rng, depth = 3): Document {
  const kind = rng.below(depth === 0 ? 4 : 7);
  if (kind < 4)
    return [randomNumber(rng), randomNumber(rng), oneOf(rng, STRINGS), oneOf(rng, [null, true])][kind]!;
  const parts = Array.from({ length: rng.below(4) }, () => randomDocument(rng, depth - 1));
  return kind === 4 ? parts : Object.fromEntries(parts.map((part) => [oneOf(rng, NAMES), part]));
}

/** Puts `part` at a random depth, beside what `filler` returns. */
export function nest<T>(rng: Rng, part: T, filler: () => T): T {
  let whole: unknown = part;
  for (let level = rng.below(3); level > 0; level--)
    whole = rng.below(2) === 0 ? [filler(), whole] : { first: filler(), inner: whole };
  return whole as T;
}

/** Writes a document with its keys sorted, and with `gap` around its punctuation. */
export function textOf(document: Document, gap = ""): string {
  if (document instanceof Digits) return document.text;
  if (typeof document !== "object" || document === null) return JSON.stringify(document);
  if (Array.isArray(document)) return `[${document.map((part) => textOf(part, gap)).join(`,${gap}`)}]`;
  const members = Object.keys(document)
    .sort()
    .map((name) => `${JSON.stringify(name)}${gap}:${gap}${textOf(document[name]!, gap)}`);
  return `{${gap}${members.join(`,${gap}`)}${gap}}`;
}

/** The value that a program should get, with bigints for long integers. */
export function programValueOf(document: Document): unknown {
  if (document instanceof Digits)
    return /^-?\d{18,}$/.test(document.text) ? BigInt(document.text) : Number(document.text);
  if (typeof document !== "object" || document === null) return document;
  if (Array.isArray(document)) return document.map(programValueOf);
  return Object.fromEntries(Object.entries(document).map(([name, part]) => [name, programValueOf(part)]));
}

/** Parses JSON so that two results are equal only if their numbers have the same digits. */
export function withDigits(json: string): unknown {
  const quoted = json.replace(/"(?:[^"\\]|\\.)*"|[-\d][-+.\deE]*/g, (token) =>
    token.startsWith('"') ? token : `{"digits":"${token}"}`,
  );
  return JSON.parse(quoted);
}
