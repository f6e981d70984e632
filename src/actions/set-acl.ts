import { type ACL, type Client, digestAcl, formatAcl } from "../client/index.ts";
import { isMasked } from "./acl-entry.ts";
import { AclRounds, type AclTarget, type RejectedAcl } from "./acl-rounds.ts";
import { ActionError, type UndoTarget } from "./action-error.ts";
import { isExported } from "./export/export.ts";
import { inspect } from "./inspect.ts";
import { type ActionOptions, asOneOperation, trackWrites } from "./operation.ts";
import { checkRules, Permissions } from "./permissions.ts";
import { pacedWalk, type WidthLimit } from "./walk/paced-walk.ts";
import { aclToEntries } from "./znode-values.ts";

/** How often the subtree is searched for znodes that have appeared meanwhile. */
const ROUNDS_MAX = 5;
const STILL_CREATED = "clients keep creating znodes with another ACL; stop them or change their ACL";

export interface AclPlanOptions extends ActionOptions {
  /** Leaves it to the writes to find the znodes whose ACL the caller may not change. */
  readonly partial?: boolean | undefined;
  readonly width?: WidthLimit;
}

/** What an ACL cannot hide while any client can make itself an administrator. */
const OPEN_ROOT_WARNING =
  "There is no administrator, so any client can still read the earlier values, and the present ones in a backup. To end that, run `menagerie init-admin USER`.";

/** The warning for an ACL that restricts reading, unless the server has an administrator or is Apache's. */
export async function openRootWarning(client: Client): Promise<string | undefined> {
  return (await inspect(client, "root", "/"))?.isOpen ? OPEN_ROOT_WARNING : undefined;
}

/** The sizes of MD5, SHA-1 and the variants of SHA-2 and SHA-3. */
const HASH_BYTES = [16, 20, 28, 32, 48, 64];

/**
 * Like {@link checkedAcl}, for an ACL that a person has typed. Servers accept a password in place of its hash, which
 * locks that user out and shows the password to whoever administers the znode.
 */
export function checkedTypedAcl<T extends readonly ACL[]>(acl: T, path: string): T {
  for (const { id, perms } of checkedAcl(acl, path)) {
    const [, user, typed] = (id.scheme === "digest" && /^([^:]+):(.*)$/s.exec(id.id ?? "")) || [];
    if (user === undefined || typed === undefined) continue;
    const hash = Buffer.from(typed, "base64");
    if (hash.toString("base64") === typed && HASH_BYTES.includes(hash.length)) continue;
    throw new ActionError(
      `The entry for digest:${user} needs a hash and not the password, or no login can match it. ` +
        `With the servers' default algorithm, the entry for that password is ${formatAcl(digestAcl(user, typed, { perms }))}`,
      "INVALIDACL",
    );
  }
  return acl;
}

/** Returns an ACL that may be written. @throws {@link ActionError} if it would lock a user out */
export function checkedAcl<T extends readonly ACL[]>(acl: T, path: string): T {
  const masked = aclToEntries(acl).find(isMasked);
  if (masked === undefined) return acl;
  throw new ActionError(
    `"${masked}" in the ACL for ${path} lacks its password hash and would lock that user out. Only users with the admin permission see and export hashes.`,
    "INVALIDACL",
  );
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
      targets.push({ path, aversion: stat.aversion, isLeaf: stat.numChildren === 0 });
    }
    onProgress?.(0, targets.length);
  }
  if (!partial) await checkRules(client, "setACL", root, () => targets.map(({ path }) => path));
  return targets;
}

/**
 * Replaces the ACL of each target, and then of the znodes that have appeared below the first meanwhile. If `rejected`
 * is empty, a last walk has found no znode with another ACL.
 * @throws ActionError, IncompleteError
 */
export async function writeAcls(
  client: Client,
  targets: readonly AclTarget[],
  acl: readonly ACL[],
  { signal, onProgress }: ActionOptions,
): Promise<{
  readonly changed: number;
  readonly rejected: readonly RejectedAcl[];
  readonly since: string;
  readonly undo: UndoTarget;
}> {
  const root = targets[0]!.path;
  const rounds = new AclRounds(client, root, checkedAcl(acl, root), signal);
  const writeAll = (anchor?: string) =>
    trackWrites(client, { path: root, verb: "given the new ACL", onProgress }, async (report) => {
      // The markers need READ on their anchor, which the new ACL may take away.
      let pending = anchor === root ? [...targets.slice(1), targets[0]!] : targets;
      for (let round = 0, total = 0; round < ROUNDS_MAX && pending.length > 0; round++) {
        total += pending.length;
        report(rounds.changed, total);
        await rounds.write(pending, () => report(rounds.changed, total));
        pending = await rounds.findRemaining();
      }
      for (const { path } of pending)
        rounds.rejected.set(path, { path, code: "BADVERSION", reason: STILL_CREATED });
    });
  const { since, undo } = await (targets.length > 1 ? asOneOperation(client, root, writeAll) : writeAll());
  const order = new Set([...targets.map(({ path }) => path), ...rounds.rejected.keys()]);
  return {
    changed: rounds.changed,
    rejected: [...order].flatMap((path) => rounds.rejected.get(path) ?? []),
    since,
    undo,
  };
}
