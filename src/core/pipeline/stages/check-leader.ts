// Input: requests from `CheckSession`, on a follower or an observer.
// Output: every request goes to `UpgradeSession`. A write that the leader does not know is marked to fail.
import { BULK_WRITES } from "../../../protocol/bulk-discovery.ts";
import { isBulkWriteOp, readBulkMulti } from "../../../protocol/bulk-multi.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { REQUEST_HEADER_BYTES, type Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { Stage } from "../stage.ts";

/**
 * Rejects bulk writes with UNIMPLEMENTED under a leader that has not announced them. An Apache leader would never
 * reply to such a request.
 */
export class CheckLeader implements Stage {
  readonly #context: Context;
  readonly #next: Stage;

  constructor(context: Context, next: Stage) {
    this.#context = context;
    this.#next = next;
  }

  take(request: Request): void {
    if (!this.#context.offersBulkWrites && needsBulkLeader(request))
      request.rejection = ErrorCode.UNIMPLEMENTED;
    this.#next.take(request);
  }
}

/** Whether only a leader that knows the bulk operations can prepare the request. */
export function needsBulkLeader({ operation, frame }: Request): boolean {
  if (operation.kind !== "write") return false;
  if (operation.type !== OpCode.multi) return BULK_WRITES.includes(operation.type);
  const reader = new JuteReader(frame, frame.length);
  reader.position = REQUEST_HEADER_BYTES;
  try {
    return readBulkMulti(reader).ops.some(isBulkWriteOp);
  } catch (error) {
    // Every leader fails a multi that it cannot decode as a whole.
    if (error instanceof JuteError) return false;
    throw error;
  }
}
