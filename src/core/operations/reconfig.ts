import { ErrorCode } from "../../protocol/error-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { ReconfigRequest } from "../../protocol/records/proto.ts";
import { Perms } from "../auth/perms.ts";
import { CONFIG_PATH } from "../tree/path.ts";
import { writeOperation } from "./define.ts";
import { writeStat } from "./stat-writer.ts";

/**
 * Changes the ensemble's membership. The txn writes the new configuration to /zookeeper/config, with the txn's zxid as
 * its version. The checks run in the order of quorum-protocol 5.3. The reply has the same form as that of getData. A
 * standalone server has no membership and replies UNIMPLEMENTED.
 */
export const reconfig = writeOperation("reconfig", {
  prepare(context, reader) {
    const request = ReconfigRequest.read(reader);
    if (!context.isReconfigEnabled) return ErrorCode.RECONFIGDISABLED;
    const sessionErr = context.checkSession();
    if (sessionErr !== ErrorCode.OK) return sessionErr;
    const { reconfigHandler: handler, changes } = context;
    if (handler === undefined) return ErrorCode.UNIMPLEMENTED;
    if (!context.mayWrite(CONFIG_PATH)) return ErrorCode.NOAUTH;
    const text = handler.decide(request, context.zxid);
    if (typeof text !== "string") return text;
    const node = changes.find(CONFIG_PATH);
    if (node === undefined) return ErrorCode.NONODE;
    if (!context.accessControl.allows(node.acl, Perms.WRITE, context.ids)) return ErrorCode.NOAUTH;
    const data = new TextEncoder().encode(text);
    changes.change(node);
    node.data = data;
    node.dataLength = data.length;
    node.version = -1;
    node.mzxid = context.zxid;
    node.mtime = context.timeMs;
    changes.changed(node);
    handler.propose();
    return { type: OpCode.reconfig, path: CONFIG_PATH, data, version: -1 };
  },
  respond(result, body, txn) {
    body.writeBuffer(txn.type === OpCode.reconfig ? txn.data : null);
    writeStat(body, result.stat!);
  },
});
