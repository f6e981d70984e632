import { COMPUTED_PATH_PREFIXES, intAt, isRewindable } from "../../protocol/move-wire.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { byOpcode } from "../../protocol/operations/by-opcode.ts";
import { PATH_AT, REQUEST_HEADER_BYTES } from "./watch-effects.ts";

/**
 * What a request means for a move while it is pending:
 * - `read` and `write` can be replayed.
 * - `barrier` is a read that can only be repeated, so no write may follow it.
 * - `auth` may follow only its own kind, because earlier requests must be replayed without its identity.
 * - `login` is a step of a SASL exchange. It may follow no request, and prevents a move.
 * - `blocking` prevents a move until its reply arrives, and `pinning` does so for good.
 */
export type RequestKind = "read" | "write" | "barrier" | "auth" | "login" | "ping" | "blocking" | "pinning";

export const KEEPER_DIALECT_PATHS: readonly string[] = ["/keeper/feature_flags", "/keeper/api_version"];
/** Servers reject these from a client. */
const INTERNAL: readonly number[] = [OpCode.check, OpCode.createSession, OpCode.deleteContainer];

const kindOfOpcode = byOpcode(({ opcode, kind }): RequestKind => {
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
  // Servers use cxids below 1 for their own txns. An oversize request would make the next server close as well.
  if (frame.length > frameBytesMax || (kind === "write" && intAt(frame, 0) <= 0)) return "blocking";
  return kind === "read" && isComputed(frame) ? "barrier" : kind;
}

function isComputed(frame: Uint8Array): boolean {
  for (const prefix of COMPUTED_PATH_PREFIXES) {
    let at = 0;
    while (at < prefix.length && frame[PATH_AT + at] === prefix.charCodeAt(at)) at++;
    if (at === prefix.length) return true;
  }
  return false;
}
