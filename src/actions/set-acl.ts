import { inParallel } from "../base/concurrency.ts";
import { type ACL, type Client, KeeperError, Perms } from "../client/index.ts";
import { isMasked } from "./acl-entry.ts";
import { ActionError } from "./action-error.ts";
import { isExported } from "./export/export.ts";
import { type ActionOptions, asOneOperation, trackWrites } from "./operation.ts";
import { pacedWalk, type Visited, type WidthLimit } from "./walk/paced-walk.ts";
import { aclToEntries } from "./znode-values.ts";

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
  const allowedAcls = new Set<string>();
  const onDenied = (path: string): void => {
    if (isExported(root, path))
      throw new ActionError(`You may not read ${path}. Nothing was changed.`, "NOAUTH");
  };
  for await (const { found } of pacedWalk(client, root, { ...width, onDenied })) {
    signal.throwIfAborted();
    for (const znode of found.filter(({ path }) => isExported(root, path))) {
      if (!partial) await requireAdmin(client, znode, allowedAcls);
      targets.push({ path: znode.path, aversion: znode.stat.aversion });
    }
    onProgress?.(0, targets.length);
  }
  return targets;
}

/** Only the server knows its schemes and super users, so it is probed with a wrong version, once per ACL. */
async function requireAdmin(
  client: Client,
  { path, acl, stat }: Visited,
  allowedAcls: Set<string>,
): Promise<void> {
  if (acl.some(({ id, perms }) => id.scheme === "world" && perms & Perms.admin)) return;
  const entries = aclToEntries(acl);
  if (allowedAcls.has(entries.join())) return;
  // The server hides password hashes only from those who lack the permission.
  const isDenied =
    entries.some(isMasked) ||
    (await client.setAcl(path, acl, { aversion: (stat.aversion ^ 0x4000_0000) & 0x7fff_ffff }).then(
      () => false,
      (error: unknown) => {
        if (error instanceof KeeperError) return error.code === "NOAUTH";
        throw error;
      },
    ));
  if (isDenied)
    throw new ActionError(`You may not change the ACL of ${path}. Nothing was changed.`, "NOAUTH");
  allowedAcls.add(entries.join());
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
  const writeAll = () =>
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
      // The writes in flight end before a failure is reported, so that its count includes them.
      await inParallel(targets, write, WRITES_AT_ONCE);
      if (failures.length > 0) throw failures.at(-1);
    });
  const { since } = await (targets.length > 1 ? asOneOperation(client, root, writeAll) : writeAll());
  const rejected = targets.flatMap(({ path }) => (codes.has(path) ? { path, code: codes.get(path)! } : []));
  return { changed, rejected, since };
}
