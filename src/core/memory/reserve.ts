import type { SessionId } from "../../protocol/session-id.ts";

const KIB = 1024;

/**
 * How far each class of writes may go beyond the limit: by a share of the limit, or by a fixed amount if that is more.
 * A class that a flood could exhaust ends below those that locks and elections depend on.
 */
const ALLOWANCES = {
  bulk: { share: 0, bytes: 0 },
  /** A small ephemeral of a session that has many. */
  manyEphemerals: { share: 0.02, bytes: 256 * KIB },
  /** The first change of a znode, which extends its row, and large writes below `/zookeeper`. */
  maintenance: { share: 0.05, bytes: 0 },
  /** An empty znode, which may become the parent of an ephemeral. */
  parent: { share: 0.06, bytes: 512 * KIB },
  /** A small ephemeral, or a quota. */
  coordination: { share: 0.07, bytes: 1024 * KIB },
} as const;

/** The purpose of a write, as far as the server can tell. */
export type WriteClass = keyof typeof ALLOWANCES;

/** The most that a znode can take and still count as small, including its name and a new ACL. */
export const SMALL_ZNODE_BYTES = 4 * KIB;
/** From this number on, a session's ephemerals count as many. */
export const MANY_EPHEMERALS = 100;
/** How many parents a session can create in the reserve without creating an ephemeral. */
export const PARENTS_MAX = 32;

/** What a txn asks of the reserve. */
export interface ReserveClaim {
  /** The lowest class among its operations. */
  readonly writeClass: WriteClass;
  readonly session: SessionId;
  /** The number of empty znodes that it creates. */
  readonly parents: number;
}

/** The class that ends first. */
export function lowerClass(a: WriteClass, b: WriteClass): WriteClass {
  return ALLOWANCES[a].share <= ALLOWANCES[b].share ? a : b;
}

/** The memory beyond the limit that keeps locks, elections and registrations working in a full tree. */
export class Reserve {
  /** The parents that each session has created here since its last ephemeral. */
  readonly #parents = new Map<string, number>();
  /** The smallest size since the tree exceeded its limit. A tree can be loaded far above it, and must coordinate too. */
  #startBytes: number | undefined;

  /** Notes the size of the tree. */
  measured(bytes: number, limitBytes: number): void {
    this.#startBytes = bytes > limitBytes ? Math.min(this.#startBytes ?? bytes, bytes) : undefined;
  }

  /** The tree accepts all writes again. */
  reset(): void {
    this.#parents.clear();
  }

  /** Whether the txn may grow the tree to `bytes`. If so, its parents are counted. */
  grants({ writeClass, session, parents }: ReserveClaim, bytes: number, limitBytes: number): boolean {
    const { share, bytes: fixedBytes } = ALLOWANCES[writeClass];
    const bytesMax = Math.max(limitBytes * (1 + share), (this.#startBytes ?? limitBytes) + fixedBytes);
    if (writeClass === "bulk" || bytes > bytesMax) return false;
    if (parents > 0) {
      const count = (this.#parents.get(session.key) ?? 0) + parents;
      if (count > PARENTS_MAX) return false;
      this.#parents.set(session.key, count);
    } else if (writeClass !== "maintenance") this.#parents.delete(session.key);
    return true;
  }
}
