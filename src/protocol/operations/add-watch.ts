import { int, record, ustring } from "../record.ts";
import { writePathAndNumber } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

export const AddWatchRequest = record("AddWatchRequest", { path: ustring, mode: int });
export const ErrorResponse = record("ErrorResponse", { err: int });

/** Adds a persistent watch. The reply body's `err` is always 0, since errors are reported in the header as usual. */
export const addWatch = {
  opcode: 106,
  kind: "read",
  counter: { name: "op_count_add_watch", help: "addWatch requests" },
  cons: "ADDW",
  audit: null,
  request: AddWatchRequest,
  reply: ErrorResponse,
  write: writePathAndNumber,
} as const satisfies Operation;
