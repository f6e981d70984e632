import { batches } from "../../base/batches.ts";
import type { ScanPosition } from "../../protocol/children-scan.ts";
import { INSPECTIONS, inspectionIn } from "../../protocol/inspection.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf, parentOf, pathAndAncestors, withoutChroot, ZOOKEEPER_PATH } from "../../protocol/path.ts";
import { TRIAL_END } from "../../protocol/trial.ts";
import { formatAcl, Perms } from "../acl.ts";
import type { BasicCalls, CallContext } from "../call-context.ts";
import type { CallOptions } from "../call-options.ts";
import { withChroot } from "../client-paths.ts";
import { KeeperError } from "../errors.ts";
import { op } from "../operations.ts";
import { listMany, readEach } from "./bulk-reads.ts";
import { listPages } from "./children-pages.ts";
import { forEachPath, withHalfOfCalls } from "./path-batches.ts";
import { scanChildren } from "./scan-calls.ts";

const PAGE_SIZE = 1000;
/** About the memory that a name takes besides its characters. */
const NAME_OVERHEAD_BYTES = 32;

/** A znode that has children. */
export interface Parent {
  readonly path: string;
  readonly children: number;
  /** Their names, if there was room for them. The parent then need not be listed again. */
  readonly names?: readonly string[] | undefined;
}

/** The shape of a subtree. It holds only a bounded number of leaves, so that a wide subtree needs little memory. */
export interface Subtree {
  readonly size: number;
  /** The znodes that have children, by their depth. */
  readonly levels: readonly (readonly Parent[])[];
}

/**
 * Checks that every znode of a subtree may be deleted, and every parent listed. Changes nothing.
 * @param namesBytesMax the memory for the names of children that the result keeps
 * @throws KeeperError the error that the deletion would meet
 */
export async function checkDeletion(
  context: CallContext,
  root: string,
  { requireReadable, namesBytesMax }: { readonly requireReadable: boolean; readonly namesBytesMax: number },
  options: CallOptions,
): Promise<Subtree> {
  const permissions = new DeletePermissions(context, options);
  const levels: Parent[][] = [];
  let size: number = 0;
  let next: Parent[] = [];
  // A wide parent is read alone, and then one of its children is enough.
  const firstChild = async (path: string) => {
    const { children, stat } = (await listPages(context, path, undefined, 1, options).next()).value!;
    return { isOk: true, type: "children", children, count: stat.numChildren } as const;
  };
  let namesBytes = 0;
  const kept = (names: readonly string[]): readonly string[] | undefined => {
    if (names.length >= PAGE_SIZE) return undefined;
    for (const { length } of names) namesBytes += NAME_OVERHEAD_BYTES + 2 * length;
    return namesBytes <= namesBytesMax ? names : undefined;
  };
  // One child of each parent shows whether all may be deleted. That is checked while the next znodes are listed.
  const unchecked: string[] = [];
  const half = withHalfOfCalls(context);
  const check = () => forEachPath(half, unchecked.splice(0), (path) => permissions.require(path));
  const visit = async (paths: readonly string[]): Promise<void> => {
    const [, results] = await Promise.all([check(), readEach(half, paths, options, op.children, firstChild)]);
    const lists = new Map(paths.map((path, at) => [path, results[at]!]));
    await forEachPath(context, paths, async (path) => {
      const list = lists.get(path)!;
      if (!list.isOk) {
        if (list.error.code === "NONODE" && path !== root) return;
        if (requireReadable || list.error.code !== "NOAUTH" || (await permissions.probe(path)) === "NOTEMPTY")
          throw list.error;
      }
      size++;
      if (!list.isOk || list.children.length === 0) return;
      const children = "count" in list ? list.count : list.children.length;
      next.push({
        path,
        children,
        names: children === list.children.length ? kept(list.children) : undefined,
      });
      unchecked.push(childOf(path, list.children[0]!));
    });
  };
  await Promise.all([visit([root]), permissions.requireRules(root)]);
  await permissions.require(root);
  while (next.length > 0) {
    levels.push(next);
    next = [];
    const unknown: Parent[] = [];
    for (const parent of levels.at(-1)!) {
      if (parent.children >= PAGE_SIZE && (await hasOnlyLeaves(context, parent, options)))
        size += parent.children;
      else unknown.push(parent);
    }
    for await (const paths of childPaths(context, unknown, options)) await visit(paths);
  }
  await check();
  return { size, levels };
}

/** Whether a scan shows that all children are readable leaves, which saves a request for each of them. */
async function hasOnlyLeaves(
  context: CallContext,
  { path, children }: Parent,
  options: CallOptions,
): Promise<boolean> {
  let znodes = 0;
  for (let from: ScanPosition = [0, 0]; znodes <= children;) {
    const page = await scanChildren(context, { path, top: 1, from }, options);
    if (page === undefined || page.denied.count > 0 || page.entries.some((entry) => entry.children > 0))
      return false;
    znodes += page.entries.length + page.rest.znodes;
    if (page.next === undefined) return znodes === children;
    from = page.next;
  }
  return false;
}

/** Yields the children of the parents. Small parents are listed together, and a large one in pages. */
export async function* childPaths(
  context: CallContext,
  parents: readonly Parent[],
  options: CallOptions,
): AsyncGenerator<string[]> {
  const limits = { count: PAGE_SIZE, bytes: PAGE_SIZE, bytesOf: ({ children }: Parent) => children };
  for (const group of batches(parents, limits)) {
    const paths = group.map(({ path }) => path);
    if (group.every(({ names }) => names !== undefined))
      yield group.flatMap(({ path, names }) => names!.map((name) => childOf(path, name)));
    else if (paths.length === 1) yield* pagesOf(context, paths[0]!, options);
    else {
      yield (await listMany(context, paths, options)).flatMap((list, at) => {
        if (list.isOk) return list.children.map((name) => childOf(paths[at]!, name));
        if (list.error.code === "NONODE") return [];
        throw list.error;
      });
    }
  }
}

async function* pagesOf(
  context: CallContext,
  parent: string,
  options: CallOptions,
): AsyncGenerator<string[]> {
  let left: number | undefined;
  try {
    for await (const { children, stat } of listPages(context, parent, undefined, PAGE_SIZE, options)) {
      yield children.map((name) => childOf(parent, name));
      // Without this bound, a client that keeps creating children could keep the listing going forever.
      left = (left ?? stat.numChildren) - children.length;
      if (left <= 0) return;
    }
  } catch (error) {
    if (!isCode(error, "NONODE")) throw error;
  }
}

/** Only the server knows its schemes and super users, so it is probed with a trial, once per ACL. */
class DeletePermissions {
  readonly #client: BasicCalls;
  readonly #options: CallOptions;
  readonly #allowedAcls = new Set<string>();

  constructor({ client }: CallContext, options: CallOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** @throws KeeperError if the ACL of its parent forbids deleting the znode, or if it belongs to the servers */
  async require(path: string): Promise<void> {
    const key = await this.#ruleFor(path);
    if (key === "open" || (key !== undefined && this.#allowedAcls.has(key))) return;
    if ((await this.probe(path)) !== "NONODE" && key !== undefined) this.#allowedAcls.add(key);
  }

  /** Rules apply whatever the ACLs say. @throws KeeperError if one forbids deleting a part of the subtree */
  async requireRules(root: string): Promise<void> {
    const client = this.#client;
    const absent = ignoreCode("NONODE", "NOAUTH");
    const reply = await client.get(childOf(root, INSPECTIONS.policies), this.#options).catch(absent);
    const policies = (reply && inspectionIn<"policies">(reply)) ?? [];
    for (const { top, deniesWrites } of policies) {
      // A rule above the root denies the first delete, and the listings meet the znodes that may not be read.
      if (!deniesWrites || !pathAndAncestors(top).includes(withChroot(client.chroot, root))) continue;
      const path = withoutChroot(top, client.chroot);
      if (await client.exists(path, this.#options).catch(absent)) await this.probe(path);
    }
  }

  /** Tries a delete. @throws KeeperError if it would fail for another reason than those returned */
  async probe(path: string): Promise<"OK" | "NOTEMPTY" | "NONODE"> {
    const error = await this.#client
      .multi([{ type: "delete", path }, ...TRIAL_END], this.#options)
      .catch((error: unknown) => error);
    if (!(error instanceof KeeperError) || error.index === undefined) throw error;
    const { code, codeNumber, zxid, index } = error;
    if (index > 0) return "OK";
    if (code === "NOTEMPTY" || code === "NONODE") return code;
    throw new KeeperError({ code, codeNumber, zxid, path, op: "delete" });
  }

  /** The parent's ACL as text, or undefined if the outcome for another znode says nothing about this one. */
  async #ruleFor(path: string): Promise<string | undefined> {
    if (`${withChroot(this.#client.chroot, path)}/`.startsWith(`${ZOOKEEPER_PATH}/`)) return undefined;
    try {
      const { acl } = await this.#client.getAcl(parentOf(path)!, this.#options);
      if (acl.some(({ id, perms }) => id.scheme === "world" && perms & Perms.delete)) return "open";
      // A masked password hash hides whether two ACLs are equal.
      return acl.some(({ id }) => id.id?.endsWith(":x")) ? undefined : formatAcl(acl);
    } catch (error) {
      if (isCode(error, "NOAUTH", "NONODE")) return undefined;
      throw error;
    }
  }
}
