// The ACLs that protect the history of a znode even after it, or an ancestor, has been deleted.
import type { ACL } from "../../protocol/records/data.ts";
import { ZXID_NONE, type Zxid } from "../../protocol/zxid.ts";
import { Perms } from "../auth/perms.ts";
import type { DataTree } from "../tree/data-tree.ts";
import { NO_NODE } from "../tree/tree-types.ts";

/** The ACL of an ancestor of a znode. */
export interface AncestorAcl {
  /** The length of the ancestor's path, which shows whether it lies within a reader's subtree. */
  readonly pathLength: number;
  readonly acl: readonly ACL[];
}

/** The ACLs of a path's existing ancestors, except those that let everybody read. */
export function ancestorAclsOf(tree: DataTree, path: string): AncestorAcl[] {
  const found: AncestorAcl[] = [];
  let node = path === "/" ? NO_NODE : tree.lookup("/");
  for (let end = 0; node !== NO_NODE;) {
    const acl = tree.acl(node);
    if (!acl.some(letsAllRead)) found.push({ pathLength: Math.max(1, end), acl });
    const start = end + 1;
    end = path.indexOf("/", start);
    node = end < 0 ? NO_NODE : tree.child(node, path.slice(start, end));
  }
  return found;
}

function letsAllRead({ perms, id }: ACL): boolean {
  return (perms & Perms.READ) !== 0 && id.scheme === "world" && id.id === "anyone";
}

/** A setACL txn. */
export interface AclChange {
  readonly path: string;
  readonly zxid: Zxid;
  readonly acl: readonly ACL[] | null;
  /** The znode's aversion afterwards. */
  readonly version: number;
}

/**
 * For each path, the last ACL that was set on each of the znodes that have had this path. A znode that is created later
 * must not unlock the history of its predecessor.
 */
export class LastAcls {
  readonly #byPath = new Map<string, AclChange[]>();
  /** A reader looks up every ancestor of a change. For a deep one, hashing them all would take quadratic time. */
  readonly #pathLengths = new Set<number>();

  /** Adds a change. They must come in the order of the log. */
  add(change: AclChange): void {
    const changes = this.#byPath.getOrInsert(change.path, []);
    // If the versions do not continue, this is a new znode.
    if (changes.at(-1)?.version === change.version - 1) changes.pop();
    changes.push(change);
    this.#pathLengths.add(change.path.length);
  }

  /** Whether a change of this path has been added. */
  has(path: string): boolean {
    return this.#byPath.has(path);
  }

  /** Forgets the oldest change of a path, unless a later one has replaced it already. */
  forget({ path, zxid }: AclChange): void {
    const changes = this.#byPath.get(path);
    if (changes?.[0]?.zxid === zxid) changes.shift();
    if (changes?.length === 0) this.#byPath.delete(path);
  }

  /**
   * The last txn that permanently revoked a permission, or ZXID_NONE. What the path held up to then must stay hidden.
   */
  lockedAt(path: string, allows: (acl: readonly ACL[] | null) => boolean): Zxid {
    if (!this.#pathLengths.has(path.length)) return ZXID_NONE;
    return this.#byPath.get(path)?.findLast(({ acl }) => !allows(acl))?.zxid ?? ZXID_NONE;
  }
}
