import { isRedactionPath } from "../../core/access/redactions.ts";
import { maskAcl } from "../../core/auth/acl.ts";
import { exposes, writableByAdmins } from "../../protocol/acl-exposure.ts";
import { counterOf, trailingSequence } from "../../protocol/counter-marker.ts";
import type { HistoryLine, StepLine } from "../../protocol/history.ts";
import { MAY_BE_ONLY_COPY, PARENT_GONE } from "../../protocol/history.ts";
import { CONFIG_PATH, childOf, parentOf } from "../../protocol/path.ts";
import type { ACL } from "../../protocol/records/data.ts";
import { isRulePath } from "../../protocol/rules.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { InvalidQueryError } from "../history-errors.ts";
import type { HistoricalZnode } from "../history-types.ts";
import type { Held, PartialTree } from "../replay/partial-tree.ts";
import { replayAt } from "../replay/reach.ts";
import { type QueryContext, znodeJson } from "./query-context.ts";
import { hasSameAcl, hasSameData, hasSameType, isAlike, walkZxids } from "./states.ts";

/** The most znodes that a plan holds in memory until its walk has ended. Other steps are sent as they are found. */
const POSTPONED_MAX = 250_000;

/** A znode before the range, after it, and at present. */
interface Case {
  readonly path: string;
  readonly was: HistoricalZnode | undefined;
  readonly became: HistoricalZnode | undefined;
  readonly now: HistoricalZnode | undefined;
  /** Undefined for the top of the scope. */
  readonly parent: Case | undefined;
  /** The ACL after the steps so far. Undefined if the znode then cannot have children. */
  acl: readonly ACL[] | undefined;
  /** Whether its plan has to wait until the deletions are known. */
  isPostponed: boolean;
  hasCounterNote: boolean;
  /** How many of its current children the walk has visited. */
  childrenVisited: number;
  /** How many of those did not exist before the range. */
  childrenNew: number;
  childrenRemoved: number;
}

/**
 * Plans the operations that revert the changes after `from` up to `to`. Parents are created before their children and
 * deleted after them. A step whose result would reveal data or a name to a new reader is a conflict.
 * If a znode that the operation has deleted does not return, every deletion is a conflict too. Otherwise the data of a
 * move would end up at neither path.
 */
export async function* undoLines(context: QueryContext, from: Zxid, to: Zxid): AsyncGenerator<HistoryLine> {
  if (context.focus?.isOperation && context.focus.isEmpty) {
    yield { type: "note", text: `The txn ${zxidText(to)} has changed no znode in this subtree` };
    return;
  }
  const plan = new UndoPlan(context, from);
  const deletions: Case[] = [];
  const postponed: Case[] = [];
  const ancestors: Case[] = [];
  const missing = new Set(context.focus?.removed);
  for await (const { path, znodes, isHidden } of walkZxids(context, [from, to, context.archive.present])) {
    const parentPath = parentOf(path);
    while (ancestors.length > 0 && ancestors.at(-1)!.path !== parentPath) ancestors.pop();
    const each = caseOf(path, znodes, ancestors.at(-1));
    ancestors.push(each);
    const { was, became, now } = each;
    // Between the txns of an operation, other clients may have changed the ancestors of its znodes.
    const isOwn = context.focus?.isChanged(path) ?? true;
    const needsUndo = isOwn && isTouched(was, became) && !isAlike(was, became) && !isAlike(was, now);
    each.isPostponed ||= needsUndo && wouldOpen(each) && now!.stat.numChildren > 0;
    let lines: HistoryLine[] = [];
    if (isHidden)
      lines = [
        needsUndo || context.focus?.isOperation
          ? conflict(path, "you may not read it")
          : { type: "hidden", path },
      ];
    else if (!needsUndo) lines = await plan.counters(each);
    else if (isRedactionPath(path)) lines = [skipped(path, "a redaction cannot be undone")];
    else if (isRulePath(path)) lines = [skipped(path, "rules are changed with `menagerie rule`")];
    else if (context.focus?.shared.has(path)) lines = [conflict(path, SHARED)];
    else if (was === undefined) deletions.push(each);
    else if (each.isPostponed) postponed.push(each);
    else lines = await plan.restore(each, was);
    if (lines[0]?.type !== "conflict") missing.delete(path);
    yield* lines;
    if (deletions.length + postponed.length > POSTPONED_MAX) {
      throw new InvalidQueryError(
        `This undo would delete or reopen more than ${POSTPONED_MAX} znodes. Undo smaller subtrees`,
      );
    }
  }
  for (const each of deletions.reverse()) yield plan.remove(each, each.now!, missing.size > 0);
  for (const each of postponed) yield* await plan.restore(each, each.was!);
}

function caseOf(
  path: string,
  znodes: readonly (HistoricalZnode | undefined)[],
  parent: Case | undefined,
): Case {
  const [was, became, now] = znodes;
  if (parent !== undefined && now !== undefined) {
    parent.childrenVisited++;
    if (was === undefined) parent.childrenNew++;
  }
  return {
    path,
    was,
    became,
    now,
    parent,
    acl: parentAclOf(now),
    isPostponed: parent?.isPostponed ?? false,
    hasCounterNote: false,
    childrenVisited: 0,
    childrenNew: 0,
    childrenRemoved: 0,
  };
}

class UndoPlan {
  readonly #context: QueryContext;
  readonly #from: Zxid;
  #outerParent: Case | undefined;

  constructor(context: QueryContext, from: Zxid) {
    this.#context = context;
    this.#from = from;
  }

  /** Restores a znode to its old state. Parents must come before their children. */
  async restore(each: Case, was: HistoricalZnode): Promise<HistoryLine[]> {
    const lines = await this.#restore(each, was);
    return lines.every(({ type }) => type === "step") ? [...lines, ...(await this.counters(each))] : lines;
  }

  /**
   * The sequence counters that a restored znode needs: its own, and that of a recreated parent. They are also reported
   * if the znode is already restored, so that an interrupted undo can finish them.
   */
  async counters(each: Case): Promise<HistoryLine[]> {
    const { path, was, became, now } = each;
    if (was === undefined || was.mode === "ephemeral" || each.acl === undefined) return [];
    if (was.stat.czxid === became?.stat.czxid) return [];
    // The server deletes an empty container whose counter is not zero, so that one waits for a sequential child.
    const lines = (now ?? was).mode === "container" ? [] : counterNote(each, counterOf(was.stat));
    const sequence = trailingSequence(path);
    if (sequence === undefined) return lines;
    const parent = await this.#parentOf(each);
    const counter = counterOf(parent.was!.stat);
    // A higher number is part of a chosen name. The viewer may have no right to know the counter of an outer parent.
    if (sequence < counter) lines.push(...counterNote(parent, each.parent ? counter : sequence + 1));
    return lines;
  }

  /** Deletes a znode that did not exist. Children must come before their parents. */
  remove(each: Case, now: HistoricalZnode, mayBeOnlyCopy: boolean): HistoryLine {
    const { path, became, parent } = each;
    if (now.mode === "ephemeral") return skipped(path, EPHEMERAL);
    if (isTouched(became, now)) return changedSince(each);
    if (mayBeOnlyCopy) return conflict(path, MAY_BE_ONLY_COPY);
    if (now.stat.numChildren > each.childrenRemoved)
      return conflict(path, "it has children that this undo does not delete");
    if (parent !== undefined) parent.childrenRemoved++;
    return this.#step("delete", each);
  }

  async #restore(each: Case, was: HistoricalZnode): Promise<HistoryLine[]> {
    const { path, became, now } = each;
    if (path === CONFIG_PATH) return [skipped(path, "only reconfig can change the members of an ensemble")];
    if (was.mode === "ephemeral" && now?.stat.czxid !== was.stat.czxid) return [skipped(path, EPHEMERAL)];
    if (now?.stat.czxid !== became?.stat.czxid) return [changedSince(each)];
    if (became === undefined || now === undefined) return [await this.#create(each, was)];
    if (!hasSameType(was, now))
      return [conflict(path, `it was replaced by another kind of znode (${now.mode})`)];
    const needsData = !hasSameData(was, became) && !hasSameData(was, now);
    const needsAcl = !hasSameAcl(was, became) && !hasSameAcl(was, now);
    if (needsData && now.stat.mzxid !== became.stat.mzxid && !wasEmptiedByUndo(was, became, now))
      return [changedSince(each)];
    if (needsAcl && now.stat.aversion !== became.stat.aversion && !wasMadeWritableByUndo(was, became, now))
      return [changedSince(each)];
    if (needsAcl && this.#isMasked(path, was)) return [conflict(path, MASKED)];
    if (needsData && !needsAcl && hasData(was) && exposes(was.acl, now.acl))
      return [conflict(path, OLD_DATA_EXPOSED)];
    if (needsAcl && wouldOpen(each)) {
      if (!needsData && hasData(now) && !hasSameData(was, now)) return [conflict(path, NEW_DATA_EXPOSED)];
      if ((await this.#countNewChildren(each, now)) > each.childrenRemoved)
        return [conflict(path, NEW_NAMES_EXPOSED)];
    }
    if (needsAcl) each.acl = parentAclOf(was);
    return [
      ...(needsData ? [this.#step("setData", each)] : []),
      ...(needsAcl ? [this.#step("setACL", each)] : []),
    ];
  }

  async #create(each: Case, was: HistoricalZnode): Promise<HistoryLine> {
    const { path } = each;
    const parent = await this.#parentOf(each);
    if (parent.acl === undefined) return conflict(path, PARENT_GONE);
    if (this.#isMasked(path, was)) return conflict(path, MASKED);
    if (exposes(parent.was!.acl, parent.acl)) return conflict(path, OLD_NAME_EXPOSED);
    each.acl = was.acl;
    const step = this.#step("create", each);
    const { access, archive } = this.#context;
    if (parent.now === undefined || !access.mayRead(parent.path, parent.now.acl, archive.present))
      return step;
    return {
      ...step,
      parent: {
        czxid: zxidText(parent.now.stat.czxid),
        aversion: parent.now.stat.aversion,
        hasSameAcl: hasSameAcl(parent.was!, parent.now),
      },
    };
  }

  async #parentOf({ path, parent }: Case): Promise<Case> {
    if (parent !== undefined) return parent;
    if (this.#outerParent === undefined) {
      const outer = parentOf(path)!;
      const keeps = (each: string) => each === outer || each === path;
      const trees = await this.#thenAndNow({ path: outer, depth: 1, keeps });
      const [was, now] = trees.map((tree) => tree.znode(outer));
      this.#outerParent = caseOf(outer, [was, now, now], undefined);
    }
    return this.#outerParent;
  }

  async #countNewChildren(
    { path, childrenVisited, childrenNew }: Case,
    now: HistoricalZnode,
  ): Promise<number> {
    if (childrenVisited === now.stat.numChildren) return childrenNew;
    // The walk has left out the children that the txn did not change, or that lie below the scope.
    const [then, present] = await this.#thenAndNow({ path, depth: 1 });
    return present.childNames(path).filter((name) => then.aclOf(childOf(path, name)) === null).length;
  }

  async #thenAndNow(held: Held): Promise<[PartialTree, PartialTree]> {
    const { archive } = this.#context;
    const treeAt = async (zxid: Zxid) =>
      (await replayAt(archive, { ...held, keepsData: () => false }, zxid, zxid)).tree;
    return [await treeAt(this.#from), await treeAt(archive.present)];
  }

  #isMasked(path: string, was: HistoricalZnode): boolean {
    return !this.#context.access.mayAdminister(path, was.acl) && !hasSameAcl(was, { acl: maskAcl(was.acl) });
  }

  #step(op: StepLine["op"], { path, was, now }: Case): StepLine {
    const before = znodeJson(this.#context, path, now);
    // With the pzxid, the client can check that no child has appeared before it widens an ACL.
    const children = op === "setACL" && { pzxid: zxidText(now!.stat.pzxid) };
    return {
      type: "step",
      op,
      path,
      before: before && { ...before, stat: { ...before.stat, ...children } },
      after: znodeJson(this.#context, path, was),
    };
  }
}

/** Reports the old counter of a znode once, unless the znode has never been deleted and so still has it. */
function counterNote(each: Case, counter: number): HistoryLine[] {
  const { path, was, now, acl, hasCounterNote } = each;
  if (hasCounterNote || counter === 0 || acl === undefined || was?.stat.czxid === now?.stat.czxid) return [];
  each.hasCounterNote = true;
  return [{ type: "note", text: `A deleted znode had the sequence counter ${counter}`, path, counter }];
}

const EPHEMERAL = "an ephemeral znode belongs to its session";
const SHARED = "another client changed it during the operation";
const MASKED = "its old ACL has password hashes, which only an administrator of the znode may read";
const OLD_DATA_EXPOSED =
  "its ACL is more open now than it was for the old data. Restrict the ACL first, or undo its change too";
const OLD_NAME_EXPOSED =
  "the ACL of its parent is more open now, and would reveal its name. Restrict that ACL first, or undo its change too";
const NEW_DATA_EXPOSED = "its old ACL is more open, and would reveal data that was written since";
const NEW_NAMES_EXPOSED =
  "its old ACL is more open, and would reveal the names of children that were created since";

function hasData({ data }: HistoricalZnode): boolean {
  return data !== null && data.length > 0;
}

/** Whether the old ACL has readers that the current one lacks. */
function wouldOpen({ was, now }: Case): boolean {
  return was !== undefined && now !== undefined && exposes(now.acl, was.acl);
}

/** Whether an interrupted undo has emptied the znode, as it does if neither ACL may reveal the other's data. */
function wasEmptiedByUndo(was: HistoricalZnode, became: HistoricalZnode, now: HistoricalZnode): boolean {
  const isNext = now.stat.version === became.stat.version + 1;
  return isNext && !hasData(now) && exposes(was.acl, became.acl) && exposes(became.acl, was.acl);
}

/** Whether the ACL is the temporary one of an interrupted undo. */
function wasMadeWritableByUndo(was: HistoricalZnode, became: HistoricalZnode, now: HistoricalZnode): boolean {
  return (
    now.stat.aversion === became.stat.aversion + 1 && hasSameAcl(now, { acl: writableByAdmins(was.acl) })
  );
}

/** The ACL under which a znode can have children, or undefined if it cannot have any. */
function parentAclOf(znode: HistoricalZnode | undefined): readonly ACL[] | undefined {
  return znode?.mode === "ephemeral" ? undefined : znode?.acl;
}

/** Whether a txn has changed the znode. The usage of a quota changes without one. */
function isTouched(a: HistoricalZnode | undefined, b: HistoricalZnode | undefined): boolean {
  return a?.stat.mzxid !== b?.stat.mzxid || a?.stat.aversion !== b?.stat.aversion;
}

function changedSince({ path, became, now }: Case): HistoryLine {
  if (now === undefined) return conflict(path, "it has been deleted since");
  const { czxid, ctime, mzxid, mtime } = now.stat;
  const by = (zxid: Zxid, timeMs: number) => `by ${zxidText(zxid)} at ${new Date(timeMs).toISOString()}`;
  if (czxid !== became?.stat.czxid) return conflict(path, `it has been created again, ${by(czxid, ctime)}`);
  if (mzxid !== became.stat.mzxid)
    return conflict(path, `it has been changed since, last ${by(mzxid, mtime)}`);
  return conflict(path, "its ACL has been changed since");
}

function conflict(path: string, reason: string): HistoryLine {
  return { type: "conflict", path, reason };
}

function skipped(path: string, reason: string): HistoryLine {
  return { type: "skipped", path, reason };
}
