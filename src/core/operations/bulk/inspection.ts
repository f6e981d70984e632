import {
  type BatchInspection,
  INSPECTIONS,
  type SubtreePolicy,
  type ZnodeInspection,
  type ZnodeSummary,
} from "../../../protocol/inspection.ts";
import { childOf, nameOf, parentOf, QUOTA_PATH, validatePath } from "../../../protocol/path.ts";
import type { ActiveRule } from "../../access/rules/rule-set.ts";
import { listedStatOf } from "../../access/rules/unlisted.ts";
import { aclToText } from "../../auth/acl.ts";
import { Perms } from "../../auth/perms.ts";
import { isInSubtree } from "../../tree/subtree-counter.ts";
import { NO_NODE, type NodeRef } from "../../tree/tree-types.ts";
import { visibleAcl } from "../get-acl.ts";
import type { ReadContext } from "../operation.ts";

const NAMES = Object.values(INSPECTIONS);
const MODES = {
  none: "persistent",
  session: "ephemeral",
  container: "container",
  ttl: "persistent-ttl",
} as const;
/** Bounds the reply and its cost, because any client can add quotas. */
const QUOTAS_MAX = 1000;
/** Comparing a path with that of a quota takes longer than a step of a listing. */
const VISITS_PER_QUOTA = 3;
/** Bounds a summary, because its reader cannot know the size of an ACL in advance. */
const SUMMARY_ACL_CHARS_MAX = 2048;

/** The result of the inspection that a missing path stands for (`protocol/inspection.ts`), if any. */
export function inspectionAt(context: ReadContext, path: string): object | null | undefined {
  const isInspection = NAMES.some((name) => path.endsWith(name));
  if (!isInspection || validatePath(path) !== undefined) return undefined;
  const [name, parent] = [nameOf(path), parentOf(path)!];
  if (name === INSPECTIONS.root)
    return { isOpen: context.access.set.authorities.managers.includes("world:anyone") };
  if (name === INSPECTIONS.znode) return inspectZnode(context, parent);
  if (name === INSPECTIONS.summary) return summaryOf(context, parent);
  if (name === INSPECTIONS.batch) return batchLimitsAt(context, parent);
  return name === INSPECTIONS.policies ? policiesOf(context, parent) : undefined;
}

function inspectZnode(context: ReadContext, path: string): ZnodeInspection | undefined {
  const { tree } = context;
  const node = tree.lookup(path);
  if (node === NO_NODE || !context.allows(node, Perms.READ | Perms.ADMIN)) return undefined;
  return { mayAdminister: context.allows(node, Perms.ADMIN), ...lifetimeOf(context, node) };
}

function lifetimeOf({ tree }: ReadContext, node: NodeRef): Pick<ZnodeInspection, "mode" | "ttlMs"> {
  const kind = tree.ownerKind(node);
  return { mode: MODES[kind], ttlMs: kind === "ttl" ? tree.ttlMs(node) : undefined };
}

function summaryOf(context: ReadContext, path: string): ZnodeSummary | null | undefined {
  if (!context.mayRead(path)) return undefined;
  const { tree } = context;
  const node = tree.lookup(path);
  if (node === NO_NODE) return null;
  if (!context.allows(node, Perms.READ | Perms.ADMIN)) return undefined;
  let chars = 0;
  for (const { id } of tree.acl(node)) {
    chars += `${id.scheme}:${id.id}:cdrwa`.length;
    if (chars > SUMMARY_ACL_CHARS_MAX) return undefined;
  }
  const { czxid, aversion, dataLength, numChildren } = listedStatOf(tree, node, path);
  const { mode, ttlMs } = lifetimeOf(context, node);
  const acl = visibleAcl(context, node, path).map((entry) => aclToText([entry]));
  return { acl, stat: { czxid, aversion, dataLength, numChildren }, mode, ttlMs };
}

/** The paths that have a quota. Any client can add more, so each one counts towards the cost of the read. */
function* quotaTops({ tree }: ReadContext): Generator<string> {
  for (const top of tree.quota.prefixes) {
    tree.countVisits(VISITS_PER_QUOTA);
    yield top;
  }
}

function batchLimitsAt(context: ReadContext, path: string): BatchInspection {
  const { offersBulkWrites, options } = context;
  const hasQuota = quotaTops(context).some((top) => isInSubtree(path, top) || isInSubtree(top, path));
  return { requestBytesMax: options.frameBytesMax, isMultiSafe: offersBulkWrites && !hasQuota };
}

function policiesOf(context: ReadContext, path: string): SubtreePolicy[] {
  const { access, tree } = context;
  const isRelevant = (top: string): boolean =>
    isInSubtree(path, top) || (isInSubtree(top, path) && mayListDownTo(context, path, top));
  const rules = access.set.rules.filter(
    ({ scope, effect, isReportOnly }) => scope === "subtree" && effect !== "history" && !isReportOnly,
  );
  // A rule's text is for administrators, so one rule with the same effect stands for it.
  const ids = new Map(rules.map((rule) => [effectOf(rule), rule.id]));
  const policies = rules
    .filter(({ name }) => isRelevant(name))
    .map(
      (rule): SubtreePolicy => ({
        name: `rule ${rule.id}`,
        top: rule.name,
        terms: `rule ${ids.get(effectOf(rule))}`,
        restrictsReads: rule.readers !== undefined,
        restrictsWrites: rule.writers !== undefined,
        deniesWrites: !access.may("write", rule.name),
      }),
    );
  for (const top of quotaTops(context)) {
    if (policies.length >= rules.length + QUOTAS_MAX) break;
    if (!isRelevant(top)) continue;
    const limitsPath = `${QUOTA_PATH}${top}/zookeeper_limits`;
    const node = tree.lookup(limitsPath);
    const isReadable = node !== NO_NODE && context.allows(node, Perms.READ) && access.may("read", limitsPath);
    const terms = isReadable ? new TextDecoder().decode(tree.data(node)?.subarray(0, 200)) : top;
    policies.push({
      name: "a quota",
      top,
      terms: `quota ${terms}`,
      restrictsReads: false,
      restrictsWrites: false,
      deniesWrites: false,
      isEnforced: context.options.enforcesQuota,
    });
  }
  return policies;
}

function effectOf({ max, readers, writers }: ActiveRule): string {
  return JSON.stringify([max, readers?.toSorted(), writers?.toSorted()]);
}

/** ACLs and rules protect the names of children, so a policy must not reveal them. */
function mayListDownTo(context: ReadContext, path: string, top: string): boolean {
  if (!context.access.may("read", parentOf(top)!)) return false;
  let node = context.tree.lookup(path);
  for (const name of top.slice(childOf(path, "").length).split("/")) {
    if (node === NO_NODE) break;
    if (!context.allows(node, Perms.READ)) return false;
    node = context.tree.child(node, name);
  }
  return true;
}
