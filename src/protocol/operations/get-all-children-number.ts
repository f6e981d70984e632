import { int, record, ustring } from "../record.ts";
import { writePath } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

export const GetAllChildrenNumberRequest = record("GetAllChildrenNumberRequest", { path: ustring });
export const GetAllChildrenNumberResponse = record("GetAllChildrenNumberResponse", { totalNumber: int });

export const getAllChildrenNumber = {
  opcode: 104,
  kind: "read",
  counter: { name: "op_count_get_all_children_number", help: "getAllChildrenNumber requests" },
  cons: "GETACN",
  audit: null,
  request: GetAllChildrenNumberRequest,
  reply: GetAllChildrenNumberResponse,
  write: writePath,
  read: (reader) => reader.readInt(),
} as const satisfies Operation;
