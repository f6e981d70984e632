import { QUOTA_PATH } from "../../protocol/path.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { SnapshotName } from "../../storage/directory/file-names.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import { type HistoricalChange, isInScope, type Scope } from "../history-types.ts";
import { keysOfScope } from "../index/keys.ts";
import { txnIn } from "../index/read-records.ts";
import type { Archive, LogSpan } from "./archive.ts";
import { type LoadedSubtree, loadSnapshot } from "./load-snapshot.ts";
import type { Held, PartialTree } from "./partial-tree.ts";

/** The znodes that must be replayed to know the data of those in the scope, and with `hasStat` their whole Stat. */
export function heldFor(scope: Scope, hasStat: boolean): Held {
  const { path, depth } = scope;
  const isQuota = path.startsWith(`${QUOTA_PATH}/`) && !path.endsWith("/zookeeper_limits");
  // The usage of a quota is in no txn. It is counted from the znodes that the quota applies to.
  if (isQuota || isInScope(scope, `${QUOTA_PATH}/any/zookeeper_stats`)) return { path: "/", depth: Infinity };
  if (!hasStat) return { path, depth };
  // The extra level is only there to be counted, so it needs no data. The tree itself reads the data of quotas.
  return {
    path,
    depth: depth + 1,
    keepsData: (each) => isInScope(scope, each) || each.startsWith(QUOTA_PATH),
  };
}

/** Moves a part of the tree forward in time, from a snapshot to the next gap in the log. */
export class Replay {
  readonly tree: PartialTree;
  /** Before this zxid, the tree may show effects of later txns. */
  readonly exactFrom: Zxid;
  /** The zxid up to which txns have been applied. */
  position: Zxid;
  readonly #archive: Archive;
  readonly #span: LogSpan;

  private constructor(archive: Archive, tree: PartialTree, span: LogSpan, position: Zxid, exactFrom: Zxid) {
    this.#archive = archive;
    this.tree = tree;
    this.#span = span;
    this.position = position;
    this.exactFrom = exactFrom;
  }

  /** Starts at a snapshot. Returns undefined if that cannot be read. */
  static async from(
    archive: Archive,
    file: SnapshotName,
    held: Held,
    through: Zxid,
  ): Promise<Replay | undefined> {
    const loaded = await loadSnapshot(archive.files, file, held);
    if (loaded === undefined) return undefined;
    const span = await archive.span({ zxid: file.zxid, digest: loaded.digest }, through);
    // A snapshot whose txn is not in the log came from a leader. It is fuzzy, although it does not say so.
    const isEndKnown =
      loaded.zxidMax === 0 || (loaded.statesItsEnd && (await archive.segmentWith(file.zxid)));
    if (isEndKnown) return new Replay(archive, loaded.tree, span, file.zxid, loaded.zxidMax);
    const exactFrom = await Replay.#findEndOfFuzziness(archive, file, loaded);
    const fresh = await loadSnapshot(archive.files, file, held);
    return fresh && new Replay(archive, fresh.tree, span, file.zxid, exactFrom);
  }

  /** Starts at the newest snapshot that is exact at `zxid`. Returns undefined if there is none. */
  static async before(archive: Archive, held: Held, zxid: Zxid, through: Zxid): Promise<Replay | undefined> {
    for (const file of archive.snapshots.filter((snapshot) => snapshot.zxid <= zxid)) {
      const replay = await Replay.from(archive, file, held, through);
      if (replay !== undefined && replay.exactFrom <= zxid) return replay;
    }
    return undefined;
  }

  /** A txn whose effect is already in a snapshot does not apply cleanly. So a trial replay finds the last such txn. */
  static async #findEndOfFuzziness(
    archive: Archive,
    file: SnapshotName,
    loaded: LoadedSubtree,
  ): Promise<Zxid> {
    const limit = archive.snapshots.findLast(({ zxid }) => zxid > loaded.zxidMax)?.zxid ?? archive.present;
    const span = await archive.span({ zxid: file.zxid, digest: loaded.digest }, limit);
    await new Replay(archive, loaded.tree, span, file.zxid, limit).skipTo(span.end);
    return Math.max(loaded.zxidMax, loaded.tree.lastMisfit) as Zxid;
  }

  /** The last zxid that can be reached. */
  get end(): Zxid {
    return this.#span.end;
  }

  /** Applies the txns up to `zxid`. */
  async skipTo(zxid: Zxid): Promise<void> {
    await this.changes(undefined, zxid).next();
  }

  /** Applies the txns up to `through`, and yields what each of them changed in `shown`. @throws HistoryUnavailableError */
  async *changes(shown: Scope | undefined, through: Zxid): AsyncGenerator<HistoricalChange[]> {
    const span = { ...this.#span, end: through };
    for await (const records of this.#archive.records(span, this.position, keysOfScope(this.tree.held))) {
      for (const record of records) {
        const changes = this.tree.apply(txnIn(record), shown);
        if (this.tree.lastMisfit > this.exactFrom) {
          throw new HistoryUnavailableError(
            `The txn ${zxidText(record.zxid)} does not fit the txns before it, so the log lacks a change`,
          );
        }
        this.position = record.zxid;
        if (changes.length > 0) yield changes;
      }
    }
    this.position = through;
  }
}
