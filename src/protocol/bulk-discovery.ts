// How our client learns which bulk operations a server offers. It cannot try one, because Apache closes the connection
// on an unknown opcode. It reads a path that no znode can have, so every other server returns NONODE.
import { OpCode } from "./opcode.ts";

/** The path is followed by the size of the largest reply that the client accepts, in decimal. */
export const OFFER_PATH_PREFIX = "/zookeeper/./operations/";

/** The bulk operations that each server executes on its own tree. */
export const BULK_READS: readonly number[] = [
  OpCode.getChildrenPaginated,
  OpCode.filteredList,
  OpCode.checkNotExists,
  OpCode.checkStat,
  OpCode.listWithData,
  OpCode.listRecursive,
];

/** The bulk operations that the leader must know. */
export const BULK_WRITES: readonly number[] = [
  OpCode.createIfNotExists,
  OpCode.removeRecursive,
  OpCode.tryRemove,
];

/** The data at the path: opcodes in decimal, separated by commas. */
export function encodeOffer(opcodes: readonly number[]): Uint8Array {
  return new TextEncoder().encode(opcodes.join(","));
}

export function decodeOffer(data: Uint8Array | null): ReadonlySet<number> {
  return new Set(data === null ? [] : new TextDecoder().decode(data).split(",").map(Number));
}
