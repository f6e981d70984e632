import { LastAcls } from "../../core/access/historical-acls.ts";
import type { ReadPolicy } from "../../core/access/read-policy.ts";
import { Perms } from "../../core/auth/perms.ts";
import { parentOf } from "../../protocol/path.ts";
import type { ACL } from "../../protocol/records/data.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type HistoricalChange, type HistoricalZnode, isInScope, type Scope } from "../history-types.ts";
import { aclChangesAfter } from "../replay/acl-changes.ts";
import type { Archive } from "../replay/archive.ts";
import type { GrantedHistory } from "./granted-history.ts";

/** Applies a viewer's {@link ReadPolicy} to one query, with the ACLs that the logs have for its scope. */
export class HistoricalAccess {
  readonly #viewer: ReadPolicy | undefined;
  readonly #grant: GrantedHistory | undefined;
  readonly #later = new LastAcls();

  private constructor(viewer: ReadPolicy | undefined, grant: GrantedHistory | undefined) {
    this.#viewer = viewer;
    this.#grant = grant;
  }

  /**
   * Prepares for queries from `from` onwards. Without a viewer, everything may be read.
   * @param grant present if the viewer has only the history that rules grant it
   */
  static async of(
    viewer: ReadPolicy | undefined,
    archive: Archive,
    scope: Scope,
    from: Zxid,
    grant?: GrantedHistory,
  ): Promise<HistoricalAccess> {
    const access = new HistoricalAccess(viewer, grant);
    if (viewer === undefined) return access;
    for await (const change of aclChangesAfter(archive, from)) {
      // An ACL that allows reading matters only after one that does not. Leaving it out saves memory.
      if (isInScope(scope, change.path) && (access.#later.has(change.path) || !viewer.allows(change.acl)))
        access.#later.add(change);
    }
    return access;
  }

  /** Whether the viewer's history of a path goes back to the state after this txn. */
  covers(path: string, zxid: number): boolean {
    return this.#grant?.covers(path, zxid) ?? true;
  }

  /** Whether the ACLs and the rules let the viewer read a znode that had this ACL at `zxid`. */
  mayRead(path: string, acl: readonly ACL[] | null, zxid: Zxid): boolean {
    const viewer = this.#viewer;
    if (viewer === undefined) return true;
    if (!this.covers(path, zxid)) return false;
    return viewer.mayRead(path, acl, zxid, this.#later) && !viewer.isHiddenByAncestor(path);
  }

  /**
   * Whether the viewer may read the ancestors of a changed znode up to `top`, then and now. Calling {@link mayRead} for
   * each would descend from the root each time, which is quadratic in the depth.
   */
  mayReadAncestors({ path, zxid, ancestorAcls }: HistoricalChange, top: string): boolean {
    const viewer = this.#viewer;
    if (viewer === undefined) return true;
    for (const { pathLength, acl } of [...ancestorAcls, ...viewer.presentAncestorAcls(path)])
      if (pathLength >= top.length && !viewer.allows(acl)) return false;
    for (let at = path; at !== top;) {
      at = parentOf(at)!;
      if (!viewer.rulesAllow(at) || viewer.lockedAt(at, this.#later) >= zxid) return false;
    }
    return true;
  }

  /** Whether the viewer may see the password hashes in this ACL. */
  mayAdminister(path: string, acl: readonly ACL[]): boolean {
    return this.#viewer?.allowsThenAndNow(path, acl, Perms.ADMIN) ?? true;
  }

  /** Whether the data of this znode has been redacted. */
  isRedacted(path: string, znode: HistoricalZnode | undefined): boolean {
    return znode !== undefined && this.#viewer?.isRedacted(path, znode.stat.mzxid) === true;
  }
}
