import { Int64 } from "../../src/protocol/int64.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { encodeTxn } from "../../src/protocol/txn.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import { counterOf, epochOf, ZXID_ZERO, zxidToHex } from "../../src/protocol/zxid.ts";

/** A txn observed on a disk or on the network. */
export interface KnownTxn {
  readonly zxid: Zxid;
  readonly bytes: Uint8Array;
  /** The txn's predecessor in every history that contains it, or undefined if that is not yet known. */
  previous: Zxid | undefined;
}

/**
 * Tracks every txn that any server has logged, with its predecessor, and the chain of committed txns. Its methods
 * return contradictions as messages, which the calling checker reports.
 */
export class TxnHistory {
  readonly #txns = new Map<Zxid, KnownTxn>();
  readonly #committed: KnownTxn[] = [];
  readonly #committedZxids = new Set<Zxid>();
  /** For each epoch, the last txn of its leader's initial history. The zxid (epoch, 0) stands for that txn. */
  readonly #beginnings = new Map<number, Zxid>();
  #lastRestore = ZXID_ZERO;

  get(zxid: Zxid): KnownTxn | undefined {
    return this.#txns.get(zxid);
  }

  /** The committed txns, in order. */
  get committed(): readonly KnownTxn[] {
    return this.#committed;
  }

  /** The zxid of the last committed txn. */
  get tip(): Zxid {
    return this.#committed.at(-1)?.zxid ?? ZXID_ZERO;
  }

  /** The number of epochs that a leader started. */
  get epochs(): number {
    return this.#beginnings.size;
  }

  isCommitted(zxid: Zxid): boolean {
    return zxid === ZXID_ZERO || this.#committedZxids.has(zxid);
  }

  /** Whether the txn is uncommitted and a later epoch has started from a history without it. */
  hasComeToNothing(zxid: Zxid): boolean {
    if (this.isCommitted(zxid)) return false;
    return [...this.#beginnings].some(([epoch, last]) => epoch > epochOf(zxid) && last < zxid);
  }

  /** Records that an epoch starts from a history ending at `lastZxid`. Returns a message if that is a contradiction. */
  begin(epoch: number, lastZxid: Zxid): string | undefined {
    const last = this.resolve(lastZxid);
    if (last === undefined) return undefined;
    const known = this.#beginnings.get(epoch);
    if (known === undefined) this.#beginnings.set(epoch, last);
    if (known === undefined || known === last) return undefined;
    return `epoch ${epoch} begins behind ${show(last)} and behind ${show(known)}`;
  }

  /** Records a restore. In the history it takes the place of a txn that changes nothing (decision 43). */
  addRestore(zxid: Zxid, previous: Zxid | undefined): string | undefined {
    const header = { clientId: Int64.ZERO, cxid: 0, zxid, time: 0, type: OpCode.error };
    if (zxid > this.#lastRestore) this.#lastRestore = zxid;
    return this.add(
      zxid,
      previous,
      encodeTxn({ header, body: { type: OpCode.error, err: 0 }, digest: undefined }),
    );
  }

  /** Whether a restore may have undone this txn. Clients are not notified of that. */
  isRestoredSince(zxid: Zxid): boolean {
    return this.#lastRestore > zxid;
  }

  /** Maps (epoch, 0) to the last txn before that epoch. Any other zxid maps to itself. */
  resolve(zxid: Zxid): Zxid | undefined {
    if (zxid === ZXID_ZERO || counterOf(zxid) > 0) return zxid;
    return this.#beginnings.get(epochOf(zxid));
  }

  /** Records that a server has this txn. Returns a message if it contradicts an earlier observation. */
  add(zxid: Zxid, previous: Zxid | undefined, bytes: Uint8Array): string | undefined {
    const usable = previous === undefined ? undefined : this.resolve(previous);
    const known = this.#txns.get(zxid);
    if (known === undefined) {
      this.#txns.set(zxid, { zxid, bytes: Buffer.from(bytes), previous: usable });
      return undefined;
    }
    if (!isEqual(known.bytes, bytes)) return `two different txns have zxid ${show(zxid)}`;
    if (usable === undefined) return undefined;
    known.previous ??= usable;
    if (known.previous === usable) return undefined;
    return `${show(zxid)} is behind ${show(usable)} here and behind ${show(known.previous)} elsewhere`;
  }

  /**
   * Commits all txns up to `upTo`. Returns the newly committed txns, or a message if that contradicts earlier commits.
   */
  commit(upTo: Zxid): readonly KnownTxn[] | string {
    const zxid = this.resolve(upTo);
    if (zxid === undefined || this.isCommitted(zxid)) return [];
    if (zxid < this.tip) {
      return `${show(zxid)} is said to be committed, but is not among those committed up to ${show(this.tip)}`;
    }
    const chain: KnownTxn[] = [];
    for (let at = zxid; at !== this.tip;) {
      const txn = this.#txns.get(at);
      if (txn === undefined)
        return `${show(zxid)} is said to be committed, but nobody ever logged ${show(at)}`;
      chain.push(txn);
      const previous = txn.previous ?? this.#counted(at);
      if (previous === undefined || previous < this.tip) {
        const behind = previous === undefined ? "an unknown txn" : show(previous);
        return `${show(zxid)} is committed with ${show(at)} behind ${behind}: ${show(this.tip)}, committed before, is lost`;
      }
      at = previous;
    }
    chain.reverse();
    for (const txn of chain) {
      this.#committed.push(txn);
      this.#committedZxids.add(txn.zxid);
    }
    return chain;
  }

  /** Infers a txn's predecessor from its zxid, for when no log has shown it. */
  #counted(zxid: Zxid): Zxid | undefined {
    return counterOf(zxid) > 1 ? ((zxid - 1) as Zxid) : this.#beginnings.get(epochOf(zxid));
  }
}

/** Formats a zxid as its epoch and counter in hexadecimal, such as `1:2a`. */
export function show(zxid: Zxid): string {
  return zxid < 0 ? zxidToHex(zxid) : `${epochOf(zxid).toString(16)}:${counterOf(zxid).toString(16)}`;
}

function isEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
