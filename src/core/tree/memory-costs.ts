// What the parts of a tree cost in memory, in bytes. The sizes of JavaScript objects are estimates for a 64-bit V8.
import type { ACL } from "../../protocol/records/data.ts";
import { classOfLength, SLOT_BYTES_MAX, slotBytesOf } from "./size-class.ts";

/** A znode's share of the child index when that has just been split. */
export const INDEX_ENTRY_BYTES = 22;
/** A row and its index entry. */
export const ZNODE_BYTES: number = 44 + INDEX_ENTRY_BYTES;
export const EXTENSION_BYTES = 64;
/** An entry in a Set, which needs its old and its new table while it doubles. */
export const OWNER_ENTRY_BYTES = 64;
/** What an ephemeral, a container or a TTL znode needs in addition. */
export const OWNED_ZNODE_BYTES: number = EXTENSION_BYTES + OWNER_ENTRY_BYTES;
/** The Set and the map entry of a session that owns ephemerals. */
export const OWNING_SESSION_BYTES = 400;
/** The objects of a payload that has its own allocation. */
export const LARGE_PAYLOAD_BYTES = 256;
/** V8 cannot grow a Set or a Map beyond 2^24 slots, and tries to when over half of them are in use and entries change. */
export const SET_ENTRIES_MAX = 8_000_000;

/** The memory of a name or of data with this length. */
export function payloadBytes(length: number): number {
  if (length <= 0) return 0;
  return length > SLOT_BYTES_MAX ? length + LARGE_PAYLOAD_BYTES : slotBytesOf(classOfLength(length));
}

/** The memory of a distinct ACL. Its text is stored twice, as entries and as a key, in up to two bytes a character. */
export function aclBytes(acl: readonly ACL[]): number {
  let bytes = 400;
  for (const { id } of acl) bytes += 160 + 4 * ((id.scheme?.length ?? 0) + (id.id?.length ?? 0));
  return bytes;
}
