import { inParallel, inParallelBySize } from "../base/concurrency.ts";
import { type ACL, type Client, formatAcl, KeeperError, type Stat } from "../client/index.ts";
import { counterOf } from "../protocol/counter-marker.ts";
import { childOf } from "../protocol/path.ts";
import { isExported } from "./export/export.ts";
import { mayHaveWritten } from "./operation.ts";
import { listChildren } from "./walk/list-children.ts";
import { absence, pacedWalk, type Visited } from "./walk/paced-walk.ts";

const UNLISTED =
  "it has new children, which the new ACL does not let you list; log in as a user whom it names";

/** A znode whose ACL is to be replaced, unless it has changed since it had this version. */
export interface AclTarget {
  readonly path: string;
  readonly aversion: number | undefined;
  readonly isLeaf?: boolean;
}

/** A znode that has another ACL, or whose children may have. */
export interface RejectedAcl {
  readonly path: string;
  readonly code: string;
  /** Present if the final check has found it, and not a rejected write. */
  readonly reason?: string;
}

/** A znode just after it got the ACL. */
interface Written extends Pick<Stat, "czxid" | "aversion"> {
  /** The new ACL may forbid listing, so the children are listed before. */
  readonly children: readonly string[];
  readonly hasUnlistedChildren: boolean;
}

/** Writes an ACL to znodes of a subtree, and finds those that still lack it. */
export class AclRounds {
  changed = 0;
  readonly rejected: Map<string, RejectedAcl> = new Map();
  readonly #client: Client;
  readonly #root: string;
  readonly #acl: readonly ACL[];
  readonly #signal: AbortSignal;
  readonly #written = new Map<string, Written>();
  /** The written znodes that the current walk has found unchanged. */
  readonly #confirmed = new Set<string>();
  /** The ACL as it was given, and as the server shows it with `auth` entries replaced. */
  readonly #forms: Set<string>;

  constructor(client: Client, root: string, acl: readonly ACL[], signal: AbortSignal) {
    this.#client = client;
    this.#root = root;
    this.#acl = acl;
    this.#signal = signal;
    this.#forms = new Set([formatAcl(acl)]);
  }

  /** Continues after a write that the server rejects. */
  async write(targets: readonly AclTarget[], onWritten: () => void): Promise<void> {
    const failures: unknown[] = [];
    const write = async (target: AclTarget): Promise<void> => {
      if (failures.length > 0) return;
      try {
        this.#signal.throwIfAborted();
        await this.#writeOne(target);
        onWritten();
      } catch (error) {
        if (!(error instanceof KeeperError)) failures.push(error);
        else if (error.code !== "NONODE")
          this.rejected.set(target.path, { path: target.path, code: error.code });
      }
    };
    const aclBytes = formatAcl(this.#acl).length;
    // The writes in flight end before a failure is reported, so that its count includes them.
    await inParallelBySize(targets, () => aclBytes, write);
    if (failures.length > 0) throw failures.find(mayHaveWritten) ?? failures.at(-1);
  }

  async #writeOne({ path, aversion, isLeaf }: AclTarget): Promise<void> {
    const reply = isLeaf ? undefined : await listChildren(this.#client, path).catch(absence);
    const list = typeof reply === "object" ? reply : undefined;
    const stat = await this.#client.setAcl(path, this.#acl, { aversion });
    const isListed = list?.stat.czxid === stat.czxid && counterOf(list.stat) === counterOf(stat);
    const hasUnlistedChildren = stat.numChildren > 0 && !isListed;
    this.#written.set(path, {
      czxid: stat.czxid,
      aversion: stat.aversion,
      children: list?.children ?? [],
      hasUnlistedChildren,
    });
    this.changed++;
  }

  /** Walks the subtree for new znodes with another ACL. What it cannot change or check is added to `rejected`. */
  async findRemaining(): Promise<AclTarget[]> {
    const remaining: AclTarget[] = [];
    this.#confirmed.clear();
    await this.#client.sync("/");
    for (let tops = [this.#root]; tops.length > 0;) {
      const denied: string[] = [];
      await inParallel(tops, async (top) => {
        try {
          for await (const { found } of pacedWalk(this.#client, top, {
            onDenied: (path) => denied.push(path),
          })) {
            this.#signal.throwIfAborted();
            for (const { path, stat } of found.filter((znode) => this.#isRemaining(znode)))
              remaining.push({ path, aversion: stat.aversion, isLeaf: stat.numChildren === 0 });
          }
        } catch (error) {
          if (absence(error) === "NOAUTH") denied.push(top);
        }
      });
      tops = denied.flatMap((path) => this.#childrenOfUnreadable(path));
    }
    return remaining;
  }

  #isRemaining({ path, acl, stat }: Visited): boolean {
    const written = this.#written.get(path);
    const isSame = written?.czxid === stat.czxid;
    if (isSame && written.aversion === stat.aversion) {
      this.#confirmed.add(path);
      this.#forms.add(formatAcl(acl));
    }
    if (this.#forms.has(formatAcl(acl)) || this.rejected.has(path) || !isExported(this.#root, path))
      return false;
    if (isSame)
      this.rejected.set(path, { path, code: "BADVERSION", reason: "another client has changed its ACL" });
    return !isSame;
  }

  #childrenOfUnreadable(path: string): string[] {
    if (!isExported(this.#root, path)) return [];
    const written = this.#written.get(path);
    if (written?.hasUnlistedChildren) this.rejected.set(path, { path, code: "NOAUTH", reason: UNLISTED });
    // If the caller can see the new ACL elsewhere, this znode has another.
    const mayDiffer = written === undefined || (this.#confirmed.size > 0 && !this.#confirmed.has(path));
    if (mayDiffer && !this.rejected.has(path)) this.rejected.set(path, { path, code: "NOAUTH" });
    return written?.children.map((name) => childOf(path, name)) ?? [];
  }
}
