// A server sends the events of a txn before any later reply. If no event arrives while the changed znodes are read, the
// mirror therefore equals the subtree at one point in time. See docs/internals/tools.md#exports-to-a-directory.

import { performance } from "../../base/real-time.ts";
import { type Client, type GetResult, op, Perms, type Stat } from "../../client/index.ts";
import { MULTI_READ_OPS_MAX } from "../../protocol/multi.ts";
import { parentOf } from "../../protocol/path.ts";
import { ActionError } from "../action-error.ts";
import { hasSameAcl, isExported } from "../export/export.ts";
import { statsOf } from "../guarded-delete.ts";
import { listChildren } from "../walk/list-children.ts";
import { absence } from "../walk/paced-walk.ts";
import { Traversal } from "../walk/walk.ts";
import type { ChangeWatch } from "./change-watch.ts";
import { forEachSettled } from "./for-each-settled.ts";
import { RecentTxns } from "./recent-txns.ts";

/** The limits for reading the znodes that keep changing in one request. */
const BUSY_MAX = { count: MULTI_READ_OPS_MAX, bytes: 8 * 1024 * 1024 };
/** After this long, a read needs only to show whole txns, and no longer one point in time. */
const SNAPSHOT_MS = 500;
const SETTLE_MS = 10_000;

export interface MirroredZnode extends GetResult {
  /** Whether its ACL lets everyone read it. */
  readonly isPublic: boolean;
}

type Reply = GetResult | ReturnType<typeof absence>;

/** A copy of a subtree in memory. Unlike a TreeCache, it knows ACLs and never shows a part of a txn. */
export class SubtreeMirror {
  readonly znodes: Map<string, MirroredZnode> = new Map();
  readonly unreadable: Set<string> = new Set();
  /** Grows with each change of the two collections. */
  revision = 0;
  readonly txns: RecentTxns = new RecentTxns();
  /** How many of the events in `txns` had arrived before the last read. */
  readEvents = 0;
  #rootDeletedAtEvent = 0;
  readonly #client: Client;
  readonly #root: string;
  readonly #watch: ChangeWatch;

  /** @param watch a recursive watch of `root` */
  constructor(client: Client, root: string, watch: ChangeWatch) {
    this.#client = client;
    this.#root = root;
    this.#watch = watch;
    watch.onEvent = (event) => {
      this.txns.record(event);
      if (event.type === "deleted" && event.path === root) this.#rootDeletedAtEvent = this.txns.events;
    };
  }

  /** Reads what has changed. The mirror is consistent only after this has succeeded. */
  async refresh(): Promise<void> {
    try {
      await this.#readUntilConsistent();
    } catch (error) {
      this.#watch.hasGap = true;
      throw error;
    }
  }

  async #readUntilConsistent(): Promise<void> {
    const watch = this.#watch;
    // No event tells that the root's ACL has changed.
    watch.paths.add(this.#root);
    await this.#readChanges();
    const busy = new Set<string>();
    const startMs = performance.now();
    while (watch.hasChanges) {
      const elapsedMs = performance.now() - startMs;
      if (elapsedMs > SETTLE_MS)
        throw new ActionError(`${this.#root} changes too quickly to be read consistently.`, "CONFLICT");
      for (const path of watch.paths) busy.add(path);
      const isLate = elapsedMs > SNAPSHOT_MS;
      if (watch.hasGap || !this.#fitsOneRead(busy)) {
        const { hasGap } = watch;
        const paths = new Set(watch.paths);
        busy.clear();
        await this.#readChanges();
        if (isLate && !hasGap && this.#showsWholeTxns(paths, paths)) return;
      } else if (await this.#readTogether(busy, isLate)) return;
    }
  }

  #beginRead(): void {
    this.#watch.reset();
    this.readEvents = this.txns.events;
  }

  /**
   * Whether each txn that has overtaken the last read is shown completely or not at all.
   * @param separate those of the `read` paths that were not read in one request
   */
  #showsWholeTxns(read: ReadonlySet<string>, separate: ReadonlySet<string>): boolean {
    const multis = this.txns.since(this.readEvents);
    if (multis === undefined || this.#watch.hasGap || this.#rootDeletedAtEvent > this.readEvents)
      return false;
    return multis.every(
      ({ paths }) =>
        !paths.some((path) => read.has(path)) || paths.every((path) => read.has(path) && !separate.has(path)),
    );
  }

  async #readChanges(): Promise<void> {
    const { hasGap } = this.#watch;
    const paths = [...this.#watch.paths];
    this.#beginRead();
    await (hasGap ? this.#scan() : forEachSettled(paths, (path) => this.#read(path)));
  }

  #fitsOneRead(paths: ReadonlySet<string>): boolean {
    let bytes = 0;
    // Paths count more, because the request has a lower limit than the reply.
    for (const path of paths) bytes += 32 * path.length + (this.znodes.get(path)?.stat.dataLength ?? 0);
    return paths.size <= BUSY_MAX.count && bytes <= BUSY_MAX.bytes;
  }

  /** A multiRead is atomic, so further events for its own paths do no harm. Resolves with whether the mirror is consistent. */
  async #readTogether(busy: ReadonlySet<string>, isLate: boolean): Promise<boolean> {
    const watch = this.#watch;
    const paths = [...busy];
    this.#beginRead();
    const results = await this.#client.multiRead(paths.map((path) => op.get(path)));
    const isCovered = [...watch.paths].every((path) => busy.has(path));
    const separate = new Set<string>();
    await forEachSettled([...results.entries()], async ([at, result]) => {
      if (await this.#store(paths[at]!, result.isOk ? result : absence(result.error))) return;
      separate.add(paths[at]!);
      if (isLate) await this.#read(paths[at]!);
    });
    return (
      (isCovered && separate.size === 0 && !watch.hasGap) || (isLate && this.#showsWholeTxns(busy, separate))
    );
  }

  /** Compares every Stat, and reads the data only where it differs. */
  async #scan(): Promise<void> {
    // A new session may have reached a server that lags behind the files.
    await this.#client.sync(this.#root);
    const unseen = new Set([...this.znodes.keys(), ...this.unreadable]);
    const traversal = new Traversal(this.#root);
    const visit = async ({ path, now }: { path: string; now: Stat | null }): Promise<void> => {
      unseen.delete(path);
      const known = this.znodes.get(path);
      if (known && now && isUnchanged(known.stat, now)) this.znodes.set(path, { ...known, stat: now });
      else await this.#read(path, true);
      if (!this.znodes.get(path)?.stat.numChildren) return;
      const list = await listChildren(this.#client, path).catch(absence);
      if (typeof list === "string") await this.#store(path, list);
      else traversal.descend(path, list.children);
    };
    for (const paths of traversal.batches()) {
      const stats = await statsOf(
        this.#client,
        paths.map((path) => ({ path })),
      );
      const found = paths.map((path, at) => ({ path, now: stats[at]! }));
      await forEachSettled(found, visit, ({ now }) => now?.dataLength ?? 0);
    }
    for (const path of unseen) await this.#store(path, "NONODE");
  }

  async #read(path: string, isScanning = false): Promise<void> {
    while (!(await this.#store(path, await this.#client.get(path).catch(absence), isScanning)));
  }

  /** Resolves with false if the znode has to be read again, because its data and its ACL are of different times. */
  async #store(path: string, reply: Reply, isScanning = false): Promise<boolean> {
    if (!isExported(this.#root, path)) return true;
    const known = this.znodes.get(path);
    if (typeof reply === "string") {
      if (known !== undefined || this.unreadable.has(path) !== (reply === "NOAUTH")) this.revision++;
      this.znodes.delete(path);
      this.unreadable[reply === "NOAUTH" ? "add" : "delete"](path);
      return true;
    }
    const { data, stat } = reply;
    if (known !== undefined && isUnchanged(known.stat, stat)) {
      this.znodes.set(path, { ...known, stat });
      return true;
    }
    const isAclKnown = known !== undefined && hasSameAcl(known.stat, stat) && !isScanning;
    const isPublic = isAclKnown ? known.isPublic : await this.#isPublic(path, stat);
    if (isPublic === undefined) {
      this.#watch.paths.add(path);
      return false;
    }
    // The server sends no events for znodes while they may not be read.
    const hasNewAcl = this.unreadable.delete(path) || (!isAclKnown && stat.aversion > 0);
    if (hasNewAcl && !isScanning && stat.cversion !== 0) this.#watch.hasGap = true;
    const parent = parentOf(path)!;
    if (path !== this.#root && !this.znodes.has(parent) && !this.unreadable.has(parent))
      this.#watch.paths.add(parent);
    // A recursive watch has no event for the parent, whose Stat tells that it has had children.
    const above = this.znodes.get(parent);
    if (above !== undefined && above.stat.pzxid < stat.czxid)
      this.znodes.set(parent, { ...above, stat: { ...above.stat, pzxid: stat.czxid } });
    // A copy, so that a small value does not keep a whole network buffer in memory.
    this.znodes.set(path, { data: data && new Uint8Array(data), stat, isPublic });
    this.revision++;
    return true;
  }

  async #isPublic(path: string, stat: Stat): Promise<boolean | undefined> {
    const reply = await this.#client.getAcl(path).catch(absence);
    if (typeof reply === "string" || !hasSameAcl(reply.stat, stat)) return undefined;
    return reply.acl.some(({ id, perms }) => id.scheme === "world" && (perms & Perms.read) !== 0);
  }
}

/** A restored ensemble uses zxids again, so the time is compared too. */
function isUnchanged(a: Stat, b: Stat): boolean {
  return hasSameAcl(a, b) && a.mzxid === b.mzxid && a.mtime === b.mtime;
}
