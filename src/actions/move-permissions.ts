import { inParallel } from "../base/concurrency.ts";
import type { Client } from "../client/index.ts";
import { childOf } from "../protocol/path.ts";
import { isMasked } from "./acl-entry.ts";
import { checkDeletable, deleteSubtree } from "./delete.ts";
import type { ReadZnode } from "./export/export.ts";
import { absolutePath } from "./export/export-format.ts";
import { checkRules, Permissions, PLACEHOLDER } from "./permissions.ts";
import { aclFromEntries } from "./znode-values.ts";

/**
 * Checks that the caller may delete the source of a move. The dry run of a deletion would read the ACL of each parent
 * again, so it runs only if the ACLs that the move has read leave a doubt.
 * @throws ActionError or KeeperError, the error that the deletion would meet
 */
export async function checkRemovable(
  client: Client,
  source: string,
  read: readonly ReadZnode[],
  signal: AbortSignal,
): Promise<void> {
  checkDeletable(client, source);
  await checkRules(client, "delete", source, () => read.map(({ znode }) => absolutePath(source, znode.path)));
  const parentsByAcl = new Map(
    read.filter(({ stat }) => stat.numChildren > 0).map(({ znode }) => [JSON.stringify(znode.acl), znode]),
  );
  const permissions = new Permissions(client);
  const verdicts = await inParallel(parentsByAcl.values(), async ({ path, acl = [] }) => {
    signal.throwIfAborted();
    // A masked password hash hides whether two ACLs are equal.
    if (acl.some(isMasked)) return false;
    const child = childOf(absolutePath(source, path), PLACEHOLDER);
    return permissions.allows({ type: "delete", path: child }, aclFromEntries(acl));
  });
  if (verdicts.includes(false) || !(await permissions.allows({ type: "delete", path: source })))
    await deleteSubtree(client, source, { signal, dryRun: true });
}
