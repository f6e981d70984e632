import { OpCode } from "../../protocol/opcode.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import { mix, PathKey } from "./path-table.ts";

const BITS_PER_ZNODE = 16;
const BITS_MAX = 2 ** 25;

/** The path under which a snapshot and the digest know a znode. That of the root is empty. */
export function storedPath(path: string): string {
  return path === "/" ? "" : path;
}

/** The stored path of a znode's parent, or undefined if it cannot have one. */
export function storedParent(path: string): string | undefined {
  const slash = path.lastIndexOf("/");
  return slash < 0 || path === "/" ? undefined : path.slice(0, slash);
}

/** The znodes that the txns of a series change, as a Bloom filter with one hash: it may include a few others. */
export class ChangedPaths {
  /** The sessions whose end deletes ephemerals that its txn does not list. */
  readonly unlistedSessions = new Set<string>();
  readonly #bits: Uint8Array;
  readonly #key = new PathKey();
  #setBits = 0;

  /** The memory of the filter for a tree with this many znodes. */
  static bytesFor(znodes: number): number {
    return Math.ceil(Math.min(BITS_MAX, Math.max(1, znodes) * BITS_PER_ZNODE) / 8);
  }

  constructor(znodes: number) {
    this.#bits = new Uint8Array(ChangedPaths.bytesFor(znodes));
  }

  /** A number that rises whenever something is added. */
  get version(): number {
    return this.#setBits + this.unlistedSessions.size;
  }

  /** Estimates how many znodes pass the filter, in a tree that has at most this many. */
  countAmong(znodes: number): number {
    return Math.min(znodes, Math.ceil(this.#setBits * (1.05 + znodes / (8 * this.#bits.length))));
  }

  has(key: PathKey): boolean {
    const bit = this.#bitOf(key);
    return (this.#bits[bit >>> 3]! & (1 << (bit & 7))) !== 0;
  }

  add(key: PathKey): void {
    if (this.has(key)) return;
    const bit = this.#bitOf(key);
    this.#bits[bit >>> 3]! |= 1 << (bit & 7);
    this.#setBits++;
  }

  /** Adds the znodes that a txn names, and the parents of those that it creates or deletes. */
  addTxn(body: TxnBody): void {
    if (body.type === OpCode.multi) {
      for (const part of body.txns) this.addTxn(part);
    } else if (body.type === OpCode.closeSession) {
      for (const path of body.paths2Delete ?? []) this.addTxn({ type: OpCode.delete, path });
    } else if ("path" in body && body.path !== null && body.type !== OpCode.check) {
      this.add(this.#key.of(storedPath(body.path)));
      const parent = "version" in body ? undefined : storedParent(body.path);
      if (parent !== undefined) this.add(this.#key.of(parent));
    }
  }

  #bitOf({ high, low }: PathKey): number {
    return (mix(high ^ low) >>> 0) % (8 * this.#bits.length);
  }
}
