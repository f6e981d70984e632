import { parentOf } from "../../protocol/path.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { AclChange } from "../access/historical-acls.ts";
import { aclChangeOf, ChangeSpan, type RecordedTxn } from "./change-span.ts";

/** Changes that were read from the logs. It also follows the ACLs that were set later, because they can hide them. */
export class LoggedSpan extends ChangeSpan {
  /** The zxid up to which later ACLs have been added. */
  aclsThrough: Zxid = this.through;
  /** The changed paths and their ancestors. No other ACL matters. */
  readonly #paths = new Set<string>();

  override add(txn: RecordedTxn, endsSession: boolean): void {
    super.add(txn, endsSession);
    for (const { path } of txn.changes) {
      for (let at: string | undefined = path; at !== undefined && !this.#paths.has(at); at = parentOf(at))
        this.#paths.add(at);
    }
  }

  /** Adds an ACL that was set after the end of the span. */
  addLater(change: AclChange): void {
    if (this.#paths.has(change.path)) this.lastAcls.add(change);
  }

  /** Adds the newest ACLs. Returns false if `recent` has dropped one already, and this span must not be used. */
  catchUp(recent: ChangeSpan): boolean {
    if (this.txns.length === 0) return true;
    if (recent.lastDroppedAcl > this.aclsThrough) return false;
    for (let index = recent.indexAfter(this.aclsThrough); index < recent.txns.length; index++) {
      const change = aclChangeOf(recent.txns.at(index)!);
      if (change !== undefined) this.addLater(change);
    }
    this.aclsThrough = recent.through;
    return true;
  }
}
