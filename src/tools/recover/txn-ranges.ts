import { Buffer } from "node:buffer";
import type { Zxid } from "../../protocol/zxid.ts";
import type { LogRecord } from "../../storage/log/log-format.ts";
import { FINGERPRINT_BYTES, type TxnRange } from "./member-report.ts";

/** Session, cxid, zxid, time and type. The rest of a record can differ between servers, which may omit the digest. */
const TXN_HEADER_BYTES = 32;

/** Collects the records of a log into ranges of consecutive zxids. */
export class TxnRanges {
  readonly #ranges: { readonly first: Zxid; last: Zxid; readonly hashes: number[] }[] = [];

  get last(): Zxid | undefined {
    return this.#ranges.at(-1)?.last;
  }

  add({ zxid, bytes }: LogRecord): void {
    const range = this.#ranges.at(-1);
    if (range !== undefined && zxid <= range.last) return;
    if (range !== undefined && zxid === range.last + 1) {
      range.last = zxid;
      range.hashes.push(headerHash(bytes));
    } else {
      this.#ranges.push({ first: zxid, last: zxid, hashes: [headerHash(bytes)] });
    }
  }

  result(): TxnRange[] {
    return this.#ranges.map(({ first, last, hashes }) => {
      const bytes = Buffer.alloc(hashes.length * FINGERPRINT_BYTES);
      for (const [at, hash] of hashes.entries()) bytes.writeInt32BE(hash, at * FINGERPRINT_BYTES);
      return { first, last, fingerprints: bytes.toString("base64") };
    });
  }
}

/** FNV-1a. */
function headerHash(bytes: Uint8Array): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = 0; at < TXN_HEADER_BYTES; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  return hash;
}
