import { withoutChroot } from "../path.ts";
import { record, ustring, vector } from "../record.ts";
import { writePath } from "./call-arguments.ts";
import { readStrings } from "./get-children.ts";
import type { Operation } from "./operation.ts";

export const GetEphemeralsRequest = record("GetEphemeralsRequest", { prefixPath: ustring });
export const GetEphemeralsResponse = record("GetEphemeralsResponse", { ephemerals: vector(ustring) });

export const getEphemerals = {
  opcode: 103,
  kind: "read",
  counter: { name: "op_count_get_ephemerals", help: "getEphemerals requests" },
  cons: "GETE",
  audit: null,
  request: GetEphemeralsRequest,
  reply: GetEphemeralsResponse,
  write: writePath,
  read: (reader, _zxid, chroot) => readStrings(reader).map((path) => withoutChroot(path, chroot)),
} as const satisfies Operation;
