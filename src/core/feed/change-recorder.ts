import { OpCode } from "../../protocol/opcode.ts";
import type { ACL } from "../../protocol/records/data.ts";
import { ancestorAclsOf } from "../access/historical-acls.ts";
import type { Database, TxnObserver } from "../tree/database.ts";
import { ChangeSpan, imageOf, type RecordedChange, type RecordedTxn } from "./change-span.ts";

/** Keeps the newest changes of a database in memory, once for all readers. */
export class ChangeRecorder {
  readonly database: Database;
  readonly #span: ChangeSpan;
  readonly #bytesMax: number;
  readonly #changed: () => void;
  /** The txn that was applied last. An observer is not notified when it is complete, so it joins the span later. */
  #newest: RecordedTxn | undefined;
  #endsSession = false;
  #count = 0;

  /** @param changed is called before each txn is applied, so it must not read the changes at once */
  constructor(database: Database, bytesMax: number, changed: () => void) {
    this.database = database;
    this.#span = new ChangeSpan(database.lastProcessedZxid);
    this.#bytesMax = bytesMax;
    this.#changed = changed;
    database.observers.add(this.#observe);
  }

  /** The changes up to the last applied txn. */
  get span(): ChangeSpan {
    this.#settle();
    return this.#span;
  }

  /** The number of changes since recording began. */
  get count(): number {
    this.#settle();
    return this.#count;
  }

  stop(): void {
    this.database.observers.delete(this.#observe);
  }

  #settle(): void {
    if (this.#newest === undefined) return;
    this.#count += this.#newest.changes.length;
    this.#span.add(this.#newest, this.#endsSession);
    this.#span.trim(this.#bytesMax);
    this.#newest = undefined;
  }

  readonly #observe: TxnObserver = ({ header, body }, sink) => {
    this.#settle();
    // While it synchronises, a learner can be given a txn that it has already applied.
    if (header.zxid <= this.#span.through) return sink;
    const { tree } = this.database;
    const changes =
      body.type === OpCode.setACL ? this.#aclChange(body.path ?? "", body.acl, body.version) : [];
    this.#newest = { zxid: header.zxid, time: header.time, session: header.clientId, changes };
    this.#endsSession = body.type === OpCode.closeSession;
    this.#changed();
    const recording = (kind: "created" | "deleted" | "dataChanged") => (path: string, aclId: number) => {
      const formerAcl = kind === "deleted" ? tree.aclById(aclId) : undefined;
      changes.push({
        kind,
        path,
        after: imageOf(tree, path),
        formerAcl,
        ancestorAcls: ancestorAclsOf(tree, path),
      });
      sink[kind](path, aclId);
    };
    return {
      created: recording("created"),
      deleted: recording("deleted"),
      dataChanged: recording("dataChanged"),
      childrenChanged: (path, aclId) => sink.childrenChanged(path, aclId),
    };
  };

  /** A setACL fires no watch, so no sink is notified of it. Its result is computed before it is applied. */
  #aclChange(path: string, acl: readonly ACL[] | null, aversion: number): RecordedChange[] {
    const before = imageOf(this.database.tree, path);
    if (before === undefined) return [];
    const after = { data: before.data, stat: { ...before.stat, aversion }, acl };
    const ancestorAcls = ancestorAclsOf(this.database.tree, path);
    return [{ kind: "aclChanged", path, after, formerAcl: before.acl ?? [], ancestorAcls }];
  }
}
