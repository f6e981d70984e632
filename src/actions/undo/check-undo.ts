import { type ACL, type Client, Perms } from "../../client/index.ts";
import type { StepLine } from "../../protocol/history.ts";
import { parentOf } from "../../protocol/path.ts";
import { ActionError } from "../action-error.ts";
import { clientTarget } from "../import/client-target.ts";
import { type Growth, quotaExcess } from "../import/import-quotas.ts";
import { isWithin } from "../inspect.ts";
import { checkRules, guardOf, Permissions } from "../permissions.ts";
import { aclFromEntries } from "../znode-values.ts";
import type { UndoTxn } from "./undo-schedule.ts";

const VERBS = { create: "create", delete: "delete", set: "write" } as const;

/**
 * Checks the txns of an undo against the ACLs, rules and hard quotas, and resolves with warnings.
 * @throws {@link ActionError} or KeeperError if the server would reject one of them
 */
export async function checkUndo(
  client: Client,
  txns: readonly UndoTxn[],
  signal: AbortSignal,
): Promise<string[]> {
  if (txns.length === 0) return [];
  const steps = txns.flat().flatMap(({ step }) => step ?? []);
  const paths = steps.map(({ path }) => path);
  let root = paths[0] ?? "/";
  for (const path of paths) while (!isWithin(path, root)) root = parentOf(root)!;
  await checkRules(client, "undo", root, () => paths);
  await checkAcls(client, txns, steps, signal);
  // Not every server tells whether it enforces quotas, and by default it does not.
  const excess = await quotaExcess(clientTarget(client), steps.map(growthOf), signal);
  return excess === undefined ? [] : [`${excess}. With enforceQuota, the undo may stop there`];
}

/** Follows the ACLs through the txns, because a restored ACL can take away a permission that a later txn needs. */
async function checkAcls(
  client: Client,
  txns: readonly UndoTxn[],
  steps: readonly StepLine[],
  signal: AbortSignal,
): Promise<void> {
  const permissions = new Permissions(client);
  const present = new Map(steps.flatMap(({ path, before }) => (before === null ? [] : [[path, before]])));
  /** `near` is the nearest znode that exists before the undo. */
  const restored = new Map<string, { readonly acl: readonly ACL[]; readonly near: string }>();
  const requireRestored = async (path: string, perms: number, verb: string): Promise<void> => {
    const { acl, near } = restored.get(path)!;
    if (!(await permissions.wouldGrant(acl, perms, near)))
      throw new ActionError(`The old ACL of ${path} would not let you ${verb}`, "NOAUTH");
  };
  for (const txn of txns) {
    signal.throwIfAborted();
    if ("acl" in txn) {
      const { path, acl } = txn;
      const before = present.get(path)!;
      if (restored.has(path)) await requireRestored(path, Perms.admin, "change its ACL");
      else if (!(await permissions.allowsSetAcl(path, aclFromEntries(before.acl), before.stat.aversion)))
        throw new ActionError(`You may not change the ACL of ${path}`, "NOAUTH");
      restored.set(path, { acl, near: path });
      continue;
    }
    // Before each multi the writer checks that nobody else has changed these znodes.
    for (const path of new Set(txn.map(({ operation }) => guardOf(operation).path)))
      if (restored.has(path))
        await requireRestored(path, Perms.read | Perms.admin, "read it between the txns of this undo");
    for (const { operation, raise } of txn) {
      // A rejected marker only leaves a counter too low, which the writer reports.
      if (raise !== undefined || operation.type === "check") continue;
      const guard = guardOf(operation);
      const verb = `${VERBS[operation.type]} ${operation.path}`;
      const before = present.get(guard.path);
      if (restored.has(guard.path)) await requireRestored(guard.path, guard.perms, verb);
      else if (!(await permissions.allows(operation, before && aclFromEntries(before.acl))))
        throw new ActionError(`You may not ${verb}`, "NOAUTH");
      if (operation.type === "create")
        restored.set(operation.path, {
          acl: operation.acl!,
          near: restored.get(guard.path)?.near ?? guard.path,
        });
    }
  }
}

function growthOf({ op, path, before, after }: StepLine): Growth {
  const bytes = op === "setACL" ? 0 : (after?.stat.dataLength ?? 0) - (before?.stat.dataLength ?? 0);
  return { path, count: Number(op === "create") - Number(op === "delete"), bytes };
}
