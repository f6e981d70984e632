// Finds where the deletion of a subtree began. The log does not record intent, so earlier deletions are included as
// long as that brings back more znodes than it reverts. See "Deletions" in docs/internals/history.md.
import { parentOf } from "../../../protocol/path.ts";

/** The longest pause between two deletions of one attempt, and between two attempts. */
export const PAUSE_MS = { withinAttempt: 15_000, betweenAttempts: 900_000 } as const;
/** With fewer replaced znodes, a session that is deleting the subtree does not count as a consumer. */
const TURNOVER_MIN = 10;
/** How many znodes a step back within an attempt may revert: a few, and a share of those that return. */
const TOLERANCE = { base: 3, share: 0.1 };

/** A change of a znode that is not ephemeral. `reap` is a deletion by the server. */
export interface SubtreeChange {
  readonly zxid: number;
  readonly timeMs: number;
  readonly session: string;
  readonly path: string;
  readonly kind: "create" | "update" | "delete" | "reap";
  readonly hasData: boolean;
}

/**
 * The first change of the deletion that ends with the last of `changes`.
 * @param changes those of the subtree at `root`, oldest first
 */
export function deletionStart(root: string, changes: readonly SubtreeChange[]): SubtreeChange {
  const turnover = new Turnover(root, changes);
  /** The earliest included deletion of each session, and whether it has more txns. */
  const attempts = new Map<string, { readonly first: SubtreeChange; readonly isStepwise: boolean }>();
  const reverted = new Set<string>();
  /** What a start at the current change would bring back and revert, compared with `start`. */
  const gained = new Set<string>();
  const lost = new Set<string>();
  const deleted = new Set<string>();
  /** The sessions that have created some of `lost`. A session that builds the subtree is not yet deleting it. */
  const builders = new Set<string>();
  let start = changes.at(-1)!;
  let returning = 0;
  let hasNewData = false;
  let isEarlierRoot = false;
  for (const change of changes.toReversed()) {
    const { path, kind, session, timeMs, zxid } = change;
    if (start.timeMs - timeMs > PAUSE_MS.betweenAttempts) break;
    if (kind === "create" || kind === "update") {
      if (!deleted.has(path) && (kind === "create" || !reverted.has(path))) lost.add(path);
      if (kind === "create") gained.delete(path);
      if (kind === "create" && lost.has(path)) builders.add(session);
      hasNewData ||= change.hasData && lost.has(path);
      isEarlierRoot ||= kind === "create" && path === root;
      // Between two attempts, an application may recreate its empty parents. Anything more is a new subtree.
      if (isEarlierRoot && hasNewData) break;
      continue;
    }
    deleted.add(path);
    if ((isEarlierRoot && lost.delete(path)) || kind === "reap") continue;
    const attempt = attempts.get(session);
    const isContinued =
      attempt?.isStepwise === true && attempt.first.timeMs - timeMs <= PAUSE_MS.withinAttempt;
    if (turnover.includes(change, isContinued)) continue;
    if (!lost.has(path)) gained.add(path);
    const tolerance =
      isContinued && !builders.has(session) ? TOLERANCE.base + TOLERANCE.share * returning : 0;
    if (isEarlierRoot ? lost.size > 0 : lost.size >= gained.size + tolerance) continue;
    attempts.set(session, {
      first: change,
      isStepwise: isContinued || zxid !== (attempt?.first.zxid ?? zxid),
    });
    start = change;
    returning += gained.size;
    hasNewData = false;
    isEarlierRoot = false;
    for (const each of lost) reverted.add(each);
    for (const set of [gained, lost, deleted, builders]) set.clear();
  }
  return start;
}

/** The sessions whose deletions below `root` are mostly an application's normal work. */
export function consumersOf(root: string, changes: readonly SubtreeChange[]): Set<string> {
  const deleters = new Map<string, string>();
  // A restored znode replaces nothing, so that a repeated undo finds the same deletion.
  const unrestored = changes.filter(({ kind, path, session }) => {
    if (kind === "delete") deleters.set(path, session);
    return kind !== "create" || (deleters.get(path) ?? session) === session;
  });
  const turnover = new Turnover(root, unrestored);
  return new Set(
    changes.flatMap(({ kind, session }) =>
      kind === "delete" && turnover.isConsumer(session) ? session : [],
    ),
  );
}

/** The deletions that belong to an application's normal work, such as finished jobs that new ones have replaced. */
class Turnover {
  readonly #replaced = new Set<SubtreeChange>();
  readonly #counts = new Map<string, { all: number; replaced: number }>();
  readonly #lastSession: string | undefined;
  readonly #isLastOnlyDeleting: boolean;

  constructor(root: string, changes: readonly SubtreeChange[]) {
    /** How many more deletions below each parent its later creations account for. */
    const credits = new Map<string | undefined, number>();
    for (const change of changes.toReversed()) {
      const { path, kind, session } = change;
      const parent = parentOf(path);
      const credit = credits.get(parent) ?? 0;
      if (kind === "create" && path === root) credits.clear();
      // Twice, so that a queue that drains slowly is not taken for a deletion.
      else if (kind === "create") credits.set(parent, credit + 2);
      if (kind !== "delete") continue;
      this.#lastSession ??= session;
      const count = this.#counts.get(session) ?? { all: 0, replaced: 0 };
      this.#counts.set(session, count);
      count.all++;
      if (credit === 0) continue;
      count.replaced++;
      this.#replaced.add(change);
      // The children of a finished job are turnover too.
      credits.set(parent, credit - 1).set(path, Number.POSITIVE_INFINITY);
    }
    this.#isLastOnlyDeleting = isOnlyDeleting(this.#lastSession, changes);
  }

  /** @param isContinued whether its session goes on to delete the subtree */
  includes(change: SubtreeChange, isContinued: boolean): boolean {
    const { replaced } = this.#counts.get(change.session)!;
    const isLast = change.session === this.#lastSession;
    if (isContinued && (replaced < TURNOVER_MIN || (isLast && this.#isLastOnlyDeleting))) return false;
    return this.#replaced.has(change) || (!isLast && this.isConsumer(change.session));
  }

  isConsumer(session: string): boolean {
    const { all, replaced } = this.#counts.get(session)!;
    return 2 * replaced > all;
  }
}

/** Whether a session has created nothing since its first deletion, and has mostly deleted what existed then. */
function isOnlyDeleting(session: string | undefined, changes: readonly SubtreeChange[]): boolean {
  const isOwnDeletion = (change: SubtreeChange): boolean =>
    change.session === session && change.kind === "delete";
  const since = changes.slice(changes.findIndex(isOwnDeletion));
  const creations = since.filter(({ kind }) => kind === "create");
  const created = new Set(creations.map(({ path }) => path));
  const deletions = since.filter(isOwnDeletion);
  return (
    creations.every((change) => change.session !== session) &&
    2 * deletions.filter(({ path }) => created.has(path)).length <= deletions.length
  );
}
