import { record, ustring } from "../record.ts";
import { writePath } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

export const SyncRequest = record("SyncRequest", { path: ustring });
export const SyncResponse = record("SyncResponse", { path: ustring });

export const sync = {
  opcode: 9,
  kind: "read",
  counter: { name: "op_count_sync", help: "sync requests" },
  cons: "SYNC",
  audit: null,
  request: SyncRequest,
  reply: SyncResponse,
  write: writePath,
} as const satisfies Operation;
