import { JuteReader } from "../../protocol/jute-reader.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { LastAcls } from "../access/historical-acls.ts";
import type { DataTree } from "../tree/data-tree.ts";
import { parentOf, ROOT_PATH } from "../tree/path.ts";
import { type TextKey, textKeyOf } from "../tree/text-key.ts";
import { NO_NODE, type TxnResult } from "../tree/tree-types.ts";
import type { Journal } from "./journal.ts";
import {
  type Acl,
  ChangeKind,
  END,
  readAcl,
  readResult,
  readZnode,
  type ZnodeBefore,
} from "./journal-format.ts";

/** One change of a znode. */
export interface Change {
  /** Its place among all changes of the index. */
  readonly order: number;
  readonly zxid: Zxid;
  readonly kind: number;
  readonly path: string;
  /** Set for a create and a delete. */
  readonly parentPath: string | undefined;
  /** The ACLs at the moment of the change. For a setACL, `acl` is the one that it replaced. */
  readonly acl: Acl;
  readonly parentAcl: Acl;
  /** The block that holds it, and the offsets of the znode and its parent there. */
  readonly bytes: Uint8Array;
  readonly znodeAt: number;
  readonly parentAt: number;
}

/** One txn. Its changes are those from `firstChange` up to `endChange`. */
export interface JournalRecord {
  readonly previous: Zxid;
  readonly zxid: Zxid;
  readonly cxid: number;
  readonly type: number;
  readonly firstChange: number;
  readonly endChange: number;
  readonly bytes: Uint8Array;
  readonly resultAt: number;
}

/**
 * The txns of a journal after some zxid, by session and by path. All sessions of a lost server need nearly the same
 * txns, so they share one index, and each pays only for what concerns it.
 */
export class JournalIndex {
  readonly changes: Change[] = [];
  readonly lastAcls = new LastAcls();
  /** It holds every txn after this zxid. It is valid while the journal does so too. */
  readonly after: Zxid;
  readonly #journal: Journal;
  readonly #tree: DataTree;
  readonly #bySession = new Map<string, JournalRecord[]>();
  /** The changes of each znode and of its children. */
  readonly #byPath = new Map<TextKey, Change[]>();
  #through: Zxid;

  constructor(journal: Journal, tree: DataTree, after: Zxid) {
    this.#journal = journal;
    this.#tree = tree;
    this.after = this.#through = after;
  }

  /** Adds the txns that have been applied since the last call. */
  update(): void {
    for (const { writer, through } of this.#journal.blocks) {
      if (through <= this.#through) continue;
      const bytes = writer.bytes();
      const reader = new JuteReader(bytes, bytes.length);
      for (let at = 0; at < bytes.length;) {
        reader.position = at;
        at += reader.readInt();
        const previous = reader.readZxid();
        const zxid = reader.readZxid();
        if (zxid > this.#through) this.#add(reader, bytes, previous, zxid);
      }
      this.#through = through;
    }
  }

  #add(reader: JuteReader, bytes: Uint8Array, previous: Zxid, zxid: Zxid): void {
    const session = reader.readInt64();
    const cxid = reader.readInt();
    const type = reader.readInt();
    const firstChange = this.changes.length;
    // A znode that the same multi has created has no earlier state from which to take its ACL.
    const created = type === OpCode.multi ? new Map<TextKey, Acl>() : undefined;
    for (let kind = reader.readByte(); kind !== END; kind = reader.readByte())
      this.#addChange(reader, bytes, zxid, kind, created);
    const endChange = this.changes.length;
    const record = { previous, zxid, cxid, type, firstChange, endChange, bytes, resultAt: reader.position };
    append(this.#bySession, session.key, record);
  }

  #addChange(
    reader: JuteReader,
    bytes: Uint8Array,
    zxid: Zxid,
    kind: number,
    created: Map<TextKey, Acl> | undefined,
  ): void {
    const path = reader.readString() ?? "";
    const key = textKeyOf(path);
    const aclOf = (of: TextKey, hasData: boolean): Acl => {
      const before = readZnode(reader, bytes, hasData);
      return created?.has(of) === true ? created.get(of)! : (before?.acl ?? null);
    };
    const znodeAt = reader.position;
    const acl = kind === ChangeKind.created ? readAcl(reader) : aclOf(key, kind !== ChangeKind.aclChanged);
    if (kind === ChangeKind.created) created?.set(key, acl);
    if (kind === ChangeKind.aclChanged)
      this.lastAcls.add({ path, zxid, acl: readAcl(reader), version: reader.readInt() });
    const hasParent = kind === ChangeKind.created || kind === ChangeKind.deleted;
    const parentPath = hasParent ? (parentOf(path) ?? ROOT_PATH) : undefined;
    const parentAt = reader.position;
    const parentAcl = parentPath === undefined ? null : aclOf(textKeyOf(parentPath), false);
    const order = this.changes.length;
    const change = { order, zxid, kind, path, parentPath, acl, parentAcl, bytes, znodeAt, parentAt };
    this.changes.push(change);
    append(this.#byPath, key, change);
    if (parentPath !== undefined) append(this.#byPath, textKeyOf(parentPath), change);
  }

  /** The session's txns after `zxid`. */
  recordsOf(session: SessionId, zxid: Zxid): readonly JournalRecord[] {
    const records = this.#bySession.get(session.key) ?? [];
    return records.slice(indexAfter(records, zxid));
  }

  /** Decodes what applying the txn returned, and the configuration that a reconfig wrote, if its session could move. */
  resultOf(
    record: JournalRecord,
  ): { readonly result: TxnResult; readonly data: Uint8Array | null } | undefined {
    const reader = new JuteReader(record.bytes, record.bytes.length);
    reader.position = record.resultAt;
    const data = record.type === OpCode.reconfig ? reader.readBuffer() : null;
    if (!reader.readBoolean()) return undefined;
    const path = record.firstChange < record.endChange ? this.changes[record.firstChange]!.path : null;
    return { result: readResult(reader, path), data };
  }

  /** The changes of a znode and of its list of children after `zxid`. */
  *changesOf(path: string, zxid: Zxid): Iterable<Change> {
    const changes = this.#byPath.get(textKeyOf(path));
    if (changes === undefined) return;
    for (let at = indexAfter(changes, zxid); at < changes.length; at++) yield changes[at]!;
  }

  /** The znode as it was after the txn `zxid`. Returns undefined if it is the same now, and null if it did not exist. */
  znodeAt(path: string, zxid: Zxid): ZnodeBefore | null | undefined {
    for (const change of this.changesOf(path, zxid)) return before(change, path);
    return undefined;
  }

  /** The ACL of the znode after the txn `zxid`. A znode that did not exist has none. */
  aclAt(path: string, zxid: Zxid): Acl {
    const znode = this.znodeAt(path, zxid);
    if (znode !== undefined) return znode?.acl ?? null;
    const node = this.#tree.lookup(path);
    return node === NO_NODE ? null : this.#tree.acl(node);
  }

  /** The data of a znode that existed after the txn `zxid`. Returns undefined if it was too large to keep. */
  dataAt(path: string, zxid: Zxid): Uint8Array | null | undefined {
    for (const change of this.changesOf(path, zxid))
      if (change.path === path && change.kind !== ChangeKind.aclChanged) return before(change, path)?.data;
    return this.#tree.data(this.#tree.lookup(path));
  }

  /** The names of a znode's children after the txn `zxid`. */
  childrenAt(path: string, zxid: Zxid): ReadonlySet<string> {
    const node = this.#tree.lookup(path);
    const names = new Set(node === NO_NODE ? [] : this.#tree.childNames(node));
    for (const change of [...this.changesOf(path, zxid)].reverse()) {
      if (change.parentPath !== path) continue;
      const name = change.path.slice(change.path.lastIndexOf("/") + 1);
      if (change.kind === ChangeKind.created) names.delete(name);
      else names.add(name);
    }
    return names;
  }
}

/** The state of the znode at `path`, which the change is about or is the parent of, before the change's txn. */
function before({ bytes, kind, path: changed, znodeAt, parentAt }: Change, path: string): ZnodeBefore | null {
  const isOwn = changed === path;
  if (isOwn && kind === ChangeKind.created) return null;
  const reader = new JuteReader(bytes, bytes.length);
  reader.position = isOwn ? znodeAt : parentAt;
  return readZnode(reader, bytes, isOwn && kind !== ChangeKind.aclChanged);
}

/** The index of the first item after `zxid`. */
export function indexAfter(items: readonly { readonly zxid: Zxid }[], zxid: Zxid): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (items[middle]!.zxid <= zxid) low = middle + 1;
    else high = middle;
  }
  return low;
}

function append<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}
