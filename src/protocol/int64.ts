import { type Schema, typed } from "../base/arguments/index.ts";
import { shareIdentity } from "../base/share-identity.ts";

const hexDigits: Schema<string> = typed(
  "1 to 16 hex digits, with or without 0x in front",
  (value) => typeof value === "string" && /^(0x)?[0-9a-f]{1,16}$/i.test(value),
);

/**
 * A signed 64-bit integer as two 32-bit halves, immutable. Used where all 64 bits matter and a double would
 * lose some: session ids, ephemeral owners, tree digests. BigInt is kept off the hot path (decision 2).
 * Compare with {@link equals} or by {@link key}, never with `===`.
 */
export class Int64 {
  static {
    shareIdentity(Int64, "Int64");
  }

  /** Zero. As a session id, it means "no session". */
  static readonly ZERO: Int64 = new Int64(0, 0);

  /** High 32 bits, signed. */
  readonly hi: number;
  /** Low 32 bits, as a signed int32. */
  readonly lo: number;
  #key: string | undefined;

  constructor(hi: number, lo: number) {
    this.hi = hi | 0;
    this.lo = lo | 0;
  }

  /** Converts a positive or negative integer. The result is exact within ±2^53. */
  static fromNumber(value: number): Int64 {
    return new Int64(Math.floor(value / 0x1_0000_0000), value >>> 0);
  }

  /** Converts a bigint, keeping its low 64 bits. */
  static fromBigInt(value: bigint): Int64 {
    return new Int64(Number(BigInt.asIntN(32, value >> 32n)), Number(BigInt.asIntN(32, value)));
  }

  /** Parses 1 to 16 hex digits, with or without `0x`. @throws MisuseError for any other text */
  static fromHex(text: string): Int64 {
    hexDigits.check(text, "Int64.fromHex", "text");
    return Int64.fromBigInt(BigInt.asIntN(64, BigInt(/^0x/i.test(text) ? text : `0x${text}`)));
  }

  /** Whether both are the same number. */
  equals(other: Int64): boolean {
    return this.hi === other.hi && this.lo === other.lo;
  }

  /** Whether it is 0. */
  isZero(): boolean {
    return this.hi === 0 && this.lo === 0;
  }

  /** Lower-case hex without leading zeros or `0x`, like Java's Long.toHexString. It is suitable as a Map key. */
  get key(): string {
    let key = this.#key;
    if (key === undefined) {
      const low = (this.lo >>> 0).toString(16);
      key = this.hi === 0 ? low : (this.hi >>> 0).toString(16) + low.padStart(8, "0");
      this.#key = key;
    }
    return key;
  }

  /** Signed value as a double; exact only within ±2^53. */
  toNumber(): number {
    return this.hi * 0x1_0000_0000 + (this.lo >>> 0);
  }

  /** Returns the exact signed value. */
  toBigInt(): bigint {
    return (BigInt(this.hi) << 32n) | BigInt(this.lo >>> 0);
  }

  /** Returns {@link key} prefixed with `0x`, the format of session ids in logs and four-letter words. */
  toString(): string {
    return `0x${this.key}`;
  }

  /** The JSON form. `hex` is {@link toString}; `hi` and `lo` are there for programs that store and restore them. */
  toJSON(): { hex: string; hi: number; lo: number } {
    return { hex: this.toString(), hi: this.hi, lo: this.lo };
  }

  /** @internal Makes `console.log` print {@link toString}. */
  [Symbol.for("nodejs.util.inspect.custom")](): string {
    return this.toString();
  }
}
