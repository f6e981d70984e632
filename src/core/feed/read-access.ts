import { parentOf } from "../../protocol/path.ts";
import type { ACL } from "../../protocol/records/data.ts";
import type { AuthId } from "../auth/auth-scheme.ts";
import { Perms } from "../auth/perms.ts";
import type { ServerMachine } from "../pipeline/server-machine.ts";
import { NO_NODE } from "../tree/tree-types.ts";
import type { RecordedChange, ZnodeImage } from "./change-span.ts";

/** Decides what one reader may see. It remembers answers, so it must not be kept while the tree changes. */
export class ReadAccess {
  readonly #machine: Pick<ServerMachine, "authority" | "database">;
  readonly #ids: readonly AuthId[];
  readonly #top: string;
  readonly #listable = new Map<string, boolean>();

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
  allowsChange({ path, after, formerAcl }: RecordedChange): boolean {
    if (path !== this.#top && !this.#canList(parentOf(path)!)) return false;
    return (formerAcl !== undefined && this.#allows(formerAcl)) || this.allowsImage(path, after);
  }

  /** A znode's ACL protects the names of its children, so every znode up to the watched one must be readable. */
  #canList(path: string): boolean {
    let canList = this.#listable.get(path);
    if (canList !== undefined) return canList;
    const { tree } = this.#machine.database;
    let node = tree.lookup(this.#top);
    canList = true;
    for (const name of path.slice(this.#top.length).split("/")) {
      if (node !== NO_NODE && name !== "") node = tree.child(node, name);
      if (node !== NO_NODE) canList &&= this.#allows(tree.acl(node));
    }
    this.#listable.set(path, canList);
    return canList;
  }

  #allows(acl: readonly ACL[] | null): boolean {
    return this.#machine.authority.allows(acl, Perms.READ, this.#ids);
  }
}
