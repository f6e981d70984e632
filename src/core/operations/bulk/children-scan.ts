import {
  addSize,
  DENIED_PATHS_MAX,
  emptyPage,
  keepLargest,
  parseScanPath,
  type ScannedChild,
  type ScanPage,
  type ScanRequest,
  type Size,
  SUMMED_ZNODES_MAX,
  scannedStat,
  weightOf,
} from "../../../protocol/children-scan.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { UNLISTED_PATHS } from "../../access/rules/unlisted.ts";
import { Perms } from "../../auth/perms.ts";
import { NO_NODE, type NodeRef } from "../../tree/tree-types.ts";
import type { ReadContext } from "../operation.ts";
import { writeReply } from "./discovery.ts";
import { readable } from "./lists.ts";

/** A page is full after this much work, counted in visited znodes. That takes about half a millisecond. */
const PAGE_WORK = 4096;
/** A scan checks and measures each znode, so fairness charges it for several of the visits of a listing. */
const VISITS_PER_WORK = 5;
/** The work of encoding an entry besides its name, and of checking a path against the rules. */
const ENTRY_WORK = 24;
const RULE_WORK = 8;
const NAME_BYTES_PER_WORK = 8;
/** The children of one txn are split over pages only if they may take more work than this. */
const UNSPLIT_WORK = 2 * PAGE_WORK;
/** A sort key is a 28-bit hash times this, plus an index. */
const INDEXES = 2 ** 25;

/** Serves the getData of a scan. Returns false, and writes nothing, for any other path. */
export function serveScan(context: ReadContext, path: string): boolean {
  const request = parseScanPath(path);
  if (request === undefined) return false;
  const parent = readable(context, request.path);
  const page = parent < 0 ? emptyPage() : new ChildrenScan(context, request).read(parent);
  if (parent === ErrorCode.NOAUTH) page.denied.count = page.denied.paths.push(request.path);
  return writeReply(context, new TextEncoder().encode(JSON.stringify(page)));
}

class ChildrenScan {
  readonly #context: ReadContext;
  readonly #request: ScanRequest;
  readonly #isRuled: boolean;
  readonly #unlisted: readonly NodeRef[];
  readonly #page = emptyPage();
  readonly #largest: ScannedChild[] = [];
  readonly #denied: NodeRef[] = [];
  /** That of the current child. */
  readonly #size: Size = { znodes: 0, bytes: 0 };
  #work = 0;

  constructor(context: ReadContext, request: ScanRequest) {
    this.#context = context;
    this.#request = request;
    this.#unlisted = UNLISTED_PATHS.map((path) => context.tree.lookup(path)).filter(
      (node) => node !== NO_NODE,
    );
    this.#isRuled = context.access.set.deniesReads;
  }

  read(parent: NodeRef): ScanPage {
    const { tree } = this.#context;
    const page = this.#page;
    if (tree.sortChildrenStep(parent)) this.#addChildren(parent);
    else [page.next, this.#work] = [this.#request.from, PAGE_WORK];
    tree.countVisits(VISITS_PER_WORK * this.#work);
    page.entries.push(...this.#largest);
    page.denied.count = this.#denied.length;
    for (const node of this.#denied.slice(0, DENIED_PATHS_MAX)) page.denied.paths.push(tree.pathOf(node));
    return page;
  }

  #addChildren(parent: NodeRef): void {
    const { tree } = this.#context;
    const page = this.#page;
    let [czxid, hashMin] = this.#request.from;
    let ofTxn: NodeRef[] = [];
    tree.visitChildrenByAge(parent, czxid, (child) => {
      if (tree.czxid(child) === czxid) return ofTxn.push(child) > 0;
      this.#addTxn(ofTxn, hashMin);
      ofTxn = [child];
      czxid = tree.czxid(child);
      hashMin = 0;
      if (this.#work >= PAGE_WORK) page.next ??= [czxid, 0];
      return page.next === undefined;
    });
    if (page.next === undefined) this.#addTxn(ofTxn, hashMin);
  }

  /** Adds the children that one txn has created, and sets `next` if the page fills up among them. */
  #addTxn(children: readonly NodeRef[], hashMin: number): void {
    if (hashMin === 0 && (children.length === 1 || this.#expectedWork(children) <= UNSPLIT_WORK)) {
      for (const child of children) this.#add(child);
      return;
    }
    const { tree } = this.#context;
    const keys = new Float64Array(children.map((child, at) => nameHash(tree.nameOf(child)) * INDEXES + at));
    tree.countVisits(VISITS_PER_WORK * children.length);
    let lastHash = hashMin;
    for (const key of keys.sort()) {
      const hash = Math.floor(key / INDEXES);
      if (hash < hashMin) continue;
      if (hash > lastHash && this.#work >= PAGE_WORK) {
        this.#page.next = [tree.czxid(children[0]!), hash];
        return;
      }
      lastHash = hash;
      this.#add(children[key - hash * INDEXES]!);
    }
  }

  #expectedWork(children: readonly NodeRef[]): number {
    const { tree } = this.#context;
    const visit = this.#isRuled ? RULE_WORK : 1;
    let work = 0;
    for (const child of children) {
      if (this.#request.top === 0) work += visit + this.#entryWork(child);
      else work += tree.numChildren(child) > 0 ? visit * SUMMED_ZNODES_MAX : visit;
    }
    return work;
  }

  #entryWork(node: NodeRef): number {
    return ENTRY_WORK + Math.floor(this.#context.tree.nameLength(node) / NAME_BYTES_PER_WORK);
  }

  #add(child: NodeRef): void {
    if (!this.#mayRead(child)) return;
    const { tree } = this.#context;
    const { top } = this.#request;
    const size = this.#size;
    const deniedBefore = this.#denied.length;
    size.znodes = size.bytes = 0;
    if (top > 0 && this.#sum(child, SUMMED_ZNODES_MAX - 1) >= 0) {
      const isSmall = this.#largest.length === top && weightOf(size) <= weightOf(this.#largest[top - 1]!);
      const unnamed = isSmall ? size : keepLargest(this.#largest, this.#entry(child, size, false), top);
      if (unnamed !== undefined) addSize(this.#page.rest, unnamed);
      return;
    }
    this.#denied.length = deniedBefore;
    const entry = this.#entry(
      child,
      { znodes: 1, bytes: tree.dataLength(child) },
      tree.numChildren(child) > 0,
    );
    this.#page.entries.push(
      top > 0 ? entry : { ...entry, stat: scannedStat(tree.stat(child), tree.ownerKind(child)) },
    );
  }

  /** Adds a subtree to the size. Returns how many more descendants may be visited, which is negative if it gave up. */
  #sum(node: NodeRef, allowed: number): number {
    const { tree } = this.#context;
    this.#size.znodes++;
    this.#size.bytes += tree.dataLength(node);
    let left = allowed - tree.numChildren(node);
    for (let child = tree.firstChild(node); child !== NO_NODE && left >= 0; child = tree.nextSibling(child))
      if (this.#mayRead(child)) left = this.#sum(child, left);
    return left;
  }

  #mayRead(node: NodeRef): boolean {
    if (this.#unlisted.includes(node)) return false;
    const context = this.#context;
    const path = this.#isRuled ? context.tree.pathOf(node) : undefined;
    this.#work += path === undefined ? 1 : RULE_WORK + Math.floor(path.length / NAME_BYTES_PER_WORK);
    if (context.allows(node, Perms.READ) && (path === undefined || context.mayRead(path))) return true;
    this.#denied.push(node);
    return false;
  }

  #entry(node: NodeRef, { znodes, bytes }: Size, isPartial: boolean): ScannedChild {
    const { tree } = this.#context;
    this.#work += this.#entryWork(node);
    let children = tree.numChildren(node);
    for (const unlisted of this.#unlisted) if (tree.parent(unlisted) === node) children--;
    return { name: tree.nameOf(node), znodes, bytes, children, isPartial };
  }
}

/** The top 28 bits of FNV-1a. */
function nameHash(name: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193);
  return hash >>> 4;
}
