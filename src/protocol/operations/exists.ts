import { boolean, record, ustring } from "../record.ts";
import { Stat } from "../records/data.ts";
import { readStat } from "../stat-reader.ts";
import { writePathAndFlag } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

export const ExistsRequest = record("ExistsRequest", { path: ustring, watch: boolean });
export const ExistsResponse = record("ExistsResponse", { stat: Stat });

export const exists = {
  opcode: 3,
  kind: "read",
  counter: { name: "op_count_exists", help: "exists requests" },
  cons: "EXIS",
  audit: null,
  request: ExistsRequest,
  reply: ExistsResponse,
  write: writePathAndFlag,
  read: readStat,
} as const satisfies Operation;
