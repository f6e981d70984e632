import { maskAcl } from "../../core/auth/acl.ts";
import type { HistoryLine, StepLine } from "../../protocol/history.ts";
import { CONFIG_PATH, parentOf } from "../../protocol/path.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { PastZnode } from "../past.ts";
import { BadQuestion } from "../past-unknown.ts";
import { replayAt } from "../replay/reach.ts";
import { type Inquiry, znodeJson } from "./inquiry.ts";
import { hasSameAcl, hasSameData, hasSameType, isAlike, walkMoments } from "./states.ts";

/** The most znodes in one undo. No multi of a usual size could hold more. */
const ZNODES_MAX = 100_000;

/** A znode before the range, after it, and at present. */
interface Case {
  readonly path: string;
  readonly was: PastZnode | undefined;
  readonly became: PastZnode | undefined;
  readonly now: PastZnode | undefined;
}

/** Plans the operations that take back the changes after `from` up to `to`, in the order in which they must run. */
export async function* undoLines(inquiry: Inquiry, from: Zxid, to: Zxid): AsyncGenerator<HistoryLine> {
  if (inquiry.focus?.paths.size === 0) {
    yield { type: "note", text: `The txn ${zxidText(to)} has changed no znode in this subtree` };
    return;
  }
  const plan = new UndoPlan(inquiry);
  const deletions: Case[] = [];
  for await (const { path, znodes, isHidden } of walkMoments(inquiry, [from, to, inquiry.archive.present])) {
    const [was, became, now] = znodes;
    const each = { path, was, became, now };
    const needsUndo = isTouched(was, became) && !isAlike(was, became) && !isAlike(was, now);
    if (now === undefined || now.mode === "ephemeral") plan.barren.add(path);
    if (isHidden)
      yield needsUndo || inquiry.focus ? conflict(path, "you may not read it") : { type: "hidden", path };
    else if (needsUndo && was !== undefined) yield* await plan.restore(each, was);
    else if (needsUndo && deletions.push(each) > ZNODES_MAX) {
      throw new BadQuestion(`This undo would delete more than ${ZNODES_MAX} znodes. Undo smaller subtrees`);
    }
  }
  for (const each of deletions.reverse()) yield plan.remove(each, each.now!);
}

class UndoPlan {
  /** The paths that cannot have children, even after the steps so far. */
  readonly barren = new Set<string>();
  readonly #inquiry: Inquiry;
  readonly #removedChildren = new Map<string | undefined, number>();

  constructor(inquiry: Inquiry) {
    this.#inquiry = inquiry;
  }

  /** Brings a znode back to what it was. Parents must come before their children. */
  async restore(each: Case, was: PastZnode): Promise<HistoryLine[]> {
    const { path, became, now } = each;
    if (path === CONFIG_PATH) return [skipped(path, "only reconfig can change the members of an ensemble")];
    if (was.mode === "ephemeral" && now?.stat.czxid !== was.stat.czxid) return [skipped(path, EPHEMERAL)];
    if (now?.stat.czxid !== became?.stat.czxid) return [changedSince(each)];
    if (became === undefined || now === undefined) return [await this.#create(each, was)];
    if (!hasSameType(was, now))
      return [conflict(path, `it was replaced by another kind of znode (${now.mode})`)];
    const needsData = !hasSameData(was, became) && !hasSameData(was, now);
    const needsAcl = !hasSameAcl(was, became) && !hasSameAcl(was, now);
    if (needsData && now.stat.mzxid !== became.stat.mzxid) return [changedSince(each)];
    if (needsAcl && now.stat.aversion !== became.stat.aversion) return [changedSince(each)];
    if (needsAcl && this.#isMasked(path, was)) return [conflict(path, MASKED)];
    return [
      ...(needsData ? [this.#step("setData", each)] : []),
      ...(needsAcl ? [this.#step("setACL", each)] : []),
    ];
  }

  /** Deletes a znode that did not exist. Children must come before their parents. */
  remove(each: Case, now: PastZnode): HistoryLine {
    const { path, became } = each;
    if (now.mode === "ephemeral") return skipped(path, EPHEMERAL);
    if (isTouched(became, now)) return changedSince(each);
    const removed = this.#removedChildren;
    if (now.stat.numChildren > (removed.get(path) ?? 0))
      return conflict(path, "it has children that this undo does not delete");
    removed.set(parentOf(path), (removed.get(parentOf(path)) ?? 0) + 1);
    return this.#step("delete", each);
  }

  async #create(each: Case, was: PastZnode): Promise<HistoryLine> {
    const { path } = each;
    if (!(await this.#hasParent(path))) return conflict(path, "its parent is gone");
    if (this.#isMasked(path, was)) return conflict(path, MASKED);
    this.barren.delete(path);
    return this.#step("create", each);
  }

  async #hasParent(path: string): Promise<boolean> {
    const { archive, scope } = this.#inquiry;
    const parent = parentOf(path)!;
    if (path !== scope.path || parent === "/") return !this.barren.has(parent);
    const { tree } = await replayAt(archive, { path: parent, depth: 0 }, archive.present, archive.present);
    return (tree.znode(parent)?.mode ?? "ephemeral") !== "ephemeral";
  }

  #isMasked(path: string, was: PastZnode): boolean {
    return !this.#inquiry.access.mayAdminister(path, was.acl) && !hasSameAcl(was, { acl: maskAcl(was.acl) });
  }

  #step(op: StepLine["op"], { path, was, now }: Case): StepLine {
    return {
      type: "step",
      op,
      path,
      before: znodeJson(this.#inquiry, path, now),
      after: znodeJson(this.#inquiry, path, was),
    };
  }
}

const EPHEMERAL = "an ephemeral znode belongs to its session";
const MASKED = "its old ACL has password hashes, which only an administrator of the znode may read";

/** Whether a txn has changed the znode. The usage of a quota changes without one. */
function isTouched(a: PastZnode | undefined, b: PastZnode | undefined): boolean {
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
