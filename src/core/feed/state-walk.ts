import type { MemoryClaim } from "../../base/working-memory.ts";
import { type ChangeEvent, type FeedScope, isInScope } from "../../protocol/feed.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { childOf, nameOf, parentOf } from "../../protocol/path.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { Database, TxnObserver } from "../tree/database.ts";
import { NO_NODE } from "../tree/tree-types.ts";
import { imageBytes, imageOf, type ZnodeImage } from "./change-span.ts";
import type { ReadAccess } from "./read-access.ts";

/** The memory of one name in a list of children. Short lists are not counted. */
const NAME_BYTES = 80;
const COUNTED_NAMES_MIN = 10_000;

/**
 * Yields a subtree exactly as it was at one zxid, in slices, while it continues to change. A znode is copied only
 * before its first change (copy on write), so the walk neither stops the server nor doubles its memory.
 */
export class StateWalk {
  readonly zxid: Zxid;
  readonly #database: Database;
  readonly #scope: FeedScope;
  readonly #time: number;
  readonly #claim: MemoryClaim | undefined;
  /** The znodes that have changed since the walk began, as they were then. Undefined means that one did not exist. */
  readonly #saved = new Map<string, ZnodeImage | undefined>();
  /** The names of those znodes, by their parent. */
  readonly #savedNames = new Map<string, string[]>();
  /** The children that remain to be visited at each level. */
  readonly #levels: { readonly parent: string; readonly names: string[] }[] = [];
  #next: string | undefined;
  #reason: string | undefined;
  #savedBytes = 0;

  /**
   * @param reason for the `reset` event
   * @param claim for long lists of children. If it throws, so does {@link read}.
   */
  constructor(database: Database, scope: FeedScope, time: number, reason: string, claim?: MemoryClaim) {
    this.#claim = claim;
    this.zxid = database.lastProcessedZxid;
    this.#database = database;
    this.#scope = scope;
    this.#time = time;
    this.#reason = reason;
    this.#next = scope.path;
    database.observers.add(this.#observe);
  }

  /** An estimate of the memory for the copies. */
  get savedBytes(): number {
    return this.#savedBytes;
  }

  /** Returns about `bytesMax` of the next events. The walk is over after the event `ready`. */
  read(access: ReadAccess, bytesMax: number): ChangeEvent[] {
    const top = this.#scope.path;
    const events: ChangeEvent[] =
      this.#reason === undefined ? [] : [{ ...this.#event("reset", top), reason: this.#reason }];
    this.#reason = undefined;
    for (let bytes = 0; bytes < bytesMax && this.#next !== undefined; this.#advance()) {
      const path = this.#next;
      const image = this.#saved.has(path) ? this.#saved.get(path) : imageOf(this.#database.tree, path);
      bytes += imageBytes(path, image);
      if (image === undefined || !access.policy.allowsThenAndNow(path, image.acl)) continue;
      events.push(this.#event("znode", path, { ...image, data: access.dataOf(path, image) }));
      if (this.#scope.isRecursive && image.stat.numChildren > 0) this.#descend(path);
    }
    if (this.#next === undefined)
      events.push({ ...this.#event("ready", top), id: zxidText(this.zxid), more: false });
    return events;
  }

  /** Frees the copies. The walk must not be read afterwards. */
  stop(): void {
    this.#database.observers.delete(this.#observe);
    this.#saved.clear();
    this.#savedNames.clear();
    this.#levels.length = 0;
  }

  /** The id makes a reader that is cut off in the middle of the state begin with a new state. */
  #event(kind: ChangeEvent["kind"], path: string, image?: ZnodeImage): ChangeEvent {
    const { data = null, stat = null } = image ?? {};
    return { kind, id: "state", path, zxid: this.zxid, time: this.#time, data, stat, more: true };
  }

  #descend(parent: string): void {
    const { tree } = this.#database;
    const node = tree.lookup(parent);
    const count = node === NO_NODE ? 0 : tree.numChildren(node);
    if (count >= COUNTED_NAMES_MIN) this.#claim?.grow(count * NAME_BYTES);
    const present = node === NO_NODE ? [] : tree.childNames(node);
    const saved = this.#savedNames.get(parent);
    this.#levels.push({
      parent,
      names: [...(saved === undefined ? present : new Set([...present, ...saved]))],
    });
  }

  #advance(): void {
    while (this.#levels.at(-1)?.names.length === 0) this.#levels.pop();
    const level = this.#levels.at(-1);
    this.#next = level && childOf(level.parent, level.names.pop()!);
  }

  readonly #observe: TxnObserver = ({ header, body }, sink) => {
    for (const path of this.#pathsOf(body, header.clientId)) {
      if (path === null) continue;
      this.#save(path);
      // A create or a delete also changes the Stat of the parent.
      this.#save(parentOf(path) ?? path);
    }
    return sink;
  };

  #pathsOf(body: TxnBody, session: SessionId): readonly (string | null)[] {
    if (body.type === OpCode.multi) return body.txns.flatMap((part) => this.#pathsOf(part, session));
    if (body.type === OpCode.closeSession)
      return [...(body.paths2Delete ?? []), ...this.#database.tree.ephemeralsOf(session)];
    return "path" in body ? [body.path] : [];
  }

  #save(path: string): void {
    if (!isInScope(this.#scope, path) || this.#saved.has(path)) return;
    const image = imageOf(this.#database.tree, path);
    this.#saved.set(path, image);
    this.#savedBytes += imageBytes(path, image);
    const parent = parentOf(path);
    if (image === undefined || parent === undefined) return;
    const names = this.#savedNames.getOrInsert(parent, []);
    names.push(nameOf(path));
  }
}
