import { deleteContainer } from "../../src/core/operations/delete-container.ts";
import type { WriteOperation } from "../../src/core/operations/operation.ts";
import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { ZXID_ZERO } from "../../src/protocol/zxid.ts";

/** ZOOKEEPER-5129: the clean-up deletes whichever znode has the path by then, unless it is ephemeral or has children. */
export function staleCleanUp(): () => void {
  const original = deleteContainer.prepare;
  const prepare: WriteOperation["prepare"] = (context, reader) => {
    const path = reader.readString()!;
    const node = context.changes.find(path);
    const request = new JuteWriter(64);
    request.writeString(path);
    request.writeZxid(node === undefined || node.isEphemeral ? ZXID_ZERO : node.mzxid);
    return original(context, new JuteReader(request.take(0)));
  };
  Object.assign(deleteContainer, { prepare });
  return () => void Object.assign(deleteContainer, { prepare: original });
}
