import type { MultiResult } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { CallDispatcher } from "../call-dispatcher.ts";
import { CALL, type CallOptions, READ, type ReadOptions } from "../call-options.ts";
import { attributeError } from "../call-site.ts";
import { Call } from "../machine/call.ts";
import { type ReadResults, readResults, type WriteResults, wireOp, writeResults } from "../multi-op.ts";
import { normalized, READS, type ReadOp, WRITES, type WriteOp } from "../operations.ts";

export async function multi<const T extends readonly WriteOp[]>(
  dispatcher: CallDispatcher,
  operations: T,
  options?: CallOptions,
): Promise<WriteResults<T>> {
  WRITES.check(operations, "multi", "operations");
  const provided = CALL.validate(options, "multi");
  const extra = operations.map((operation) => wireOp(normalized(operation), dispatcher.chroot));
  const call = new Call(OpCode.multi, null, { extra });
  const results = await dispatcher.submit<readonly MultiResult[]>(call, provided);
  try {
    return writeResults(operations, results, dispatcher.chroot, call.zxid) as WriteResults<T>;
  } catch (error) {
    attributeError(error, "multi", undefined);
    throw error;
  }
}

export async function multiRead<const T extends readonly ReadOp[]>(
  dispatcher: CallDispatcher,
  operations: T,
  options?: ReadOptions,
): Promise<ReadResults<T>> {
  READS.check(operations, "multiRead", "operations");
  const provided = READ.validate(options, "multiRead");
  const extra = operations.map((operation) => wireOp(operation, dispatcher.chroot));
  const call = new Call(OpCode.multiRead, null, { extra });
  const results = await dispatcher.submit<readonly MultiResult[]>(call, provided);
  return readResults(operations, results, call.zxid) as ReadResults<T>;
}
