import { record, ustring, vector } from "../record.ts";
import { ACL, Stat } from "../records/data.ts";
import { readStat } from "../stat-reader.ts";
import { writePath } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

export const GetACLRequest = record("GetACLRequest", { path: ustring });
export const GetACLResponse = record("GetACLResponse", { acl: vector(ACL), stat: Stat });

const acls = vector(ACL);

export const getACL = {
  opcode: 6,
  kind: "read",
  counter: { name: "op_count_get_acl", help: "getACL requests" },
  cons: "GETA",
  audit: null,
  request: GetACLRequest,
  reply: GetACLResponse,
  write: writePath,
  read: (reader) => ({ acl: acls.read(reader) ?? [], stat: readStat(reader) }),
} as const satisfies Operation;
