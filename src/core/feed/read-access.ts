import { parentOf } from "../../protocol/path.ts";
import type { ACL } from "../../protocol/records/data.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { AuthId } from "../auth/auth-scheme.ts";
import { Perms } from "../auth/perms.ts";
import type { ServerMachine } from "../pipeline/server-machine.ts";
import { NO_NODE } from "../tree/tree-types.ts";
import type { RecordedChange, ZnodeImage } from "./change-span.ts";
import type { LastAcls } from "./past-acls.ts";

/** Decides what one reader may see. It remembers answers, so each page needs a new one. */
export class ReadAccess {
  readonly #machine: Pick<ServerMachine, "authority" | "database">;
  readonly #ids: readonly AuthId[];
  readonly #top: string;
  readonly #unlistable = new Map<string, number>();

  /** @param top the watched path */
  constructor(machine: Pick<ServerMachine, "authority" | "database">, ids: readonly AuthId[], top: string) {
    this.#machine = machine;
    this.#ids = ids;
    this.#top = top;
  }

  /** Whether the znode's present ACL permits reading. That includes a znode that does not exist. */
  allowsNow(path: string): boolean {
    const { tree } = this.#machine.database;
    const node = tree.lookup(path);
    return node === NO_NODE || this.#allows(tree.acl(node));
  }

  /** Whether the reader could read the znode when the image was taken, and can still read it. */
  allowsImage(path: string, image: Pick<ZnodeImage, "acl"> | undefined): boolean {
    return image !== undefined && this.#allows(image.acl) && this.allowsNow(path);
  }

  /** Whether the reader learns of a change. It always learns that it has lost a znode that it could read. */
  allowsChange(change: RecordedChange, zxid: Zxid, later: LastAcls): boolean {
    const { path, formerAcl, ancestorAcls } = change;
    if (ancestorAcls.some(({ pathLength, acl }) => pathLength >= this.#top.length && !this.#allows(acl)))
      return false;
    if (path !== this.#top && this.#unlistableThrough(parentOf(path)!, later) >= zxid) return false;
    return (formerAcl !== undefined && this.#allows(formerAcl)) || this.allowsResult(change, zxid, later);
  }

  /** Whether the reader gets the znode as the txn `zxid` has left it. */
  allowsResult({ path, after }: RecordedChange, zxid: Zxid, later: LastAcls): boolean {
    return this.allowsImage(path, after) && later.lockedAt(path, this.#allows) < zxid;
  }

  /** The zxid up to which the changes of a znode's children are hidden. */
  #unlistableThrough(path: string, later: LastAcls): number {
    let zxid = this.#unlistable.get(path);
    if (zxid !== undefined) return zxid;
    zxid = this.#canList(path) ? later.lockedAt(this.#top, this.#allows) : Infinity;
    for (let at = path; at !== this.#top; at = parentOf(at)!)
      zxid = Math.max(zxid, later.lockedAt(at, this.#allows));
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
      if (node !== NO_NODE) canList &&= this.#allows(tree.acl(node));
    }
    return canList;
  }

  readonly #allows = (acl: readonly ACL[] | null): boolean =>
    this.#machine.authority.allows(acl, Perms.READ, this.#ids);
}
