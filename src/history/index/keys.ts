import { Buffer } from "node:buffer";
import { OpCode } from "../../protocol/opcode.ts";
import { PAYLOAD_BYTES_MIN } from "../../storage/log/log-format.ts";
import type { Scope, Selection } from "../history-types.ts";
import { txnIn } from "./read-records.ts";

/**
 * The keys of the index are 32-bit FNV-1a hashes. A txn that changes `/a/b` is indexed under `/a/b`, and under `/a/`
 * and `/`, which mean "some descendant". A collision only makes a query read an unnecessary block.
 */

/** Every txn that sets an ACL. */
export const ACL_KEY = 1;
/** Every end of a session that does not list its ephemerals, and so may have deleted any of them. */
const UNLISTED_KEY = 2;

/** Whether this is one of the two keys above. Most queries look them up, and few segments have them. */
export function isRareKey(key: number): boolean {
  return key === ACL_KEY || key === UNLISTED_KEY;
}

/**
 * A txn is indexed under at most this many of its ancestors, counted from the root. Otherwise each two bytes of a very
 * deep path would add an entry, and building the index would take many times the log's size in memory.
 */
const ANCESTORS_MAX = 16;

/** Looking up more paths than this costs more than reading all txns of their scope. */
const SELECTED_PATHS_MAX = 64;

export const HASH_START: number = 0x811c9dc5 | 0;
export const HASH_PRIME = 0x01000193;
const SLASH = 0x2f;

type AddKey = (key: number) => void;

/** The keys under which all txns that change something in the scope are indexed. */
export function keysOfScope(scope: Scope & { readonly selection?: Selection }): number[] {
  const { selection } = scope;
  if (selection === undefined || selection.ancestors.length + selection.tops.length > SELECTED_PATHS_MAX)
    return [UNLISTED_KEY, ...keysOfPaths(scope)];
  const { ancestors, tops, depth } = selection;
  return [
    UNLISTED_KEY,
    // The key of the root stands for every txn. It always exists, so only its ACL is of interest.
    ...ancestors.map((path) => (path === "/" ? ACL_KEY : keyOf(path))),
    ...tops.flatMap((path) => keysOfPaths({ path, depth })),
  ];
}

/** The keys of the txns that name a path in the scope. */
export function keysOfPaths({ path, depth }: Scope): number[] {
  if (depth <= 0 || path === "/") return [keyOf(path)];
  return [keyOf(path), keyOf(`${path.split("/", ANCESTORS_MAX).join("/")}/`)];
}

/** Whether the scope is so deep that {@link keysOfPaths} has to use an ancestor, and so finds other txns too. */
export function isBeyondIndex({ path, depth }: Scope): boolean {
  return depth > 0 && path.split("/", ANCESTORS_MAX + 1).length > ANCESTORS_MAX;
}

/** The hash of a path. */
export function keyOf(text: string): number {
  return Buffer.from(text).reduce((hash, byte) => Math.imul(hash ^ byte, HASH_PRIME), HASH_START);
}

/** Reports the keys of a log record. Writes are not decoded, because this runs for every txn of a server. */
export function addKeysOfTxn(payload: Buffer, add: AddKey): void {
  const type = payload.readInt32BE(PAYLOAD_BYTES_MIN - 4);
  if (type === OpCode.multi) addKeysOfMulti(payload, add);
  else if (type === OpCode.closeSession) addKeysOfSessionEnd(payload, add);
  else addKeysOfOperation(type, payload, PAYLOAD_BYTES_MIN, add);
}

/** Whether a log record is indexed under one of the keys. */
export function hasKey(payload: Buffer, keys: readonly number[]): boolean {
  let isFound = false;
  addKeysOfTxn(payload, (key) => {
    isFound ||= keys.includes(key);
  });
  return isFound;
}

function addKeysOfMulti(payload: Buffer, add: AddKey): void {
  let at = PAYLOAD_BYTES_MIN + 4;
  for (let left = payload.readInt32BE(PAYLOAD_BYTES_MIN); left > 0; left--) {
    addKeysOfOperation(payload.readInt32BE(at), payload, at + 8, add);
    at += 8 + Math.max(0, payload.readInt32BE(at + 4));
  }
}

function addKeysOfSessionEnd(payload: Buffer, add: AddKey): void {
  const { body } = txnIn({ bytes: payload });
  const paths = body.type === OpCode.closeSession ? body.paths2Delete : null;
  if (paths === null) add(UNLISTED_KEY);
  for (const path of paths ?? []) {
    const bytes = Buffer.from(path ?? "");
    addKeysOfPath(bytes, 0, bytes.length, add);
  }
}

/** The body of every txn that changes one znode begins with its path. */
function addKeysOfOperation(type: number, payload: Buffer, at: number, add: AddKey): void {
  if (type === OpCode.error || type === OpCode.createSession || type === OpCode.check) return;
  if (type === OpCode.setACL) add(ACL_KEY);
  addKeysOfPath(payload, at + 4, Math.min(payload.length, at + 4 + payload.readInt32BE(at)), add);
}

function addKeysOfPath(bytes: Buffer, start: number, end: number, add: AddKey): void {
  let hash = HASH_START;
  let ancestors = 0;
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ bytes[at]!, HASH_PRIME);
    if (bytes[at] === SLASH && ancestors++ < ANCESTORS_MAX) add(hash);
  }
  add(hash);
}
