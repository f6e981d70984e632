import { ErrorCode } from "../../protocol/error-code.ts";
import { writeMultiEnd, writePartHeader } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { OVERSIZE_OPCODE } from "../../protocol/oversize-request.ts";
import type { ReadOperation } from "./operation.ts";

/** Replies to the placeholder for a request above `jute.maxbuffer`. As a read it keeps its place and needs no txn. */
export const oversize: ReadOperation = {
  kind: "read",
  type: OVERSIZE_OPCODE,
  counter: undefined,
  steps: undefined,
  read({ body }, reader) {
    if (reader.readInt() === OpCode.multi) {
      // The C client's synchronous multi ignores the error in the header, and aborts if the results are missing.
      writePartHeader(body, OpCode.error, ErrorCode.BADARGUMENTS);
      body.writeInt(ErrorCode.BADARGUMENTS);
      writeMultiEnd(body);
    }
    return ErrorCode.BADARGUMENTS;
  },
};
