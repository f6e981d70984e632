import { Buffer } from "node:buffer";
import { aclToText } from "../../core/auth/acl.ts";
import type { HistoryLine } from "../../protocol/history.ts";
import { childOf } from "../../protocol/path.ts";
import { RULES_PATH } from "../../protocol/rules.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { HistoricalZnode } from "../history-types.ts";
import type { PartialTree } from "../replay/partial-tree.ts";
import { replayAt } from "../replay/reach.ts";
import { heldFor } from "../replay/replay.ts";
import { checkDepth } from "./depth-limit.ts";
import { notAllowed, type QueryContext, redactedError, znodeJson } from "./query-context.ts";

/** One path at several points in time. */
export interface Compared {
  readonly path: string;
  /** The znode at each point in time. */
  readonly znodes: readonly (HistoricalZnode | undefined)[];
  /** True if the viewer may not read one of them. The walk does not descend then. */
  readonly isHidden: boolean;
}

/** Walks the scope at several points in time in lockstep, parents first. */
export async function* walkZxids(context: QueryContext, zxids: readonly Zxid[]): AsyncGenerator<Compared> {
  const { archive, scope, focus, access, turns } = context;
  const held = focus?.held ?? heldFor(scope, true);
  const trees: PartialTree[] = [];
  for (const zxid of zxids) {
    trees.push(trees[zxids.indexOf(zxid)] ?? (await replayAt(archive, held, zxid, zxid)).tree);
  }
  // The rules are in no list of children. Only the undo of an operation that has changed them has to mention them.
  const visits = (path: string): boolean =>
    (path !== RULES_PATH || focus?.isOperation === true) && (focus?.visits(path) ?? true);
  const pending = [scope];
  while (pending.length > 0) {
    const { path, depth } = pending.pop()!;
    checkDepth(path, scope.path);
    const znodes = trees.map((tree) => tree.znode(path));
    const isDenied = znodes.some((znode, at) => znode && !access.mayRead(path, znode.acl, zxids[at]!));
    // The undo of one txn only passes through the ancestors, and does not load their data.
    const hasData = held.keepsData?.(path) !== false;
    const isHidden = isDenied || (hasData && znodes.some((znode) => access.isRedacted(path, znode)));
    if (isHidden && path === scope.path) throw isDenied ? notAllowed() : redactedError(path);
    yield { path, znodes, isHidden };
    const names = isHidden || depth === 0 ? [] : [...new Set(trees.flatMap((tree) => tree.childNames(path)))];
    const wanted = names.filter((name) => visits(childOf(path, name)));
    for (const name of wanted.sort().reverse()) pending.push({ path: childOf(path, name), depth: depth - 1 });
    if (turns.isOver(path.length)) await turns.next();
  }
}

/** The znodes of the scope just after a txn. */
export async function* stateLines(context: QueryContext, at: Zxid): AsyncGenerator<HistoryLine> {
  for await (const { path, znodes, isHidden } of walkZxids(context, [at])) {
    const [znode] = znodes;
    if (isHidden) yield { type: "hidden", path };
    if (isHidden || znode === undefined) continue;
    const json = znodeJson(context, path, znode)!;
    const { pzxid, cversion, numChildren } = znode.stat;
    yield {
      type: "znode",
      path,
      ...json,
      stat: { ...json.stat, pzxid: zxidText(pzxid), cversion, numChildren },
    };
  }
}

/** The znodes that differ between two points in time. The log between them may have gaps. */
export async function* differenceLines(
  context: QueryContext,
  from: Zxid,
  to: Zxid,
): AsyncGenerator<HistoryLine> {
  for await (const { path, znodes, isHidden } of walkZxids(context, [from, to])) {
    const [before, after] = znodes;
    if (isHidden) yield { type: "hidden", path };
    else if (!isAlike(before, after)) {
      yield {
        type: "difference",
        path,
        before: znodeJson(context, path, before),
        after: znodeJson(context, path, after),
      };
    }
  }
}

/** Whether two znodes differ in nothing but versions, zxids and times. */
export function isAlike(a: HistoricalZnode | undefined, b: HistoricalZnode | undefined): boolean {
  return a === undefined || b === undefined
    ? a === b
    : hasSameType(a, b) && hasSameData(a, b) && hasSameAcl(a, b);
}

/** Whether two znodes have the same mode, TTL and owner. */
export function hasSameType(a: HistoricalZnode, b: HistoricalZnode): boolean {
  return a.mode === b.mode && a.ttlMs === b.ttlMs && a.stat.ephemeralOwner.equals(b.stat.ephemeralOwner);
}

/** Whether two znodes have equal data. Null differs from empty data. */
export function hasSameData({ data: a }: HistoricalZnode, { data: b }: HistoricalZnode): boolean {
  return a === null || b === null ? a === b : Buffer.compare(a, b) === 0;
}

/** Whether two znodes have equal ACLs. */
export function hasSameAcl(a: Pick<HistoricalZnode, "acl">, b: Pick<HistoricalZnode, "acl">): boolean {
  return aclToText(a.acl) === aclToText(b.acl);
}
