import { Buffer } from "node:buffer";
import type { ACL } from "../../../protocol/records/data.ts";

/** The fixed size of an ACL entry: the permissions, and the length prefixes of its scheme and id. */
const ENTRY_BYTES = 12;

/**
 * The largest ratio of a txn's size to its request's, ignoring ACLs. Txns add sequence suffixes, counters and multi
 * headers.
 */
const GROWTH = 1.75;

/** The size reserved for a txn's header, digest and element counts. */
const FRAME_BYTES = 64;

/** The size of a delete inside a multi, without its path. */
const DELETE_BYTES = 12;

/** The most znodes that recursive deletes remove in one txn. It bounds the pause in which each server applies it. */
export const REMOVALS_MAX = 10_000;

/** After this many outstanding changes have been searched for one txn, no further search begins. */
const SCANNED_MAX = 200_000;

/**
 * Keeps each txn small enough to be read back. Servers reject log records larger than `jute.maxbuffer` plus the extra
 * size, so writing one would prevent every later startup (ZOOKEEPER-4306).
 *
 * A request is bounded by the frame limit, but three things can make its txn much larger: `auth` ACL entries, which
 * expand to one entry per identity of the connection, the list of a closing session's ephemeral znodes, and recursive
 * deletes.
 */
export class TxnBudget {
  /** The largest record that every server can read. */
  readonly #recordBytesMax: number;
  #bytesLeft = 0;
  #removalsLeft = 0;
  #removalBytesLeft = 0;
  #scanned = 0;

  constructor(recordBytesMax: number) {
    this.#recordBytesMax = recordBytesMax;
  }

  /** Resets the budget for a request of `frameBytes` bytes. */
  start(frameBytes: number): void {
    this.#bytesLeft = this.#recordBytesMax - FRAME_BYTES - frameBytes * GROWTH;
    this.#removalsLeft = REMOVALS_MAX;
    // Half is about `jute.maxbuffer`, which even a member without the extra size can read.
    this.#removalBytesLeft = this.#recordBytesMax / 2 - FRAME_BYTES;
    this.#scanned = 0;
  }

  /** How many more znodes the txn may delete recursively. */
  get removalsLeft(): number {
    return this.#removalsLeft;
  }

  /** Charges one znode of a recursive delete to the budget. Returns whether it fits. */
  hasRoomForRemoval(path: string): boolean {
    const bytes = DELETE_BYTES + Buffer.byteLength(path);
    this.#bytesLeft -= bytes;
    this.#removalBytesLeft -= bytes;
    return --this.#removalsLeft >= 0 && this.#bytesLeft >= 0 && this.#removalBytesLeft >= 0;
  }

  /** Charges a search through `count` outstanding changes, which each operation of a multi could repeat. */
  hasRoomForScan(count: number): boolean {
    const isWithinBudget = this.#scanned < SCANNED_MAX;
    this.#scanned += count;
    return isWithinBudget;
  }

  /** Charges `fixed`, the expanded form of the request's `acl`, to the budget. Returns whether it fits. */
  hasRoomForAcl(acl: readonly ACL[] | null, fixed: readonly ACL[]): boolean {
    if (acl?.some((entry) => entry.id.scheme === "auth") !== true) return true;
    for (const { id } of fixed) {
      this.#bytesLeft -= ENTRY_BYTES + (id.scheme?.length ?? 0) * 3 + (id.id?.length ?? 0) * 3;
    }
    return this.#bytesLeft >= 0;
  }

  /** How many characters a list of `count` paths may have in a txn. */
  listCharsMax(count: number): number {
    return (this.#recordBytesMax - FRAME_BYTES - 4 * count) / 3;
  }

  /** Collects the paths, or returns null as soon as a txn that lists them would exceed the size limit. */
  listIfRoom(paths: Iterable<string>): string[] | null {
    const listed: string[] = [];
    let chars = 0;
    for (const path of paths) {
      chars += path.length;
      if (chars > this.listCharsMax(listed.push(path))) return null;
    }
    return listed;
  }
}
