import { Perms } from "../../core/auth/perms.ts";
import type { ACL } from "../../protocol/records/data.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { isInScope, type Scope } from "../past.ts";
import { aclChangesAfter } from "../replay/acl-changes.ts";
import type { Archive } from "../replay/archive.ts";

/** Somebody who asks a running server. */
export interface Viewer {
  allows(acl: readonly ACL[] | null, perms: number): boolean;
  /** The ACL that the znode has now, or null if it does not exist. */
  presentAcl(path: string): readonly ACL[] | null;
}

/**
 * Decides what a viewer may see of the past. Three ACLs must allow reading: the one of that moment, the present one,
 * and the last one that was set before a deletion. So locking a znode hides what it was, even after it is deleted.
 */
export class PastAccess {
  readonly #viewer: Viewer | undefined;
  /** For each path, the last txn that took the right to read away for good. */
  readonly #lockedAt = new Map<string, Zxid>();

  private constructor(viewer: Viewer | undefined) {
    this.#viewer = viewer;
  }

  /** Prepares for questions about the moments from `from` on. Without a viewer, everything may be read. */
  static async of(
    viewer: Viewer | undefined,
    archive: Archive,
    scope: Scope,
    from: Zxid,
  ): Promise<PastAccess> {
    const access = new PastAccess(viewer);
    if (viewer !== undefined) await access.#findLocks(viewer, archive, scope, from);
    return access;
  }

  /** Whether the viewer may read a znode that had this ACL at `zxid`. */
  mayRead(path: string, acl: readonly ACL[] | null, zxid: Zxid): boolean {
    return (this.#lockedAt.get(path) ?? -1) < zxid && this.#allows(path, acl, Perms.READ);
  }

  /** Whether the viewer may see the password hashes in this ACL. */
  mayAdminister(path: string, acl: readonly ACL[]): boolean {
    return this.#allows(path, acl, Perms.ADMIN);
  }

  #allows(path: string, acl: readonly ACL[] | null, perms: number): boolean {
    const viewer = this.#viewer;
    return (
      viewer === undefined || (viewer.allows(acl, perms) && viewer.allows(viewer.presentAcl(path), perms))
    );
  }

  async #findLocks(viewer: Viewer, archive: Archive, scope: Scope, from: Zxid): Promise<void> {
    const locks = new Map<string, { zxid: Zxid; version: number }>();
    for await (const { path, zxid, version, acl } of aclChangesAfter(archive, from)) {
      if (!isInScope(scope, path)) continue;
      const lock = locks.get(path);
      // If the versions start again, this is a new znode, and it cannot unlock the past of the old one.
      if (lock !== undefined && version !== lock.version + 1) this.#lockedAt.set(path, lock.zxid);
      if (viewer.allows(acl, Perms.READ)) locks.delete(path);
      else locks.set(path, { zxid, version });
    }
    for (const [path, { zxid }] of locks) this.#lockedAt.set(path, zxid);
  }
}
