import { invariant } from "../../base/invariant.ts";
import type { ACL } from "../../protocol/records/data.ts";
import { aclBytes } from "./memory-costs.ts";
import { type TextKey, textKeyOf } from "./text-key.ts";

/** The slot of the built-in ACL world:anyone:cdrwa, which has no entry. Its id is also -1 (storage-formats 3.1). */
const OPEN_ACL_SLOT = -1;
export const OPEN_ACL_ID = -1;

/** The ACL world:anyone:cdrwa, which allows everyone everything. */
export const OPEN_ACL: readonly ACL[] = Object.freeze([{ perms: 31, id: { scheme: "world", id: "anyone" } }]);
/** world:anyone:r, the ACL of /zookeeper/config */
export const READ_ACL: readonly ACL[] = Object.freeze([{ perms: 1, id: { scheme: "world", id: "anyone" } }]);
/**
 * A placeholder for an ACL that a snapshot refers to but does not contain. It has one entry that grants nothing,
 * because an empty list would grant access to everyone.
 */
export const UNKNOWN_ACL: readonly ACL[] = Object.freeze([
  { perms: 0, id: { scheme: "world", id: "anyone" } },
]);

interface AclEntry {
  /** The ACL's id in snapshots. Ids increase and are never reused. */
  id: number;
  acl: readonly ACL[];
  key: TextKey;
  references: number;
}

/** One row of a snapshot's ACL map. */
export interface AclMapRow {
  readonly id: number;
  readonly acl: readonly ACL[];
}

/**
 * Interns ACLs and counts references to them. Each znode stores only a small slot number. Snapshots use ids instead,
 * which are assigned as in Apache: starting at 1, or after the highest id in the loaded snapshot. Two ACLs are equal if
 * they have the same entries in the same order.
 */
export class AclCache {
  readonly #entries: (AclEntry | undefined)[] = [];
  readonly #unusedSlots: number[] = [];
  readonly #slotByKey = new Map<TextKey, number>();
  readonly #slotById = new Map<number, number>();
  #idMax = 0;
  #bytes = 0;
  /** The most recently acquired slot. It is checked first, because consecutive creates usually have the same ACL. */
  #recentSlot = OPEN_ACL_SLOT;

  /** The number of distinct ACLs in use, excluding the built-in one. */
  get size(): number {
    return this.#slotByKey.size;
  }

  /** The estimated memory of all ACLs. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The memory that {@link acquire} would add. */
  addedBytes(acl: readonly ACL[]): number {
    const recent = this.#entries[this.#recentSlot];
    if (recent !== undefined && isSameAcl(recent.acl, acl)) return 0;
    return this.#slotByKey.has(keyOf(acl)) ? 0 : aclBytes(acl);
  }

  /** Adds a reference to `acl` and returns its slot. Null stands for the open ACL. */
  acquire(acl: readonly ACL[] | null): number {
    if (acl === null) return OPEN_ACL_SLOT;
    const recent = this.#entries[this.#recentSlot];
    if (recent !== undefined && isSameAcl(recent.acl, acl)) {
      recent.references++;
      return this.#recentSlot;
    }
    const key = keyOf(acl);
    const slot = this.#slotByKey.get(key) ?? this.#add(this.#idMax + 1, acl, key);
    this.#entries[slot]!.references++;
    this.#recentSlot = slot;
    return slot;
  }

  /** Returns the id of `acl` without adding a reference. An unreferenced ACL stays until {@link purgeUnused}. */
  intern(acl: readonly ACL[]): number {
    const key = keyOf(acl);
    return this.idOf(this.#slotByKey.get(key) ?? this.#add(this.#idMax + 1, acl, key));
  }

  /** Drops references, and removes the ACL if they were the last ones. */
  release(slot: number, count = 1): void {
    if (slot === OPEN_ACL_SLOT) return;
    const entry = this.#entries[slot];
    invariant(
      entry !== undefined && entry.references >= count,
      "an ACL is released more often than acquired",
    );
    entry.references -= count;
    if (entry.references === 0) this.#remove(slot, entry);
  }

  idOf(slot: number): number {
    return slot === OPEN_ACL_SLOT ? OPEN_ACL_ID : this.#entries[slot]!.id;
  }

  aclOf(slot: number): readonly ACL[] {
    return slot === OPEN_ACL_SLOT ? OPEN_ACL : this.#entries[slot]!.acl;
  }

  /** Returns the ACL with this id, or {@link UNKNOWN_ACL} if the id is not in use. */
  aclById(id: number): readonly ACL[] {
    if (id === OPEN_ACL_ID) return OPEN_ACL;
    const slot = this.#slotById.get(id);
    return slot === undefined ? UNKNOWN_ACL : this.#entries[slot]!.acl;
  }

  /** Adds an entry from a snapshot's ACL map, with no references yet. A duplicate id is ignored. */
  load(id: number, acl: readonly ACL[]): void {
    if (this.#slotById.has(id) || id === OPEN_ACL_ID) return;
    this.#add(id, acl, keyOf(acl));
  }

  /**
   * Adds a reference for a snapshot znode with ACL `id` and returns the slot. If the ACL was added after the snapshot's
   * map was written, the slot holds a placeholder and log replay restores the real ACL (storage-formats 3.6).
   */
  acquireById(id: number): number {
    if (id === OPEN_ACL_ID) return OPEN_ACL_SLOT;
    const slot = this.#slotById.get(id) ?? this.#addUnknown(id);
    this.#entries[slot]!.references++;
    return slot;
  }

  /** Whether the content of the ACL with this id is known. */
  knows(id: number): boolean {
    return this.aclById(id) !== UNKNOWN_ACL;
  }

  isUnknown(slot: number): boolean {
    return slot !== OPEN_ACL_SLOT && this.#entries[slot]!.acl === UNKNOWN_ACL;
  }

  /** Removes the ACLs that no znode refers to. Called after loading a snapshot. */
  purgeUnused(): void {
    for (const [slot, entry] of this.#entries.entries()) {
      if (entry !== undefined && entry.references === 0) this.#remove(slot, entry);
    }
  }

  /** Returns the ACL map for a snapshot, sorted by id. Placeholders are omitted because their content is unknown. */
  toMap(): AclMapRow[] {
    const rows: AclMapRow[] = [];
    for (const entry of this.#entries) {
      if (entry !== undefined && entry.acl !== UNKNOWN_ACL) rows.push({ id: entry.id, acl: entry.acl });
    }
    return rows.sort((a, b) => a.id - b.id);
  }

  clear(): void {
    this.#entries.length = 0;
    this.#unusedSlots.length = 0;
    this.#slotByKey.clear();
    this.#slotById.clear();
    this.#bytes = 0;
    this.#idMax = 0;
    this.#recentSlot = OPEN_ACL_SLOT;
  }

  #add(id: number, acl: readonly ACL[], key: TextKey): number {
    const slot = this.#unusedSlots.pop() ?? this.#entries.length;
    this.#entries[slot] = { id, acl, key, references: 0 };
    this.#slotByKey.set(key, slot);
    this.#bytes += aclBytes(acl);
    this.#slotById.set(id, slot);
    this.#idMax = Math.max(this.#idMax, id);
    return slot;
  }

  #addUnknown(id: number): number {
    const slot = this.#unusedSlots.pop() ?? this.#entries.length;
    this.#entries[slot] = { id, acl: UNKNOWN_ACL, key: "", references: 0 };
    this.#bytes += aclBytes(UNKNOWN_ACL);
    this.#slotById.set(id, slot);
    // A new ACL must not get this id, or the znodes that refer to it would silently get that ACL.
    this.#idMax = Math.max(this.#idMax, id);
    return slot;
  }

  #remove(slot: number, entry: AclEntry): void {
    this.#entries[slot] = undefined;
    this.#unusedSlots.push(slot);
    this.#bytes -= aclBytes(entry.acl);
    if (this.#slotByKey.get(entry.key) === slot) this.#slotByKey.delete(entry.key);
    this.#slotById.delete(entry.id);
    if (this.#recentSlot === slot) this.#recentSlot = OPEN_ACL_SLOT;
  }
}

function isSameAcl(a: readonly ACL[], b: readonly ACL[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) {
    const x = a[i]!;
    const y = b[i]!;
    if (x.perms !== y.perms || x.id.id !== y.id.id || x.id.scheme !== y.id.scheme) return false;
  }
  return true;
}

/** Builds an ACL's map key. JSON is unambiguous for any characters in scheme and id, and tells null from "null". */
function keyOf(acl: readonly ACL[]): TextKey {
  return textKeyOf(JSON.stringify(acl.map((entry) => [entry.perms, entry.id.scheme, entry.id.id])));
}
