import { DoubleField, IntField, type NodeRows } from "./node-rows.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";

/** One row in 2^LANDMARK_BITS is a landmark, so a search walks over about that many siblings. */
const LANDMARK_BITS = 10;
/** The first children of a znode are never landmarks, so small znodes take no memory here. */
const CHILDREN_MIN = 256;
/** One step of a sort reads or moves this many children, which takes about a millisecond. */
const SORT_STEP = 32_768;

/** The children that a znode had at one time, by czxid. Entries of deleted children are skipped when visited. */
interface SortedChildren {
  readonly rows: Int32Array;
  readonly czxids: Float64Array;
}

type Sort = Generator<void, SortedChildren>;

/**
 * Visits a znode's children in the order of their czxids, from any czxid on, without walking over the earlier ones.
 *
 * Siblings are linked in the order in which they were added, which normally is that of their czxids. A sample of them,
 * the landmarks, is kept in an array for binary search. A snapshot written by Apache lists children in hash order. Such
 * siblings get a sorted index at their first visit. They are not relinked, because a snapshot may be walking over them.
 */
export class ChildOrder {
  readonly #rows: NodeRows;
  readonly #landmarks = new Map<NodeRef, NodeRef[]>();
  /** The znodes whose children are out of order, with their index or the sort that is building it. */
  readonly #unsorted = new Map<NodeRef, SortedChildren | Sort | null>();
  #lastMarked: NodeRef = NO_NODE;

  constructor(rows: NodeRows) {
    this.#rows = rows;
  }

  /** Called after `row` was appended to the children of `parent`, which now has `count` of them. */
  linked(parent: NodeRef, row: NodeRef, count: number): void {
    if (count < CHILDREN_MIN || !isLandmark(row)) return;
    const landmarks = this.#landmarks.get(parent);
    if (landmarks === undefined) this.#landmarks.set(parent, [row]);
    else landmarks.push(row);
  }

  /** Called after `row` was removed from the children of `parent`, which now has `count` of them. */
  unlinked(parent: NodeRef, row: NodeRef, count: number): void {
    if (count === 0) this.#emptied(parent);
    const landmarks = isLandmark(row) ? this.#landmarks.get(parent) : undefined;
    const at = landmarks?.indexOf(row) ?? -1;
    if (at < 0) return;
    landmarks!.splice(at, 1);
    if (landmarks!.length === 0) this.#landmarks.delete(parent);
  }

  /** Called after children of `parent` were retired without {@link unlinked}, and before their rows are reused. */
  prune(parent: NodeRef): void {
    if (this.#rows.int(parent, IntField.numChildren) === 0) this.#emptied(parent);
    const landmarks = this.#landmarks.get(parent)?.filter((row) => this.#rows.isInUse(row)) ?? [];
    if (landmarks.length === 0) this.#landmarks.delete(parent);
    else this.#landmarks.set(parent, landmarks);
  }

  #emptied(parent: NodeRef): void {
    if (this.#unsorted.size > 0 && this.#unsorted.delete(parent)) this.#lastMarked = NO_NODE;
  }

  /** Called when a row gets a czxid that may be out of order. This happens only during a load or replay. */
  backdated(row: NodeRef, czxid: number): void {
    const rows = this.#rows;
    const parent = rows.fixed(row, IntField.parent);
    if (parent === NO_NODE || parent === this.#lastMarked) return;
    const isAppendedInOrder =
      rows.fixed(row, IntField.nextSibling) === NO_NODE &&
      this.#czxid(rows.fixed(row, IntField.prevSibling)) <= czxid;
    if (isAppendedInOrder && (this.#unsorted.size === 0 || !this.#unsorted.has(parent))) return;
    this.#unsorted.set(parent, null);
    this.#lastMarked = parent;
  }

  /** Calls `visit` for each child whose czxid is at least `czxidMin`, oldest first, until it returns false. */
  visit(parent: NodeRef, czxidMin: number, visit: (row: NodeRef) => boolean): void {
    let linkedFrom = czxidMin;
    if (this.#unsorted.has(parent)) {
      const { rows, czxids } = this.#sorted(parent);
      for (let at = firstAtLeast(rows.length, (i) => czxids[i]!, czxidMin); at < rows.length; at++) {
        if (this.#isStillChild(parent, rows[at]!, czxids[at]!) && !visit(rows[at]!)) return;
      }
      // The children that were created after the index are in order, at the end of the list.
      linkedFrom = Math.max(czxidMin, (czxids.at(-1) ?? -1) + 1);
    }
    const landmarks = this.#landmarks.get(parent) ?? [];
    const after = firstAtLeast(landmarks.length, (i) => this.#czxid(landmarks[i]!), linkedFrom);
    let row = after > 0 ? landmarks[after - 1]! : this.#rows.int(parent, IntField.firstChild);
    for (; row !== NO_NODE; row = this.#rows.fixed(row, IntField.nextSibling)) {
      if (this.#czxid(row) >= linkedFrom && !visit(row)) return;
    }
  }

  /**
   * Does a bounded part of the sort that a visit would need. Returns true once none is left.
   * @param czxidMax the highest czxid in the tree
   */
  sortStep(parent: NodeRef, czxidMax: number): boolean {
    if (!this.#unsorted.has(parent)) return true;
    const sort = this.#unsorted.get(parent) ?? this.#sort(parent, czxidMax);
    if ("rows" in sort) return true;
    const step = sort.next();
    this.#unsorted.set(parent, step.done ? step.value : sort);
    this.#lastMarked = NO_NODE;
    return step.done === true;
  }

  #sorted(parent: NodeRef): SortedChildren {
    const count = this.#rows.int(parent, IntField.numChildren);
    while (!this.sortStep(parent, Number.POSITIVE_INFINITY));
    let sorted = this.#unsorted.get(parent) as SortedChildren;
    if (sorted.rows.length > 2 * count) {
      const { rows, czxids } = sorted;
      // The last entry stays even if it is stale, because it marks where the children in order begin.
      const isKept = (_: number, at: number): boolean =>
        at === rows.length - 1 || this.#isStillChild(parent, rows[at]!, czxids[at]!);
      sorted = { rows: rows.filter(isKept), czxids: czxids.filter(isKept) };
    }
    this.#unsorted.set(parent, sorted);
    return sorted;
  }

  /** Children may come and go between the steps. New ones have a czxid above `czxidMax`, and are left out. */
  *#sort(parent: NodeRef, czxidMax: number): Sort {
    const { rows, czxids } = newIndex(this.#rows.int(parent, IntField.numChildren));
    let count = 0;
    for (let read = 1; ; read++) {
      if (read % SORT_STEP === 0) {
        yield;
        while (count > 0 && !this.#isStillChild(parent, rows[count - 1]!, czxids[count - 1]!)) count--;
      }
      const row =
        count === 0
          ? this.#rows.int(parent, IntField.firstChild)
          : this.#rows.fixed(rows[count - 1]!, IntField.nextSibling);
      if (row === NO_NODE || this.#czxid(row) > czxidMax) break;
      rows[count] = row;
      czxids[count++] = this.#czxid(row);
    }
    return yield* mergeSort({ rows: rows.subarray(0, count), czxids: czxids.subarray(0, count) });
  }

  #isStillChild(parent: NodeRef, row: NodeRef, czxid: number): boolean {
    return (
      this.#rows.isInUse(row) &&
      this.#rows.fixed(row, IntField.parent) === parent &&
      this.#czxid(row) === czxid
    );
  }

  #czxid(row: NodeRef): number {
    return this.#rows.double(row, DoubleField.czxid);
  }
}

function newIndex(count: number): SortedChildren {
  return { rows: new Int32Array(count), czxids: new Float64Array(count) };
}

/** A stable sort by czxid. The built-in sorts cannot pause. */
function* mergeSort(children: SortedChildren): Sort {
  const count = children.rows.length;
  let from = children;
  let to = newIndex(count);
  let moved = 0;
  for (let width = 1; width < count; width *= 2, [from, to] = [to, from]) {
    for (let at = 0; at < count;) {
      const middle = Math.min(at + width, count);
      const end = Math.min(middle + width, count);
      for (let left = at, right = middle; at < end; at++) {
        const isLeft = right === end || (left < middle && from.czxids[left]! <= from.czxids[right]!);
        const next = isLeft ? left++ : right++;
        to.rows[at] = from.rows[next]!;
        to.czxids[at] = from.czxids[next]!;
        if (++moved % SORT_STEP === 0) yield;
      }
    }
  }
  return from;
}

/** The row number is hashed, because parents that are filled in turns get rows in a regular pattern. */
function isLandmark(row: NodeRef): boolean {
  return Math.imul(row, 0x9e3779b1) >>> (32 - LANDMARK_BITS) === 0;
}

/** The first index whose key is at least `min`, or `length`. All smaller keys must come before it. */
function firstAtLeast(length: number, keyAt: (index: number) => number, min: number): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1;
    if (keyAt(middle) < min) low = middle + 1;
    else high = middle;
  }
  return low;
}
