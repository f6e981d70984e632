import type { ReadPolicy } from "../../core/access/read-policy.ts";
import type { ClientAccess } from "../../core/access/rules/client-access.ts";
import { topsOf } from "../../core/access/rules/rule-set.ts";
import { restrictsReads } from "../../core/access/rules/stored-rules.ts";
import { SubtreeIndex } from "../../core/access/rules/subtree-index.ts";
import { HistoryError } from "../../protocol/history.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import type { Archive } from "../replay/archive.ts";
import { type EndedRule, endedRules } from "../replay/ended-rules.ts";

/**
 * The bounds of one query by a client that has only the history that rules with `history=` grant it. The history of a
 * path begins with the grant, or when a `read=` rule for that path last began or ended, whichever is later.
 */
export class GrantedHistory {
  readonly #viewer: ReadPolicy;
  readonly #path: string;
  /** The rules when the query began. They still count if they end while it runs. */
  readonly #initial: ClientAccess;
  readonly #rulesChangedAt: Zxid;
  #ended = new SubtreeIndex<Zxid>([]);

  /** It must be created in the turn in which the archive is opened. @throws HistoryError if `path` has no grant */
  constructor(viewer: ReadPolicy, path: string) {
    this.#viewer = viewer;
    this.#path = path;
    this.#initial = viewer.access;
    this.#rulesChangedAt = viewer.rulesChangedAt;
    if (this.#initial.historyStart(path) === undefined)
      throw new HistoryError(
        "NOAUTH",
        `The history of ${path} needs an administrator. Name a path in a subtree whose history the rules grant you: ${viewer.historySubtrees.join(", ")}`,
      );
  }

  /** The txn at which the history of the queried path begins, as far as it is known. */
  get start(): Zxid {
    return Math.max(this.#initial.historyStart(this.#path)!, ...this.#ended.find(this.#path)) as Zxid;
  }

  /** Finds the rules that have ended since `from`. No state before it may be shown afterwards. */
  async loadEndedRules(archive: Archive, from: Zxid): Promise<void> {
    // An expired rule has no txn that ends it until a leader deletes its znode.
    const expired = this.#initial.set.expired
      .filter(restrictsReads)
      .map(({ rule }): EndedRule => [rule!.name, archive.present]);
    const after = Math.max(from, this.start) as Zxid;
    const all = [...expired, ...(await endedRules(archive, after, this.#rulesChangedAt))];
    this.#ended = new SubtreeIndex(
      all.flatMap(([name, zxid]) => topsOf({ name }).map((top) => [top, zxid] as const)),
    );
  }

  /** Whether the viewer may see a znode's state after a txn. A part of the queried subtree may have rules of its own. */
  covers(path: string, zxid: number): boolean {
    const allows = (access: ClientAccess): boolean =>
      zxid >= (access.historyStart(path) ?? Infinity) && access.may("read", path);
    return (
      allows(this.#initial) &&
      allows(this.#viewer.access) &&
      this.#ended.find(path).every((end) => end <= zxid)
    );
  }

  /** @throws HistoryUnavailableError if a query needs a state from before {@link start} */
  rejectBefore(zxid: number): void {
    if (zxid >= this.start) return;
    throw new HistoryUnavailableError(
      `Your history of ${this.#path} begins at ${zxidText(this.start)}. It goes back no further than the last change of the rules for that path, so earlier changes need an administrator`,
    );
  }
}
