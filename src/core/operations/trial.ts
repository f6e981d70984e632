import { invariant } from "../../base/invariant.ts";
import { readBulkMulti } from "../../protocol/bulk-multi.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { JuteError, type JuteReader } from "../../protocol/jute-reader.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { writeMultiEnd, writePartHeader } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { TRIAL_VERSIONS } from "../../protocol/trial.ts";
import { multi } from "./multi.ts";
import type { ReadOperation } from "./operation.ts";

/** The last check's version, and the header that ends a multi. */
const TAIL_BYTES = 4 + 9;

/** Whether a multi is a trial (`protocol/trial.ts`). The reader must be at its first operation, and is consumed. */
export function isTrial(reader: JuteReader, frameBytes: number): boolean {
  const start = reader.position;
  if (frameBytes - TAIL_BYTES < start) return false;
  reader.position = frameBytes - TAIL_BYTES;
  if (reader.readInt() !== TRIAL_VERSIONS[1]) return false;
  reader.position = start;
  try {
    const checks = readBulkMulti(reader).ops.slice(-2);
    return TRIAL_VERSIONS.every((version, at) => {
      const op = checks[at];
      return op?.type === OpCode.check && op.version === version && op.path === checks[0]!.path;
    });
  } catch (error) {
    if (error instanceof JuteError) return false;
    throw error;
  }
}

/** Serves a trial as a read: it prepares the writes against this server's tree, and replies as a leader would. */
export const trial: ReadOperation = {
  kind: "read",
  type: multi.type,
  counter: multi.counter,
  read(context, reader) {
    const txn = multi.prepare(context.trial(), reader);
    const parts = typeof txn === "object" && txn.type === OpCode.multi ? txn.txns : [];
    const failed = parts.find((part) => part.type === OpCode.error);
    invariant(failed !== undefined, "a trial has passed checks that contradict each other");
    context.body.writeRaw(failedMulti(parts.length, parts.indexOf(failed), failed.err));
    return ErrorCode.OK;
  },
  steps: undefined,
};

/** The results of a multi of `count` operations, one of which has failed (client-protocol 3.3). */
export function failedMulti(count: number, failedAt: number, failure: number): Uint8Array {
  const body = new JuteWriter();
  for (let at = 0; at < count; at++) {
    const err = at < failedAt ? ErrorCode.OK : at === failedAt ? failure : ErrorCode.RUNTIMEINCONSISTENCY;
    writePartHeader(body, OpCode.error, err);
    body.writeInt(err);
  }
  writeMultiEnd(body);
  return body.bytes();
}
