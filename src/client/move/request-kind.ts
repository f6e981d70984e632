import { COMPUTED_PATH_PREFIXES, intAt, isRewindable } from "../../protocol/move-wire.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { byOpcode } from "../../protocol/operations/by-opcode.ts";
import { PATH_AT, REQUEST_HEADER_BYTES } from "./watch-effects.ts";

/**
 * What a request without a reply means for a move of its session to another server. That server *replays* the missing
 * replies from its *journal* of recent txns
 * (docs/internals/session-moves.md#a-read-never-sees-a-later-write-of-its-session).
 * - `read` and `write`: the next server can replay the reply, even if a later write of the session has been committed.
 * - `barrier`: a read that the next server can only execute again. No write may be sent behind it, because the repeated
 *   read could then see that later write.
 * - `auth`: it may follow only other auth packets. The next server gets all credentials first, so an earlier request
 *   would be replayed with an identity that it did not have.
 * - `login`: a step of a SASL exchange. It may follow no request for the same reason, and prevents a move until its
 *   reply arrives.
 * - `ping`: it is never held back, and is sent again after a move.
 * - `blocking`: it prevents a move until its reply arrives.
 * - `pinning`: it prevents any further move of this connection.
 */
export type RequestKind = "read" | "write" | "barrier" | "auth" | "login" | "ping" | "blocking" | "pinning";

/**
 * A client reads these paths to discover ClickHouse Keeper's extensions. If the server offers those, the connection
 * uses Keeper's variant of the protocol from then on, its *dialect*.
 */
export const KEEPER_DIALECT_PATHS: readonly string[] = ["/keeper/feature_flags", "/keeper/api_version"];
/** Servers reject these from a client. */
const INTERNAL: readonly number[] = [OpCode.check, OpCode.createSession, OpCode.deleteContainer];

const kindOfOpcode = byOpcode(({ opcode, kind }): RequestKind => {
  // A leader accepts a closeSession from any server, so the previous server could still commit one after a move.
  if (INTERNAL.includes(opcode) || opcode === OpCode.closeSession) return "pinning";
  if (opcode === OpCode.ping) return "ping";
  if (opcode === OpCode.sasl) return "login";
  if (kind === "connection") return opcode === OpCode.auth ? "auth" : "pinning";
  if (kind === "write") return "write";
  return isRewindable(opcode) ? "read" : "barrier";
});

/** Classifies the payload of a request. */
export function requestKindOf(frame: Uint8Array, frameBytesMax: number): RequestKind {
  if (frame.length < REQUEST_HEADER_BYTES) return "pinning";
  const kind = kindOfOpcode(intAt(frame, 4)) ?? "pinning";
  if (kind === "pinning" || kind === "login") return kind;
  // The next server recognises a write by its xid, but servers use the values below 1 for their own txns. An oversize
  // request makes its server close the connection, and would make the next server do the same.
  if (frame.length > frameBytesMax || (kind === "write" && intAt(frame, 0) <= 0)) return "blocking";
  return kind === "read" && isComputed(frame) ? "barrier" : kind;
}

/**
 * Whether the request reads a path whose content the server computes, so that the journal has no earlier state of it.
 */
function isComputed(frame: Uint8Array): boolean {
  for (const prefix of COMPUTED_PATH_PREFIXES) {
    let at = 0;
    while (at < prefix.length && frame[PATH_AT + at] === prefix.charCodeAt(at)) at++;
    if (at === prefix.length) return true;
  }
  return false;
}
