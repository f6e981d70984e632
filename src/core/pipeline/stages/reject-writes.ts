// Input: requests from `CheckSession`, on a read-only server.
// Output: every request goes to `Enqueue`. Those that need a leader are marked to fail with NOTREADONLY.
import { ErrorCode } from "../../../protocol/error-code.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import type { Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { Stage } from "../stage.ts";

/** Writes and syncs are rejected while there is no leader (quorum-protocol 4.8). */
export class RejectWrites implements Stage {
  readonly #next: Stage;

  constructor(_context: Context, next: Stage) {
    this.#next = next;
  }

  take(request: Request): void {
    if (request.needsTxn || request.operation.type === OpCode.sync) request.rejection = ErrorCode.NOTREADONLY;
    this.#next.take(request);
  }
}
