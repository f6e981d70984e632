// What a fuzz target is, and the helpers that targets share.

/** One parser of untrusted bytes. */
export interface Target {
  /** Valid inputs, from which all others are derived. */
  readonly seeds: readonly Uint8Array[];
  /** The errors with which the parser rejects an input. Any other error is a crash. */
  readonly rejections?: readonly (abstract new (
    ...args: never[]
  ) => Error)[];
  read(input: Buffer): unknown;
  close?(): Promise<void>;
}

/** Thrown by a target whose parser has no error class of its own, so that a rejected seed is detected. */
export class Refused extends Error {}

/** Whether `read` returns without an error. Used to select valid seeds. */
export function isAccepted(read: () => unknown): boolean {
  try {
    read();
    return true;
  } catch {
    return false;
  }
}

/**
 * Separates the records of one input. A target adds lengths and checksums to the records itself, since hardly any
 * changed input would get past them otherwise.
 */
export const SEPARATOR = Buffer.from("\n~~\n");

/** Joins several records into one input. */
export function joinRecords(records: readonly Uint8Array[]): Buffer {
  return Buffer.concat(records.flatMap((record) => [SEPARATOR, record]).slice(1));
}

/** The inverse of {@link joinRecords}. */
export function splitRecords(input: Buffer): Buffer[] {
  const records: Buffer[] = [];
  let start = 0;
  for (let end = input.indexOf(SEPARATOR); end >= 0; end = input.indexOf(SEPARATOR, start)) {
    records.push(input.subarray(start, end));
    start = end + SEPARATOR.length;
  }
  return [...records, input.subarray(start)];
}

/** Splits an input in two, as a network may. The split point depends only on the input. */
export function inTwoChunks(input: Buffer): Buffer[] {
  const at = ((input.at(-1) ?? 0) + 7) % (input.length + 1);
  return [input.subarray(0, at), input.subarray(at)].filter(({ length }) => length > 0);
}

/** `chunks` as a stream. */
export async function* streamOf(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks;
}

/** Each text as UTF-8. */
export const texts = (...all: string[]): Buffer[] => all.map((text) => Buffer.from(text));
