import { inParallel } from "../base/concurrency.ts";
import { type ACL, type Client, KeeperError } from "../client/index.ts";
import { ActionError } from "./action-error.ts";
import { isExported } from "./export/export.ts";
import { type ActionOptions, asOneOperation, trackWrites } from "./operation.ts";
import { checkRules, Permissions } from "./permissions.ts";
import { pacedWalk, type WidthLimit } from "./walk/paced-walk.ts";

const WRITES_AT_ONCE = 200;

/** A znode whose ACL is to be replaced, unless it has changed since it had this version. */
export interface AclTarget {
  readonly path: string;
  readonly aversion: number | undefined;
}

/** A znode that has kept its ACL. */
export interface RejectedAcl {
  readonly path: string;
  readonly code: string;
}

export interface AclPlanOptions extends ActionOptions {
  /** Leaves it to the writes to find the znodes whose ACL the caller may not change. */
  readonly partial?: boolean | undefined;
  readonly width?: WidthLimit;
}

/**
 * Lists the znodes whose ACL a recursive change replaces, the root first. The new ACL may forbid listing, so this comes
 * before any write. From `/` it leaves out `/zookeeper`, which belongs to the servers.
 * @throws {@link ActionError} if the caller may not read, or may not change, one of them
 */
export async function planAclChange(
  client: Client,
  root: string,
  { signal, onProgress, partial, width }: AclPlanOptions,
): Promise<AclTarget[]> {
  const targets: AclTarget[] = [];
  const parents: string[] = [];
  const permissions = new Permissions(client);
  const onDenied = (path: string): void => {
    if (isExported(root, path))
      throw new ActionError(`You may not read ${path}. Nothing was changed.`, "NOAUTH");
  };
  for await (const { found } of pacedWalk(client, root, { ...width, onDenied })) {
    signal.throwIfAborted();
    for (const { path, acl, stat } of found.filter(({ path }) => isExported(root, path))) {
      if (!partial && !(await permissions.allowsSetAcl(path, acl, stat.aversion)))
        throw new ActionError(`You may not change the ACL of ${path}. Nothing was changed.`, "NOAUTH");
      targets.push({ path, aversion: stat.aversion });
      if (stat.numChildren > 0) parents.push(path);
    }
    onProgress?.(0, targets.length);
  }
  if (!partial) await checkRules(client, "setACL", () => parents);
  return targets;
}

/**
 * Replaces the ACL of each target, and continues after one that the server rejects.
 * @throws IncompleteError
 */
export async function writeAcls(
  client: Client,
  targets: readonly AclTarget[],
  acl: readonly ACL[],
  { signal, onProgress }: ActionOptions,
): Promise<{ readonly changed: number; readonly rejected: readonly RejectedAcl[]; readonly since: string }> {
  const root = targets[0]!.path;
  const codes = new Map<string, string>();
  let changed = 0;
  const writeAll = (anchor?: string) =>
    trackWrites(client, { path: root, verb: "given the new ACL", onProgress }, async (report) => {
      const failures: unknown[] = [];
      const write = async ({ path, aversion }: AclTarget): Promise<void> => {
        if (failures.length > 0) return;
        try {
          signal.throwIfAborted();
          await client.setAcl(path, acl, { aversion });
          report(++changed, targets.length);
        } catch (error) {
          if (!(error instanceof KeeperError)) failures.push(error);
          else if (error.code !== "NONODE") codes.set(path, error.code);
        }
      };
      report(0, targets.length);
      // The markers need READ on their anchor, which the new ACL may take away.
      const ordered = anchor === root ? [...targets.slice(1), targets[0]!] : targets;
      // The writes in flight end before a failure is reported, so that its count includes them.
      await inParallel(ordered, write, WRITES_AT_ONCE);
      if (failures.length > 0) throw failures.at(-1);
    });
  const { since } = await (targets.length > 1 ? asOneOperation(client, root, writeAll) : writeAll());
  const rejected = targets.flatMap(({ path }) => (codes.has(path) ? { path, code: codes.get(path)! } : []));
  return { changed, rejected, since };
}
