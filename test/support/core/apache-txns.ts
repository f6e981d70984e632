import type { LogEntry } from "../../../src/core/ready.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { decodeTxn } from "../../../src/protocol/txn.ts";

const TYPE_AT = 28;
const PART_TYPES: readonly number[] = [
  OpCode.create,
  OpCode.createContainer,
  OpCode.createTTL,
  OpCode.delete,
  OpCode.deleteContainer,
  OpCode.setData,
  OpCode.check,
  OpCode.error,
];
const TXN_TYPES: readonly number[] = [
  ...PART_TYPES,
  OpCode.create2,
  OpCode.setACL,
  OpCode.reconfig,
  OpCode.createSession,
  OpCode.closeSession,
];

/** Throws if Apache 3.8.0 would skip or reject a type in this txn after a rollback. */
export function requireApacheTypes({ bytes }: LogEntry): void {
  if (TXN_TYPES.includes(new DataView(bytes.buffer, bytes.byteOffset).getInt32(TYPE_AT))) return;
  const { body } = decodeTxn(bytes, bytes.length);
  for (const { type } of body.type === OpCode.multi ? body.txns : [body])
    if (!PART_TYPES.includes(type))
      throw new Error(`Apache cannot replay type ${type} in a txn of type ${body.type}`);
}
