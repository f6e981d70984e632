import type { MultiResult } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";

/** Whether a reply without an error code proves that its txn has changed a znode. */
export function isChange(opcode: number, reply?: unknown): boolean {
  switch (opcode) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
    case OpCode.delete:
    case OpCode.setData:
    case OpCode.setACL:
      return true;
    case OpCode.multi:
      return (reply as readonly MultiResult[]).some(({ type }) => isChange(type));
    default:
      return false;
  }
}
