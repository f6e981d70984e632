import { ErrorCode } from "../../protocol/error-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { parentOf } from "../tree/path.ts";
import { writeOperation } from "./define.ts";
import { isDeletablePath, recordDelete } from "./delete.ts";

/**
 * Deletes an empty container, an expired TTL znode or an expired rule. Only the server itself may request this
 * (client-protocol 15 #4), so it is missing from the table of client operations in `index.ts`.
 *
 * The request holds the path and the mzxid that the znode had in the applied tree. Writes that were in flight then are
 * ordered before this one, and may have renewed or replaced the znode (ZOOKEEPER-5129). Both change its mzxid.
 */
export const deleteContainer = writeOperation("deleteContainer", {
  prepare(context, reader) {
    const path = reader.readString();
    if (path === null || !isDeletablePath(path)) return ErrorCode.BADARGUMENTS;
    const judgedMzxid = reader.readZxid();
    const node = context.changes.find(path);
    if (node === undefined) return ErrorCode.NONODE;
    if (node.numChildren > 0) return ErrorCode.NOTEMPTY;
    if (node.mzxid !== judgedMzxid) return ErrorCode.BADVERSION;
    const parent = context.changes.find(parentOf(path)!);
    if (parent === undefined) return ErrorCode.NONODE;
    recordDelete(context, parent, node);
    return { type: OpCode.deleteContainer, path };
  },
  respond() {},
});
