import type { ACL } from "../../protocol/records/data.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { AccessControl } from "../auth/acl.ts";
import type { AuthId } from "../auth/auth-scheme.ts";
import { Perms } from "../auth/perms.ts";
import type { DataTree } from "../tree/data-tree.ts";
import { NO_NODE } from "../tree/tree-types.ts";
import type { LastAcls } from "./historical-acls.ts";
import { redactedBefore } from "./redactions.ts";

/** The parts of the running server that access decisions depend on. */
export interface AccessSource {
  readonly accessControl: AccessControl;
  readonly database: { readonly tree: DataTree };
}

/**
 * Decides what historical data one client may see. The feed, history, the HTTP API and the dashboard all use it, and
 * each ACL is evaluated by the same code as the requests on the client port.
 */
export class ReadPolicy {
  readonly #server: () => AccessSource;
  readonly #ids: readonly AuthId[];

  constructor(server: () => AccessSource, ids: readonly AuthId[]) {
    this.#server = server;
    this.#ids = ids;
  }

  /** Whether this ACL grants the permission. */
  allows(acl: readonly ACL[] | null, perms: number = Perms.READ): boolean {
    return this.#server().accessControl.allows(acl, perms, this.#ids);
  }

  /** Whether the znode's present ACL grants the permission. That includes a znode that does not exist. */
  allowsNow(path: string, perms: number = Perms.READ): boolean {
    const { tree } = this.#server().database;
    const node = tree.lookup(path);
    return node === NO_NODE || this.allows(tree.acl(node), perms);
  }

  /** Whether both an earlier ACL of the znode and its present one grant the permission. */
  allowsThenAndNow(path: string, acl: readonly ACL[] | null, perms: number = Perms.READ): boolean {
    return this.allows(acl, perms) && this.allowsNow(path, perms);
  }

  /** The zxid up to which the path is hidden, because the last ACL of a znode that had it denies reading. */
  lockedAt(path: string, later: LastAcls): Zxid {
    return later.lockedAt(path, (acl) => this.allows(acl));
  }

  /** Whether the ACLs let the client read a znode that had `acl` at `zxid`. */
  mayRead(path: string, acl: readonly ACL[] | null, zxid: Zxid, later: LastAcls): boolean {
    return this.allowsThenAndNow(path, acl) && this.lockedAt(path, later) < zxid;
  }

  /** Whether the value that the txn `mzxid` wrote is hidden from everybody. The present value never is. */
  isRedacted(path: string, mzxid: Zxid): boolean {
    const { tree } = this.#server().database;
    if (mzxid >= redactedBefore(tree, path)) return false;
    const node = tree.lookup(path);
    return node === NO_NODE || tree.mzxid(node) !== mzxid;
  }
}
