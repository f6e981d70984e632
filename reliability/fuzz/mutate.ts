// Mutates known inputs into a new one.
import type { Rng } from "../../src/base/ports.ts";
import { joinRecords, splitRecords, texts } from "./target.ts";

/** The maximum input length, so that a large allocation is never justified by the size of its input. */
export const INPUT_BYTES_MAX = 16 * 1024;

const NUMBERS = [
  0,
  1,
  -1,
  -2,
  127,
  128,
  255,
  256,
  65_535,
  65_536,
  0xfffff,
  2 ** 21,
  2 ** 28,
  2 ** 31 - 1,
  -(2 ** 31),
];
const WORDS = texts(
  ..."\"'\\/%=:;,.*#[]{}()<>|&?@$ \t\r\n\0\ufeffß😀",
  ...`null true [] {} "" -1 0 0x 1.5 1e999 NaN 2147483648 9007199254740993 99999999999999999999 __proto__ constructor
    toString \\u \\ud800 %00 %ff \${ .. /zookeeper /zookeeper/quota /zookeeper/config`.split(/\s+/),
);

type Change = (input: Buffer, at: number, rng: Rng, other: Buffer) => Buffer;

const pick = <T>(all: readonly T[], rng: Rng): T => all[rng.below(all.length)]!;
const someLength = (rng: Rng): number => 1 + rng.below(2 << rng.below(7));

function replace(input: Buffer, at: number, length: number, by: Uint8Array): Buffer {
  return Buffer.concat([input.subarray(0, at), by, input.subarray(at + length)]);
}

function pieceOf(other: Buffer, rng: Rng): Buffer {
  const start = rng.below(other.length);
  return other.subarray(start, start + someLength(rng));
}

function int32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeInt32BE(value);
  return bytes;
}

/** Changes the next field that has a plausible length before it, and corrects that length. */
const changeField: Change = (input, from, rng, other) => {
  for (let at = from; at + 4 < input.length; at++) {
    const length = input.readInt32BE(at);
    if (length < 1 || at + 4 + length > input.length) continue;
    if (rng.below(6) === 0) return replace(input, at, 4 + length, int32(-rng.below(2)));
    const field = pick(CHANGES, rng)(input.subarray(at + 4, at + 4 + length), rng.below(length), rng, other);
    return replace(input, at, 4 + length, Buffer.concat([int32(field.length), field]));
  }
  return changeWord(input, from, rng, other);
};

/** Replaces a whole word or a quoted string, which keeps the syntax around it intact. */
const changeWord: Change = (input, at, rng, other) => {
  const word = rng.below(2) === 0 ? /(?<=\W)[\w.]+/ : /(?<=[:=])("[^"]*"|[^\s,}&]+)/;
  const found = word.exec(input.toString("latin1", at, at + 200));
  const borrowed = word.exec(pieceOf(other, rng).toString("latin1"));
  const by = borrowed === null ? pick(WORDS, rng) : Buffer.from(borrowed[0], "latin1");
  return replace(input, at + (found?.index ?? 0), found?.[0].length ?? 0, by);
};

const fetchRecord: Change = (input, at, rng, other) => {
  const records = splitRecords(input);
  if (records.length === 1) return replace(input, at, input.length, other.subarray(rng.below(other.length)));
  return joinRecords(
    records.toSpliced(rng.below(records.length + 1), rng.below(2), pick(splitRecords(other), rng)),
  );
};

const CHANGES: readonly Change[] = [
  (input, at, rng) => replace(input, at, 1, Uint8Array.of((input[at] ?? 0) ^ (1 << rng.below(8)))),
  (input, at, rng) => replace(input, at, 1, Uint8Array.of((input[at] ?? 0) + rng.below(17) - 8)),
  (input, at, rng) => replace(input, at, 1, rng.bytes(1)),
  (input, at, rng) => replace(input, at, 4, int32(pick(NUMBERS, rng))),
  (input, at, rng) =>
    replace(input, at, rng.below(4) === 0 ? input.length : someLength(rng), Buffer.alloc(0)),
  (input, at, rng) => replace(input, at, rng.below(2), pick(WORDS, rng)),
  (input, at, rng, other) => replace(input, at, 0, pieceOf(other, rng)),
  (input, at, rng) =>
    replace(input, at, 0, Buffer.allocUnsafe(someLength(rng) * someLength(rng)).fill(pick(WORDS, rng))),
  changeField,
  changeWord,
  fetchRecord,
];

/** Applies one to four changes to an input of `corpus`. */
export function mutate(corpus: readonly Buffer[], rng: Rng): Buffer {
  let input = pick(corpus, rng);
  for (let left = rng.below(1 + rng.below(4)); left >= 0; left--)
    input = pick(CHANGES, rng)(input, rng.below(input.length), rng, pick(corpus, rng));
  return input.subarray(0, INPUT_BYTES_MAX);
}
