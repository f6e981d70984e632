import { FRAME_HEADER_BYTES } from "../../protocol/frame.ts";
import type { JuteWriter } from "../../protocol/jute-writer.ts";
import { byOpcode } from "../../protocol/operations/by-opcode.ts";
import type { CallArguments } from "../../protocol/operations/call-arguments.ts";
import type { Call } from "./call.ts";

/** Offset of the xid in a frame. */
export const XID_AT = FRAME_HEADER_BYTES;

const writeBodyOf = byOpcode(
  ({ write, request }) =>
    write ?? ((writer: JuteWriter, { extra }: CallArguments) => request?.write(writer, extra)),
);

/**
 * Appends the call's frame (length, header and body) and returns the payload length in bytes. A partial frame would
 * corrupt every later request, so nothing is appended if encoding throws.
 */
export function encodeCall(writer: JuteWriter, call: Call): number {
  const start = writer.length;
  try {
    writer.writeInt(0);
    writer.writeInt(call.xid);
    writer.writeInt(call.op);
    writeBodyOf(call.op)!(writer, call);
  } catch (error) {
    writer.reset(start);
    throw error;
  }
  const payload = writer.length - start - FRAME_HEADER_BYTES;
  writer.setInt(start, payload);
  return payload;
}
