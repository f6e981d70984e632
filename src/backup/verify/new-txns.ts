import { crc32 } from "node:zlib";
import { DIGEST_VERSION, type LoggedTxn } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { DigestVerdict } from "../../storage/snapshot/snapshot-port.ts";
import type { Txns } from "../format/txn-stream.ts";
import { mix } from "./path-table.ts";

/**
 * The txns that are to continue a series. They are read several times instead of being kept, so each reading must have
 * the same checksum: what is stored is then what was verified.
 */
export class NewTxns {
  /** The number of txns that the source has yielded in the first reading. */
  count = 0;
  /** Why they could not be read. */
  failure: unknown;
  readonly #read: () => Txns;
  #checksum: number | undefined;

  constructor(read: () => Txns) {
    this.#read = read;
  }

  /** Passes each txn to `use`. A failure of the source is kept, because it says nothing about the stored backups. */
  async replay(use: (bytes: Uint8Array) => void): Promise<void> {
    if (this.failure !== undefined && this.count === 0) return;
    let isUsing = false;
    try {
      for await (const bytes of this.read()) {
        isUsing = true;
        use(bytes);
        isUsing = false;
      }
    } catch (error) {
      if (isUsing) throw error;
      this.failure ??= error;
    }
  }

  /** Yields the txns, and throws at the end if they are not those of the first complete reading. */
  async *read(): Txns {
    let checksum = 0;
    let count = 0;
    for await (const bytes of this.#read()) {
      checksum = crc32(bytes, checksum);
      this.count = Math.max(this.count, ++count);
      yield bytes;
    }
    this.#checksum ??= checksum;
    if (checksum !== this.#checksum || count !== this.count)
      throw new Error("the txns of the source changed while they were being backed up");
  }
}

/**
 * Compares the tree after each new txn with the digest in that txn. No shard knows the digest of the whole tree, so
 * each adds its part to a weighted sum of the differences, modulo 2^32. That sum is 0 if all txns agree.
 */
export class DigestComparison {
  /** The first txn that has a digest. */
  first: { readonly zxid: Zxid; readonly index: number } | undefined;
  #shardsLeft: number;
  #firstDifference = 0;
  #laterDifferences = 0;

  constructor(shards: number) {
    this.#shardsLeft = shards;
  }

  /** It is unknown if the source has failed before every shard has seen that txn. */
  get firstVerdict(): DigestVerdict {
    if (this.#shardsLeft > 0) return "unknown";
    return this.#firstDifference === 0 ? "agrees" : "differs";
  }

  get laterAgree(): boolean {
    return this.#laterDifferences === 0;
  }

  get allAgree(): boolean {
    return this.firstVerdict !== "differs" && this.laterAgree;
  }

  /** Adds the low half of a shard's digest after the txn with this index. */
  add({ header, digest }: LoggedTxn, index: number, shard: number, shardDigest: number): void {
    if (digest?.version !== DIGEST_VERSION) return;
    this.first ??= { zxid: header.zxid, index };
    const difference = shardDigest - (shard === 0 ? digest.treeDigest.lo : 0);
    if (index === this.first.index) {
      this.#firstDifference = (this.#firstDifference + difference) | 0;
      this.#shardsLeft--;
    } else this.#laterDifferences = (this.#laterDifferences + Math.imul(difference, mix(index) | 1)) | 0;
  }
}
