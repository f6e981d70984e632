import type { MemoryClaim } from "../../base/working-memory.ts";
import { PathCharacters } from "../../core/tree/path-charsets.ts";
import { decodeTxn, type LoggedTxn } from "../../protocol/txn.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { SnapshotDecoder } from "../../storage/snapshot/snapshot-decoder.ts";
import type { BackupArchive, Part } from "../backup-archive.ts";
import { damaged } from "../backup-rejected-error.ts";
import { type Creation, mismatchOf, type Totals } from "../checkpoint.ts";
import { decodingError } from "../decoding-error.ts";
import { decodeTxns } from "../format/txn-stream.ts";
import { FIELD_BYTES_MAX } from "../snapshot-stream.ts";
import { ChangedPaths } from "./changed-paths.ts";
import { RECORD_BYTES } from "./digest-record.ts";
import { DigestComparison, type NewTxns } from "./new-txns.ts";
import { PathTable, TableFullError } from "./path-table.ts";
import { type Sharding, TreeShard } from "./tree-shard.ts";

const MIB = 1024 * 1024;
/** The tables of a server take this much, or this share of the snapshot's size, unless memory is short. */
const TABLE_BYTES = 20 * MIB;
const TABLE_SHARE = 0.03;
/** With less, a large tree would take too many passes. */
const TABLE_BYTES_MIN = 2 * MIB;
const SHARDS_MAX = 64;
/** The most znodes that a byte of compressed data can hold. */
const ZNODES_PER_BYTE_MAX = 16;
/** A command-line tool has no clients to leave memory to. */
const TOOL_TABLE_BYTES = 256 * MIB;

/** What to verify beside the stored parts. */
export interface SeriesCheck {
  /** By default it follows from the memory and the size of the tree. */
  readonly tableBytesMax?: number;
  /** The creation of a top-level znode to look for at the end of the stored parts. */
  readonly sought?: Creation | null;
  /** Txns to apply after the stored parts, and the number of znodes that they should lead to. */
  readonly next?: { readonly txns: NewTxns; readonly znodes: number } | undefined;
}

/** What restoring a series would give. */
export interface VerifiedSeries {
  readonly hasSought: boolean;
  /** The data after the new txns. */
  readonly totals: Totals;
  readonly digests: DigestComparison;
}

/**
 * Verifies that restoring a full backup and the incremental ones after it gives the data in each of their headers,
 * without building the tree. It first finds the znodes that the txns change, and then replays the series on the digests
 * of those. If they do not fit into its memory, it reads the series once for each shard of the paths.
 *
 * @throws BackupRejectedError for a stored part, MemoryShortageError
 */
export async function verifySeries(
  archive: BackupArchive,
  chain: readonly Part[],
  check: SeriesCheck = {},
): Promise<VerifiedSeries> {
  const claim = archive.memory.claim("backup");
  try {
    return await new SeriesVerifier(archive, chain, check, claim).verify();
  } finally {
    claim.release();
  }
}

/** The totals at the end of one part, as far as the shards have added to them. */
const NO_SUMS = { zxid: 0, sessions: 0, znodes: 0, digest: 0n, hasOrphan: false };
type Sums = typeof NO_SUMS;

class SeriesVerifier {
  readonly #archive: BackupArchive;
  readonly #chain: readonly Part[];
  readonly #check: SeriesCheck;
  readonly #claim: MemoryClaim;
  readonly #znodesMax: number;
  #heapBytes = 0;
  #characters = new PathCharacters();

  constructor(archive: BackupArchive, chain: readonly Part[], check: SeriesCheck, claim: MemoryClaim) {
    this.#archive = archive;
    this.#chain = chain;
    this.#check = check;
    this.#claim = claim;
    // A wrong header must not decide how much is allocated.
    const possible = chain.reduce((sum, { bytes }) => sum + bytes * ZNODES_PER_BYTE_MAX, 0);
    const stated = chain.reduce((max, { to }) => Math.max(max, to.znodes), 0);
    this.#znodesMax = Math.ceil(Math.max(Math.min(stated, possible), check.next?.znodes ?? 0));
  }

  async verify(): Promise<VerifiedSeries> {
    const changed = await this.#changedPaths();
    // A header can understate the tree, and a tree can be larger between two backups than at either.
    for (let margin = 1; ; margin *= 2) {
      const sharding = this.#shard(changed, margin);
      try {
        for (;;) {
          const result = await this.#replayAll(sharding);
          if (result !== undefined)
            return { ...result, digests: await this.#inBestCharset(result.digests, sharding) };
        }
      } catch (error) {
        if (!(error instanceof TableFullError)) throw error;
      }
    }
  }

  /** The new txns may come from an Apache leader with another charset. Each candidate takes another replay. */
  async #inBestCharset(inUtf8: DigestComparison, sharding: Sharding): Promise<DigestComparison> {
    if (inUtf8.allAgree) return inUtf8;
    let best = inUtf8;
    for (const charset of this.#characters.charsets()) {
      const digests = (await this.#replayAll({ ...sharding, charset }))?.digests;
      if (digests?.firstVerdict === "agrees") best = digests;
      if (best.allAgree) break;
    }
    return best;
  }

  async #changedPaths(): Promise<ChangedPaths> {
    const hasTxns = this.#chain.length > 1 || this.#check.next !== undefined;
    const znodes = hasTxns ? this.#znodesMax : 0;
    this.#claim.grow(ChangedPaths.bytesFor(znodes));
    const changed = new ChangedPaths(znodes);
    for (const part of this.#chain.slice(1)) await this.#readTxns(part, ({ body }) => changed.addTxn(body));
    await this.#check.next?.txns.replay((bytes) => changed.addTxn(decodeTxn(bytes, FIELD_BYTES_MAX).body));
    return changed;
  }

  #shard(changed: ChangedPaths, margin: number): Sharding {
    const { znodes, snapshotBytes } = this.#chain[0]!.to;
    const paths = margin * Math.max(1, Math.min(znodes, this.#znodesMax));
    const records = margin * Math.max(1, changed.countAmong(this.#znodesMax));
    const bytesFor = (shards: number) =>
      PathTable.bytesFor(paths / shards, 0) + PathTable.bytesFor(records / shards, RECORD_BYTES);
    const freeBytes = this.#archive.memory.freeBytes();
    const usualBytes = Number.isFinite(freeBytes)
      ? Math.max(TABLE_BYTES, snapshotBytes * TABLE_SHARE)
      : TOOL_TABLE_BYTES;
    const bytesMax =
      this.#check.tableBytesMax ?? Math.max(TABLE_BYTES_MIN, Math.min(usualBytes, freeBytes / 2));
    const shards = Math.min(SHARDS_MAX, Math.ceil(bytesFor(1) / bytesMax));
    this.#claim.grow(bytesFor(shards));
    return {
      shards,
      changed,
      paths: new PathTable(paths / shards, 0),
      records: new PathTable(records / shards, RECORD_BYTES),
    };
  }

  /** Replays the series on each shard. Returns undefined if that has found more changed paths, and must be repeated. */
  async #replayAll(sharding: Sharding): Promise<VerifiedSeries | undefined> {
    const { version } = sharding.changed;
    const chain = this.#chain;
    const sums = Array.from({ length: chain.length + 1 }, () => ({ ...NO_SUMS }));
    const digests = new DigestComparison(sharding.shards);
    let hasSought = false;
    for (let index = 0; index < sharding.shards; index++) {
      const shard = new TreeShard(index, sharding, chain[0]!.to.zxid, this.#check.sought ?? null);
      for (const [at, part] of chain.entries()) {
        await (at === 0 ? this.#load(part, shard) : this.#readTxns(part, (txn) => this.#apply(txn, shard)));
        addTo(sums[at]!, shard);
      }
      hasSought = shard.hasSought;
      let count = 0;
      await this.#check.next?.txns.replay((bytes) => {
        const txn = decodeTxn(bytes, FIELD_BYTES_MAX);
        this.#apply(txn, shard);
        digests.add(txn, count++, index, shard.sum.toInt64().lo);
      });
      addTo(sums.at(-1)!, shard);
      this.#characters = shard.characters;
    }
    if (sharding.changed.version !== version) return undefined;
    // The digests in the headers are always in UTF-8.
    for (const [at, { name, to }] of sharding.charset === undefined ? chain.entries() : []) {
      const mismatch = mismatchOf(totalsOf(sums[at]!), to);
      if (mismatch !== undefined)
        throw damaged("broken", this.#archive.store.where(name), `restoring it gives ${mismatch}`);
    }
    return { hasSought, totals: totalsOf(sums.at(-1)!), digests };
  }

  async #load(part: Part, shard: TreeShard): Promise<void> {
    const decoder = new SnapshotDecoder(shard, { fieldBytesMax: FIELD_BYTES_MAX });
    try {
      for await (const chunk of this.#archive.read(part, `Verifying ${zxidText(part.to.zxid)}`)) {
        decoder.push(chunk);
        this.#account(shard);
      }
      decoder.finish();
    } catch (error) {
      throw decodingError(error, this.#archive.store.where(part.name));
    }
  }

  async #readTxns(part: Part, use: (txn: LoggedTxn) => void): Promise<void> {
    const where = this.#archive.store.where(part.name);
    const content = this.#archive.read(part, `Verifying ${zxidText(part.to.zxid)}`);
    try {
      for await (const bytes of decodeTxns(content, where)) use(decodeTxn(bytes, FIELD_BYTES_MAX));
    } catch (error) {
      throw decodingError(error, where);
    }
  }

  #apply(txn: LoggedTxn, shard: TreeShard): void {
    shard.apply(txn);
    this.#account(shard);
  }

  /** This also notices an eviction. */
  #account({ heapBytes }: TreeShard): void {
    this.#claim.grow(Math.max(0, heapBytes - this.#heapBytes));
    this.#heapBytes = Math.max(heapBytes, this.#heapBytes);
  }
}

function addTo(sums: Sums, shard: TreeShard): void {
  sums.zxid = shard.zxid;
  sums.sessions = shard.sessions.size;
  sums.znodes += shard.znodes;
  sums.digest += shard.sum.toInt64().toBigInt();
  sums.hasOrphan ||= shard.hasOrphan;
}

function totalsOf({ zxid, digest, ...counts }: Sums): Totals {
  return { ...counts, zxid: zxid as Zxid, digest: BigInt.asUintN(64, digest).toString(16) };
}
