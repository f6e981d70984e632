import { ChurnMap, ChurnSet } from "../../base/churn-map.ts";
import { Int64 } from "../../protocol/int64.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import { OWNER_ENTRY_BYTES, OWNING_SESSION_BYTES } from "./memory-costs.ts";
import type { OwnerRules } from "./owner.ts";
import type { NodeRef } from "./tree-types.ts";

export type Rows = Iterable<NodeRef> & { readonly size: number };

interface SessionRows {
  readonly id: SessionId;
  readonly rows: ChurnSet<NodeRef>;
  /** The total length of their paths. */
  pathChars: number;
}

/**
 * Indexes znodes by owner: the ephemerals of each session, the containers and the TTL znodes. It stores rows rather
 * than paths, so a row must be removed here before it is reused.
 */
export class OwnerIndex {
  readonly #rules: OwnerRules;
  readonly #sessions = new ChurnMap<string, SessionRows>();
  readonly #containers = new ChurnSet<NodeRef>();
  readonly #ttls = new ChurnSet<NodeRef>();
  #ephemeralCount = 0;
  /** The session that was looked up last. Formatting its key would take longer than the rest of a delete. */
  #recent: SessionRows | undefined;

  constructor(rules: OwnerRules) {
    this.#rules = rules;
  }

  get ephemeralCount(): number {
    return this.#ephemeralCount;
  }

  /** The estimated memory of this index. */
  get bytes(): number {
    const entries = this.#ephemeralCount + this.#containers.size + this.#ttls.size;
    return entries * OWNER_ENTRY_BYTES + this.#sessions.size * OWNING_SESSION_BYTES;
  }

  /** The rows of all containers. They can be iterated while rows are added and removed. */
  get containers(): Rows {
    return this.#containers;
  }

  get ttls(): Rows {
    return this.#ttls;
  }

  add(row: NodeRef, ownerHi: number, ownerLo: number, pathChars: number): void {
    switch (this.#rules.kindOf(ownerHi, ownerLo)) {
      case "container":
        this.#containers.add(row);
        return;
      case "ttl":
        this.#ttls.add(row);
        return;
      case "session": {
        let session = this.#sessionOf(ownerHi, ownerLo);
        if (session === undefined) {
          session = { id: new Int64(ownerHi, ownerLo), rows: new ChurnSet(), pathChars: 0 };
          this.#sessions.set(session.id.key, session);
        }
        session.rows.add(row);
        session.pathChars += pathChars;
        this.#ephemeralCount++;
        return;
      }
      case "none":
    }
  }

  remove(row: NodeRef, ownerHi: number, ownerLo: number, pathChars: number): void {
    if (ownerHi === 0 && ownerLo === 0) return;
    const kind = this.#rules.kindOf(ownerHi, ownerLo);
    if (kind !== "session") {
      (kind === "container" ? this.#containers : this.#ttls).delete(row);
      return;
    }
    const session = this.#sessionOf(ownerHi, ownerLo);
    if (session === undefined || !session.rows.delete(row)) return;
    this.#ephemeralCount--;
    session.pathChars -= pathChars;
    if (session.rows.size > 0) return;
    this.#sessions.delete(session.id.key);
    this.#recent = undefined;
  }

  /** Removes all rows that a session still has. */
  removeSession(session: SessionId): void {
    this.#ephemeralCount -= this.ephemeralCountOf(session);
    this.#sessions.delete(session.key);
    this.#recent = undefined;
  }

  #sessionOf(hi: number, lo: number): SessionRows | undefined {
    if (this.#recent?.id.hi !== hi || this.#recent.id.lo !== lo)
      this.#recent = this.#sessions.get(new Int64(hi, lo).key);
    return this.#recent;
  }

  /** Rows of the session's ephemerals, in the order of their creation unless it has hundreds. */
  ephemeralsOf(session: SessionId): Iterable<NodeRef> {
    return this.#sessions.get(session.key)?.rows ?? [];
  }

  ephemeralCountOf(session: SessionId): number {
    return this.#sessions.get(session.key)?.rows.size ?? 0;
  }

  /** The total length of the paths of the session's ephemerals. */
  pathCharsOf(session: SessionId): number {
    return this.#sessions.get(session.key)?.pathChars ?? 0;
  }

  /** Sessions that own at least one znode. */
  *sessions(): Iterable<SessionId> {
    for (const [, { id }] of this.#sessions) yield id;
  }
}
