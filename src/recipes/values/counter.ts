import { checkNoSurplus, type OptionsOf, oneOf, options } from "../../base/arguments/index.ts";
import { isRounded } from "../../base/values/json-text.ts";
import { type Client, InvalidDataError, MisuseError } from "../../client/index.ts";
import { checkClientAndPath, number } from "../shared/argument-schemas.ts";
import type { ValueCodec } from "../shared/codecs.ts";
import { WAIT, type WaitOptions } from "../shared/deadline.ts";
import { REPORTS } from "../shared/report.ts";
import { textOf, utf8 } from "../shared/znode-path.ts";
import { SharedValue } from "./shared-value.ts";

export const COUNTER = options({
  /** The value to start from if the znode does not exist yet. Default: 0. */
  initial: number.default(0),
  /**
   * The storage format. "kazoo" is decimal text, as in kazoo's Counter. "curator" is 4 big-endian bytes, as in
   * Curator's SharedCount and DistributedAtomicInteger, and in kazoo's Counter with `support_curator`. Default:
   * "kazoo".
   */
  layout: oneOf("kazoo", "curator").default("kazoo"),
  ...REPORTS.fields,
});
/** Options for {@link Counter}. */
export interface CounterOptions extends OptionsOf<typeof COUNTER> {}

/** The values before and after an atomic update. */
export interface Counted<N = number> {
  /** The value immediately before the update. */
  readonly before: N;
  /** The value immediately after the update. */
  readonly after: N;
}

const DECIMAL: ValueCodec<number> = {
  encode: (value) => utf8(String(value)),
  decode: (data) => {
    const text = textOf(data);
    const value = Number(text);
    // Earlier releases could store an infinite sum, which `set` must be able to replace.
    if (text.trim() === "" || Number.isNaN(value))
      throw new MisuseError(
        `${JSON.stringify(text)} is not a decimal counter: was it written with the other layout?`,
      );
    if (/^\s*[+-]?\d+\s*$/.test(text) && isRounded(text.replace(/[\s+]/g, "")))
      throw new InvalidDataError(`the counter ${text} would be rounded: read it with getText`, "");
    return value;
  },
};

const INT32: ValueCodec<number> = {
  encode: (value) => {
    if (value !== (value | 0))
      throw new MisuseError(`the counter would be ${value}: it must fit in a signed 32-bit integer`);
    const out = new Uint8Array(4);
    new DataView(out.buffer).setInt32(0, value);
    return out;
  },
  decode: (data) => view(data, 4).getInt32(0),
};

/** Encodes a signed 64-bit integer as 8 big-endian bytes. @internal */
export const INT64: ValueCodec<bigint> = {
  encode: (value) => {
    if (BigInt.asIntN(64, value) !== value)
      throw new MisuseError(`the number would be ${value}: it must fit in a signed 64-bit integer`);
    const out = new Uint8Array(8);
    new DataView(out.buffer).setBigInt64(0, value);
    return out;
  },
  decode: (data) => view(data, 8).getBigInt64(0),
};

/** @throws MisuseError if the sum overflows, or if that of two integers would be rounded */
function sumOf(value: number, step: number): number {
  const sum = value + step;
  const areIntegers = Number.isInteger(value) && Number.isInteger(step);
  // The stored text has only the digits that identify a number, so from 2^53 on it can be another integer than the sum.
  const isExact = (exact: bigint): boolean => BigInt(sum) === exact && !isRounded(String(exact));
  if (Number.isFinite(sum) && (!areIntegers || isExact(BigInt(value) + BigInt(step)))) return sum;
  throw new MisuseError(`the counter cannot hold ${value} + ${step} exactly: use AtomicLong beyond 2^53`);
}

function view(data: Uint8Array, length: number): DataView {
  if (data.length !== length)
    throw new MisuseError(
      `the number has ${data.length} bytes, not ${length}: was it written with the other layout?`,
    );
  return new DataView(data.buffer, data.byteOffset, length);
}

/**
 * A counter that many processes can increment and decrement. Updates use the znode's version for optimistic locking, so
 * none is lost.
 *
 * Layout: the persistent znode `<path>` stores the number as decimal text or as 4 bytes.
 * @example
 * ```ts
 * const visits = new Counter(zk, "/counters/visits");
 * await visits.add(1);
 * console.log(await visits.get());
 * ```
 */
export class Counter {
  /** The path of the znode that stores the counter. */
  readonly path: string;
  readonly #value: SharedValue<number>;

  constructor(client: Client, path: string, options: CounterOptions = {}) {
    checkNoSurplus("Counter", arguments, 3);
    checkClientAndPath("Counter", client, path);
    const { initial, layout } = COUNTER.read(options, "Counter");
    this.path = path;
    this.#value = new SharedValue(client, path, initial, layout === "curator" ? INT32 : DECIMAL);
  }

  /** Resolves with the count as the connected server sees it. Creates the znode if it is missing. */
  async get(options: WaitOptions = {}): Promise<number> {
    checkNoSurplus("Counter.get", arguments, 1);
    return (await this.#value.get(WAIT.validate(options, "Counter.get"))).value;
  }

  /**
   * Atomically adds `step`, which may be negative, and resolves with the old and new values.
   * @throws ConnectionError with `outcome: "unknown"` if the reply was lost and the version has changed since
   */
  async add(step: number, options: WaitOptions = {}): Promise<Counted> {
    checkNoSurplus("Counter.add", arguments, 2);
    number.check(step, "Counter.add", "step");
    const provided = WAIT.validate(options, "Counter.add");
    const { before, after } = await this.#value.update((value) => sumOf(value, step), provided);
    return { before: before.value, after: after.value };
  }

  /** Sets the count unconditionally. */
  async set(value: number, options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("Counter.set", arguments, 2);
    number.check(value, "Counter.set", "value");
    await this.#value.set(value, WAIT.validate(options, "Counter.set"));
  }
}
