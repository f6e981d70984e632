import { int, record, ustring } from "../record.ts";
import { writePathAndNumber } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

export const RemoveWatchesRequest = record("RemoveWatchesRequest", { path: ustring, type: int });

export const removeWatches = {
  opcode: 18,
  kind: "read",
  counter: { name: "op_count_remove_watches", help: "removeWatches requests" },
  cons: "REMW",
  audit: null,
  request: RemoveWatchesRequest,
  reply: null,
  write: writePathAndNumber,
} as const satisfies Operation;
