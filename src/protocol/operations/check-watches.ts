import { int, record, ustring } from "../record.ts";
import { writePathAndNumber } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

export const CheckWatchesRequest = record("CheckWatchesRequest", { path: ustring, type: int });

export const checkWatches = {
  opcode: 17,
  kind: "read",
  counter: { name: "op_count_check_watches", help: "checkWatches requests" },
  cons: "CHKW",
  audit: null,
  request: CheckWatchesRequest,
  reply: null,
  write: writePathAndNumber,
} as const satisfies Operation;
