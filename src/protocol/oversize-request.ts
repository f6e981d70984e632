// A request above `jute.maxbuffer` is never buffered. The transport reads its first bytes to describe it, and may pass
// a short placeholder to the state machine, which replies to that in the session's order.
import { Buffer } from "node:buffer";
import { MULTI_HEADER_BYTES } from "./multi.ts";
import { OpCode, opName } from "./opcode.ts";

/** The opcode of a placeholder. Its record is the opcode of the request that it replaces. */
export const OVERSIZE_OPCODE = 0x4d4f5652;

/** Longer paths are cut. */
const PATH_BYTES_MAX = 200;
const HEADER_BYTES = 8;

/** How much of a request {@link describeOversize} reads. */
export const OVERSIZE_HEAD_BYTES: number = HEADER_BYTES + MULTI_HEADER_BYTES + 4 + PATH_BYTES_MAX;

/**
 * The requests that a client library sends on its own. It would not pass an error on to the program, which would lose
 * its watches or its identity without notice. They have no path, and some contain a password.
 */
const OF_LIBRARY: readonly number[] = [
  OpCode.auth,
  OpCode.sasl,
  OpCode.setWatches,
  OpCode.setWatches2,
  OpCode.ping,
  OpCode.closeSession,
];

/** What the first bytes of a request show. */
export interface OversizeHead {
  readonly operation: string | undefined;
  /** The path, which in a multi is that of the first operation. */
  readonly path: string | undefined;
  /** The frame that replaces the request, or undefined if the request must not get a reply. */
  readonly standIn: Buffer | undefined;
}

/** Describes a request by the beginning of its payload, which may have any length. */
export function describeOversize(head: Buffer): OversizeHead {
  const type = head.length < HEADER_BYTES ? Number.NaN : head.readInt32BE(4);
  const operation = opName(type);
  if (operation === undefined || OF_LIBRARY.includes(type))
    return { operation, path: undefined, standIn: undefined };
  const standIn = Buffer.alloc(HEADER_BYTES + 4);
  standIn.writeInt32BE(head.readInt32BE(0));
  standIn.writeInt32BE(OVERSIZE_OPCODE, 4);
  standIn.writeInt32BE(type, HEADER_BYTES);
  const isMulti = type === OpCode.multi || type === OpCode.multiRead;
  const path = pathAt(head, HEADER_BYTES + (isMulti ? MULTI_HEADER_BYTES : 0));
  return { operation, path, standIn };
}

function pathAt(head: Buffer, at: number): string | undefined {
  const start = at + 4;
  if (head.length <= start) return undefined;
  const length = head.readInt32BE(at);
  const shown = Math.max(0, Math.min(length, PATH_BYTES_MAX, head.length - start));
  const text = head.toString("utf8", start, start + shown);
  if (!text.startsWith("/")) return undefined;
  return shown < length ? `${text}…` : text;
}
