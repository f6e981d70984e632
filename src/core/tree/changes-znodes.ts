import { OpCode } from "../../protocol/opcode.ts";
import type { TxnBody } from "../../protocol/txn.ts";

/**
 * Whether a txn is a client's change to a znode (decision 44). Deleting a closed session's ephemerals or an expired
 * container is not, because a leader that lacks the txn repeats the deletion.
 */
export function changesZnodes(body: TxnBody): boolean {
  switch (body.type) {
    case OpCode.createSession:
    case OpCode.closeSession:
    case OpCode.deleteContainer:
    case OpCode.check:
    case OpCode.error:
      return false;
    case OpCode.multi:
      return body.txns.some(changesZnodes) && body.txns.every(({ type }) => type !== OpCode.error);
    default:
      return true;
  }
}
