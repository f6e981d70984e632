import { BackupError } from "../../admin/backups.ts";
import type { Position } from "../../backup/checkpoint.ts";
import type { MemoryClaim } from "../../base/working-memory.ts";
import { OPEN_ACL_ID } from "../../core/tree/acl-cache.ts";
import type { Database } from "../../core/tree/database.ts";
import { DIGEST_VERSION } from "../../core/tree/digest.ts";
import { ZOOKEEPER_PATH } from "../../core/tree/path.ts";
import { NO_NODE, type ZxidDigest } from "../../core/tree/tree-types.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import type { ACL, StatPersisted } from "../../protocol/records/data.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import { EPOCH_MAX, epochOf, type Zxid, zxidText } from "../../protocol/zxid.ts";
import { gunzip } from "../../storage/snapshot/gzip-stream.ts";
import { SnappyDecoder } from "../../storage/snapshot/snappy-stream.ts";
import { SnapshotDecoder } from "../../storage/snapshot/snapshot-decoder.ts";
import type { SnapshotSink } from "../../storage/snapshot/snapshot-port.ts";

const GZIP_FIRST_BYTE = 0x1f;
const SNAPPY_FIRST_BYTE = 0x82;
const CLOSED_ACL: readonly ACL[] = [{ perms: 0, id: { scheme: "world", id: "anyone" } }];

/** The limits for a snapshot that is restored. */
export interface BackupLimits {
  /** For one path or value. */
  readonly fieldBytesMax: number;
  /** For the whole snapshot, after decompression. */
  readonly bytesMax: number;
  /** For the memory of the new tree. */
  readonly claim?: MemoryClaim;
}

/** What reading a snapshot has found. */
export interface ReadBackup {
  readonly bytes: number;
  readonly warnings: readonly string[];
  /** The newest write that one of its znodes records. */
  readonly lastWrite: Position | undefined;
}

/**
 * Reads an uploaded snapshot into the empty `database` and verifies it. The snapshot may be compressed.
 *
 * @throws JuteError or NewerSnapshotError if it is not a complete snapshot; BackupError if it is empty or too large
 */
export async function readBackup(
  stream: AsyncIterable<Uint8Array>,
  database: Database,
  { fieldBytesMax, bytesMax, claim }: BackupLimits,
): Promise<ReadBackup> {
  const sink = new BackupSink(database);
  const decoder = new SnapshotDecoder(sink, { fieldBytesMax });
  let bytes = 0;
  let claimedBytes = 0;
  await decompress(stream, (chunk) => {
    bytes += chunk.length;
    if (bytes > bytesMax) {
      throw new BackupError(413, `The snapshot is larger than admin.restore.maxBytes (${bytesMax} bytes)`);
    }
    try {
      decoder.push(chunk);
    } catch (error) {
      if (error !== decoder.excess) throw error;
      throw new JuteError(`${(error as Error).message}. If it has so large a value, raise jute.maxbuffer`);
    }
    const growth = Math.max(0, database.tree.memory().reservedBytes - claimedBytes);
    claimedBytes += growth;
    claim?.grow(growth);
  });
  decoder.finish();
  return { bytes, warnings: sink.finish(decoder.lastZxid), lastWrite: sink.lastWrite };
}

async function decompress(
  stream: AsyncIterable<Uint8Array>,
  push: (bytes: Uint8Array) => void,
): Promise<void> {
  const iterator = stream[Symbol.asyncIterator]();
  try {
    const first = await iterator.next();
    if (first.done)
      throw new BackupError(400, "The request has no body: send the snapshot with --data-binary @FILE");
    const chunks = (async function* () {
      yield first.value;
      yield* { [Symbol.asyncIterator]: () => iterator };
    })();
    if (first.value[0] === SNAPPY_FIRST_BYTE) {
      const snappy = new SnappyDecoder();
      for await (const chunk of chunks) snappy.decode(chunk, push);
      snappy.finish();
    } else {
      for await (const chunk of first.value[0] === GZIP_FIRST_BYTE ? gunzip(chunks) : chunks) push(chunk);
    }
  } finally {
    await iterator.return?.();
  }
}

/** Fills a database from a snapshot that has no file name to give its zxid, and no log to complete it. */
class BackupSink implements SnapshotSink {
  lastWrite: Position | undefined;
  readonly #database: Database;
  readonly #aclIds = new Set([OPEN_ACL_ID]);
  #zxidMax = 0;
  #digest: ZxidDigest | undefined;
  #pathWithoutAcl: string | undefined;

  constructor(database: Database) {
    this.#database = database;
  }

  session(id: SessionId, timeoutMs: number): void {
    this.#database.session(id, timeoutMs);
  }

  acl(aclId: number, acl: readonly ACL[]): void {
    this.#aclIds.add(aclId);
    this.#database.acl(aclId, acl);
  }

  node(path: string, data: Uint8Array | null, aclId: number, stat: StatPersisted): void {
    if (!this.#aclIds.has(aclId)) {
      // A fuzzy snapshot lacks the ACLs that were first used while it was written.
      this.#pathWithoutAcl ??= path || "/";
      this.acl(aclId, CLOSED_ACL);
    }
    this.#zxidMax = Math.max(this.#zxidMax, stat.czxid, stat.mzxid, stat.pzxid);
    if (stat.mzxid > (this.lastWrite?.zxid ?? 0))
      this.lastWrite = { zxid: stat.mzxid as Zxid, timeMs: stat.mtime };
    this.#database.node(path, data, aclId, stat);
  }

  digest(digest: ZxidDigest): void {
    this.#digest = digest;
  }

  /** Completes the database, and returns the warnings for the operator. */
  finish(lastZxid: Zxid | undefined): string[] {
    const zxid = Math.max(this.#zxidMax, lastZxid ?? 0, this.#digest?.zxid ?? 0) as Zxid;
    if (epochOf(zxid) > EPOCH_MAX / 2)
      throw new JuteError(`its zxid ${zxidText(zxid)} leaves too few epochs`);
    this.#database.snapshotLoaded(zxid);
    if (this.#database.tree.lookup(ZOOKEEPER_PATH) === NO_NODE)
      throw new JuteError(`it has no ${ZOOKEEPER_PATH}`);
    const warnings: string[] = [];
    if (this.#isFuzzy) {
      warnings.push(
        "The znodes do not match the snapshot's digest: writes during the snapshot may be incomplete",
      );
    }
    if (this.#pathWithoutAcl !== undefined) {
      warnings.push(`Some znodes, such as ${this.#pathWithoutAcl}, had no ACL: a super user must set one`);
    }
    return warnings;
  }

  get #isFuzzy(): boolean {
    const { tree } = this.#database;
    const digest = this.#digest;
    if (digest?.version !== DIGEST_VERSION || digest.zxid <= 0 || !tree.digests.isEnabled) return false;
    return !tree.digests.agrees(digest.zxid, digest.treeDigest);
  }
}
