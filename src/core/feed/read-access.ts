import { parentOf } from "../../protocol/path.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { LastAcls } from "../access/historical-acls.ts";
import { type AccessSource, ReadPolicy } from "../access/read-policy.ts";
import type { AuthId } from "../auth/auth-scheme.ts";
import { NO_NODE } from "../tree/tree-types.ts";
import type { RecordedChange, ZnodeImage } from "./change-span.ts";

/**
 * Applies a reader's {@link ReadPolicy} to the changes of a subtree. It caches decisions, so each page needs a new one.
 */
export class ReadAccess {
  readonly policy: ReadPolicy;
  readonly #machine: AccessSource;
  readonly #top: string;
  readonly #unlistable = new Map<string, number>();

  /** @param top the watched path */
  constructor(machine: AccessSource, ids: readonly AuthId[], top: string, session?: SessionId) {
    this.policy = new ReadPolicy(() => machine, ids, session);
    this.#machine = machine;
    this.#top = top;
  }

  /** The data of an image that the reader may read. Null if it has been redacted. */
  dataOf(path: string, { data, stat }: ZnodeImage): Uint8Array | null {
    return this.policy.isRedacted(path, stat.mzxid) ? null : data;
  }

  /** Whether the reader learns of a change. It always learns that it has lost a znode that it could read. */
  allowsChange(change: RecordedChange, zxid: Zxid, later: LastAcls): boolean {
    const { path, formerAcl, ancestorAcls } = change;
    if (!this.policy.rulesAllow(path)) return false;
    if (
      ancestorAcls.some(({ pathLength, acl }) => pathLength >= this.#top.length && !this.policy.allows(acl))
    )
      return false;
    if (path !== this.#top && this.#unlistableThrough(parentOf(path)!, later) >= zxid) return false;
    return (
      (formerAcl !== undefined && this.policy.allows(formerAcl)) || this.allowsResult(change, zxid, later)
    );
  }

  /** Whether the reader gets the znode as the txn `zxid` has left it. */
  allowsResult({ path, after }: RecordedChange, zxid: Zxid, later: LastAcls): boolean {
    return after !== undefined && this.policy.mayRead(path, after.acl, zxid, later);
  }

  /** The zxid up to which the changes of a znode's children are hidden. */
  #unlistableThrough(path: string, later: LastAcls): number {
    let zxid = this.#unlistable.get(path);
    if (zxid !== undefined) return zxid;
    zxid = this.#canList(path) ? this.policy.lockedAt(this.#top, later) : Infinity;
    for (let at = path; at !== this.#top; at = parentOf(at)!)
      zxid = Math.max(zxid, this.policy.lockedAt(at, later));
    this.#unlistable.set(path, zxid);
    return zxid;
  }

  /** A znode's ACL protects the names of its children, so every znode up to the watched one must be readable. */
  #canList(path: string): boolean {
    const { tree } = this.#machine.database;
    let node = tree.lookup(this.#top);
    let canList = true;
    for (const name of path.slice(this.#top.length).split("/")) {
      if (node !== NO_NODE && name !== "") node = tree.child(node, name);
      if (node !== NO_NODE) canList &&= this.policy.allows(tree.acl(node));
    }
    return canList;
  }
}
