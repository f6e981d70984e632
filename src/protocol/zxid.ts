import { type Schema, typed } from "../base/arguments/index.ts";

/**
 * This is the only file that knows the layout of a zxid: the epoch in the high 32 bits and a counter in the low 32.
 *
 * A zxid is held in a double, which is exact below 2^53, that is, for epochs below 2^21. Reaching that would take four
 * years of one election per minute. A larger zxid from a peer or a disk causes an explicit error instead of being
 * rounded (decision 2).
 */
declare const zxidBrand: unique symbol;
/** A transaction id. Later transactions have greater zxids. At run time it is an ordinary number. */
export type Zxid = number & { readonly [zxidBrand]: true };

const TWO_32 = 0x1_0000_0000;

/** Highest epoch that a double holds exactly together with its counter. */
export const EPOCH_MAX = 0x1f_ffff;
export const COUNTER_MAX = 0xffff_ffff;
export const ZXID_ZERO = 0 as Zxid;
/** "No usable state": a server with this zxid does not vote with its data (storage-formats 3.7). */
export const ZXID_NONE = -1 as Zxid;

export function makeZxid(epoch: number, counter: number): Zxid {
  return (epoch * TWO_32 + counter) as Zxid;
}

/** Combines the two wire halves. The result is exact for epochs up to {@link EPOCH_MAX}; see {@link isExactZxid}. */
export function zxidFromHalves(hi: number, lo: number): Zxid {
  return (hi * TWO_32 + (lo >>> 0)) as Zxid;
}

export function isExactZxid(zxid: Zxid): boolean {
  return Number.isSafeInteger(zxid);
}

export function zxidHigh(zxid: Zxid): number {
  return Math.floor(zxid / TWO_32) | 0;
}

export function zxidLow(zxid: Zxid): number {
  return zxid >>> 0;
}

export const epochOf: (zxid: Zxid) => number = zxidHigh;
export const counterOf: (zxid: Zxid) => number = zxidLow;

/** Returns the next zxid in the same epoch. The caller must ensure that the counter is not exhausted. */
export function nextZxid(zxid: Zxid): Zxid {
  return (zxid + 1) as Zxid;
}

/** Whether `next` may directly follow `last`: it is next in the epoch, or first in a later one (invariant S16). */
export function follows(last: Zxid, next: Zxid): boolean {
  return next === last + 1 || (epochOf(next) > epochOf(last) && counterOf(next) === 1);
}

// Accepts even zxids too large to be exact, because the errors that reject them need to print them.
const aZxid: Schema<Zxid> = typed("a whole number", Number.isInteger);

/**
 * Formats a zxid as lower-case hex without `0x`, for file names and logs. A negative value is shown as 64-bit two's
 * complement, as in Java.
 */
export function zxidToHex(zxid: Zxid): string {
  aZxid.check(zxid, "zxidToHex", "zxid");
  return zxid >= 0 ? zxid.toString(16) : BigInt.asUintN(64, BigInt(zxid)).toString(16);
}

/** Formats a zxid for messages: {@link zxidToHex} prefixed with `0x`. */
export function zxidText(zxid: Zxid): string {
  return `0x${zxidToHex(zxid)}`;
}

/** Parses hex digits such as those in `log.<hex>`. Returns undefined if they are not a zxid. */
export function zxidFromHex(text: string): Zxid | undefined {
  if (!/^[0-9a-fA-F]{1,16}$/.test(text)) return undefined;
  return Number(BigInt.asIntN(64, BigInt(`0x${text}`))) as Zxid;
}
