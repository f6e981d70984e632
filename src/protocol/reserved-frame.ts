import { FRAME_HEADER_BYTES } from "./frame.ts";
import { JuteWriter } from "./jute-writer.ts";

/** Returns a whole frame that starts with a reserved xid, as those of the change feed and of history do. */
export function reservedFrame(xid: number, writeRest: (writer: JuteWriter) => void): Uint8Array {
  const writer = new JuteWriter();
  writer.writeInt(0);
  writer.writeInt(xid);
  writeRest(writer);
  writer.setInt(0, writer.length - FRAME_HEADER_BYTES);
  return writer.bytes();
}
