// Foresees which writes the server would reject. Only the server knows its schemes, super users and rules, so it is
// probed with requests that cannot succeed.

import { IN_FLIGHT_MAX, inParallel } from "../base/concurrency.ts";
import { type ACL, type Client, KeeperError, op, Perms, type WriteOp } from "../client/index.ts";
import { ErrorCode } from "../protocol/error-code.ts";
import { isCode } from "../protocol/is-code.ts";
import { childOf, parentOf } from "../protocol/path.ts";
import { RULES_PATH } from "../protocol/rules.ts";
import { TRIAL_END } from "../protocol/trial.ts";
import { ZXID_NONE } from "../protocol/zxid.ts";
import type { RejectedWrite } from "./import/import-target.ts";
import { inspect, isWithin, serverPathOf } from "./inspect.ts";
import { absence } from "./walk/paced-walk.ts";
import { aclToEntries } from "./znode-values.ts";

/** The name of a child that does not exist, on which a write is tried. */
export const PLACEHOLDER = ".menagerie-trial";
const NOBODY: readonly ACL[] = [{ perms: 0, id: { scheme: "world", id: "anyone" } }];

/** Has the server check writes without applying them. Resolves with null if it accepts all. */
export async function trial(client: Client, operations: readonly WriteOp[]): Promise<RejectedWrite | null> {
  try {
    await client.multi([...operations, ...TRIAL_END]);
  } catch (error) {
    // A read-only server cannot check writes, but it rejects the first real one too.
    if (isCode(error, "NOTREADONLY")) return null;
    if (!(error instanceof KeeperError) || error.index === undefined) throw error;
    return error.index < operations.length ? { index: error.index, code: error.code } : null;
  }
  throw new Error("the server applied a multi whose checks contradict each other");
}

/** The znode whose ACL decides about a write, and the permission that it needs there. */
export function guardOf({ type, path }: Pick<WriteOp, "type" | "path">): { path: string; perms: number } {
  if (type === "set") return { path, perms: Perms.write };
  return { path: parentOf(path)!, perms: type === "create" ? Perms.create : Perms.delete };
}

/** What ACLs allow the caller. Each permission is probed once per ACL, and not at all if everybody has it. */
export class Permissions {
  readonly #client: Client;
  readonly #acls = new Map<string, readonly ACL[] | string>();
  readonly #known = new Map<string, boolean>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** Reads the ACLs of these znodes together, which {@link allows} would read one at a time. */
  async prefetch(paths: Iterable<string>, signal: AbortSignal): Promise<void> {
    const read = async (path: string): Promise<void> => {
      signal.throwIfAborted();
      await this.#aclOf(path);
    };
    await inParallel(new Set(paths), read, IN_FLIGHT_MAX);
  }

  /** Whether the present ACLs allow a write. `acl` is that of its guard, if the caller knows it. */
  async allows(
    { type, path }: { readonly type: "create" | "delete" | "set"; readonly path: string },
    acl?: readonly ACL[],
  ): Promise<boolean> {
    const guard = guardOf({ type, path });
    const present = acl ?? (await this.#aclOf(guard.path));
    if (typeof present !== "string" && grantsAnyone(present, guard.perms)) return true;
    const key = `${type} ${typeof present === "string" ? guard.path : aclToEntries(present)}`;
    if (!this.#known.has(key)) {
      const rejection = await trial(this.#client, [type === "set" ? op.set(path, null) : op[type](path)]);
      this.#known.set(key, rejection?.code !== "NOAUTH");
    }
    return this.#known.get(key)!;
  }

  /** Whether the caller may change the ACL that a znode has now. */
  async allowsSetAcl(path: string, acl: readonly ACL[], aversion: number): Promise<boolean> {
    if (grantsAnyone(acl, Perms.admin)) return true;
    const key = `setAcl ${aclToEntries(acl)}`;
    const inspected = this.#known.has(key) ? undefined : await inspect(this.#client, "znode", path);
    if (inspected !== undefined) this.#known.set(key, inspected.mayAdminister);
    if (!this.#known.has(key)) {
      try {
        await this.#client.setAcl(path, acl, { aversion: (aversion ^ 0x4000_0000) & 0x7fff_ffff });
      } catch (error) {
        if (!(error instanceof KeeperError)) throw error;
        this.#known.set(key, error.code !== "NOAUTH");
      }
    }
    return this.#known.get(key) ?? true;
  }

  /**
   * Whether an ACL that no znode has yet would grant one of `perms`. The identities that it grants them to get CREATE
   * on a placeholder, which is tried below the existing znode `near`, or else below the root.
   */
  async wouldGrant(acl: readonly ACL[], perms: number, near: string): Promise<boolean> {
    if (grantsAnyone(acl, perms)) return true;
    const holders = acl.filter((entry) => entry.perms & perms).map(({ id }) => ({ id, perms: Perms.create }));
    const key = `among ${aclToEntries(holders)}`;
    for (const parent of [near, "/"]) {
      if (this.#known.has(key) || this.#known.has(`${key} below ${parent}`)) continue;
      const path = childOf(parent, PLACEHOLDER);
      const rejection = await trial(this.#client, [
        op.create(path, { acl: holders.length > 0 ? holders : NOBODY }),
        op.create(childOf(path, PLACEHOLDER)),
      ]);
      if (rejection?.index === 0) this.#known.set(`${key} below ${parent}`, false);
      else this.#known.set(key, rejection?.code !== "NOAUTH");
    }
    // Without a placeholder, only the entries can decide.
    return this.#known.get(key) ?? holders.length > 0;
  }

  async #aclOf(path: string): Promise<readonly ACL[] | string> {
    if (!this.#acls.has(path))
      this.#acls.set(path, await this.#client.getAcl(path).then(({ acl }) => acl, absence));
    return this.#acls.get(path)!;
  }
}

function grantsAnyone(acl: readonly ACL[], perms: number): boolean {
  return acl.some((entry) => entry.id.scheme === "world" && (entry.perms & perms) !== 0);
}

/**
 * Rules restrict subtrees whatever their ACLs say.
 * @param listPaths resolves with the znodes at or below `root` that the action writes. It is called only if needed.
 * @throws KeeperError the rejection that the operation `name` would meet
 */
export async function checkRules(
  client: Client,
  name: string,
  root: string,
  listPaths: () => readonly string[] | Promise<readonly string[]>,
): Promise<void> {
  const policies = await inspect(client, "policies", root);
  const tops = policies?.filter(({ deniesWrites }) => deniesWrites).map(({ top }) => top);
  if (tops === undefined ? !(await hasRules(client)) : tops.length === 0) return;
  const paths = await listPaths();
  const path =
    tops === undefined
      ? await probeRules(client, root, paths)
      : paths.find((each) => tops.some((top) => isWithin(serverPathOf(client, each), top)));
  if (path === undefined) return;
  const codeNumber = ErrorCode.NOAUTH;
  const hint = "a rule does not let you write in this subtree";
  throw new KeeperError({ code: "NOAUTH", codeNumber, path, op: name, zxid: ZXID_NONE, hint });
}

/** Whether the ensemble stores any rule. Below a chroot that is unknown, and the result is false. */
export async function hasRules(client: Client): Promise<boolean> {
  const rules = await client.exists(RULES_PATH).catch(absence);
  return typeof rules !== "string" && Boolean(rules?.numChildren);
}

/** Finds a restricted parent through an Apache server. Each probe takes a txn there, so leaves are not probed. */
async function probeRules(
  client: Client,
  root: string,
  paths: readonly string[],
): Promise<string | undefined> {
  const deepest = new Set(paths.map((path) => (path === root ? path : parentOf(path)!)));
  for (const parent of [...deepest].map(parentOf)) deepest.delete(parent!);
  // The server checks rules first, and no ACL applies to a missing znode.
  const verdicts = await inParallel(deepest, (path) =>
    trial(client, [op.set(childOf(path, PLACEHOLDER), null)]),
  );
  return [...deepest].find((_, at) => verdicts[at]?.code === "NOAUTH");
}
