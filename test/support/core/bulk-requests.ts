import { type BulkMultiOp, writeBulkMulti } from "../../../src/protocol/bulk-multi.ts";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { StatPattern } from "../../../src/protocol/operations/bulk/reads.ts";
import { OPEN_ACL } from "./core-harness.ts";

/** The pattern of checkStat that compares no field. */
export const ANY_STAT: StatPattern = StatPattern.decode(new Uint8Array(StatPattern.bytesMin).fill(0xff));

/** The body of a multi or a multiRead that may hold Keeper's operations. */
export function bulkMulti(ops: readonly BulkMultiOp[]): Uint8Array {
  const writer = new JuteWriter();
  writeBulkMulti(writer, ops);
  return writer.take(0);
}

export function createOp(
  path: string,
  type: typeof OpCode.create | typeof OpCode.createIfNotExists = OpCode.create,
): BulkMultiOp {
  return { type, path, data: null, acl: OPEN_ACL, flags: 0 };
}

export function removeOp(path: string): BulkMultiOp {
  return { type: OpCode.removeRecursive, path, limit: -1 };
}
