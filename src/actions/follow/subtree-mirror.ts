// A server sends the events of a txn before any later reply. If no event arrives while the changed znodes are read, the
// mirror therefore equals the subtree at one point in time. See docs/internals/tools.md#exports-to-a-directory.

import { performance } from "../../base/real-time.ts";
import { type Client, type GetResult, op, Perms, type Stat } from "../../client/index.ts";
import { parentOf } from "../../protocol/path.ts";
import { ActionError } from "../action-error.ts";
import { hasSameAcl, isExported } from "../export/export.ts";
import { listChildren } from "../walk/list-children.ts";
import { absence } from "../walk/paced-walk.ts";
import { Traversal } from "../walk/walk.ts";
import type { ChangeWatch } from "./change-watch.ts";
import { forEachSettled } from "./for-each-settled.ts";

/** The limits for reading the znodes that keep changing in one request. */
const BUSY_MAX = { count: 2000, bytes: 8 * 1024 * 1024 };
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
  readonly #client: Client;
  readonly #root: string;
  readonly #watch: ChangeWatch;

  /** @param watch a recursive watch of `root` */
  constructor(client: Client, root: string, watch: ChangeWatch) {
    this.#client = client;
    this.#root = root;
    this.#watch = watch;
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
    const deadlineMs = performance.now() + SETTLE_MS;
    while (watch.hasChanges) {
      if (performance.now() > deadlineMs)
        throw new ActionError(`${this.#root} changes too quickly to be read consistently.`, "CONFLICT");
      for (const path of watch.paths) busy.add(path);
      if (watch.hasGap || !this.#fitsOneRead(busy)) {
        busy.clear();
        await this.#readChanges();
      } else if (await this.#readTogether(busy)) return;
    }
  }

  async #readChanges(): Promise<void> {
    const [{ hasGap }, paths] = [this.#watch, [...this.#watch.paths]];
    this.#watch.reset();
    await (hasGap ? this.#scan() : forEachSettled(paths, (path) => this.#read(path)));
  }

  #fitsOneRead(paths: ReadonlySet<string>): boolean {
    let bytes = 0;
    // Paths count more, because the request has a lower limit than the reply.
    for (const path of paths) bytes += 32 * path.length + (this.znodes.get(path)?.stat.dataLength ?? 0);
    return paths.size <= BUSY_MAX.count && bytes <= BUSY_MAX.bytes;
  }

  /** A multiRead is atomic, so further events for its own paths do no harm. Resolves with whether the mirror is consistent. */
  async #readTogether(busy: ReadonlySet<string>): Promise<boolean> {
    const [watch, paths] = [this.#watch, [...busy]];
    watch.reset();
    const results = await this.#client.multiRead(paths.map((path) => op.get(path)));
    const isCovered = [...watch.paths].every((path) => busy.has(path));
    let isStored = true;
    await forEachSettled([...results.entries()], async ([at, result]) => {
      if (!(await this.#store(paths[at]!, result.isOk ? result : absence(result.error)))) isStored = false;
    });
    return isCovered && isStored && !watch.hasGap;
  }

  /** Compares every Stat, and reads the data only where it differs. */
  async #scan(): Promise<void> {
    // A new session may have reached a server that lags behind the files.
    await this.#client.sync(this.#root);
    const unseen = new Set([...this.znodes.keys(), ...this.unreadable]);
    const traversal = new Traversal(this.#root);
    for (const paths of traversal.batches())
      await forEachSettled(paths, async (path) => {
        unseen.delete(path);
        const known = this.znodes.get(path);
        const now = known && (await this.#client.exists(path).catch(absence));
        if (known && now && typeof now === "object" && isUnchanged(known.stat, now))
          this.znodes.set(path, { ...known, stat: now });
        else while (!(await this.#read(path, true)));
        if (!this.znodes.get(path)?.stat.numChildren) return;
        const list = await listChildren(this.#client, path).catch(absence);
        if (typeof list === "string") await this.#store(path, list);
        else traversal.descend(path, list.children);
      });
    for (const path of unseen) await this.#store(path, "NONODE");
  }

  async #read(path: string, isScanning = false): Promise<boolean> {
    return this.#store(path, await this.#client.get(path).catch(absence), isScanning);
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
