import type { JuteReader } from "../jute-reader.ts";
import { boolean, record, ustring, vector } from "../record.ts";
import { Stat } from "../records/data.ts";
import { readStat } from "../stat-reader.ts";
import { writePathAndFlag } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

export const GetChildrenRequest = record("GetChildrenRequest", { path: ustring, watch: boolean });
export const GetChildren2Request = record("GetChildren2Request", { path: ustring, watch: boolean });
export const GetChildrenResponse = record("GetChildrenResponse", { children: vector(ustring) });
export const GetChildren2Response = record("GetChildren2Response", { children: vector(ustring), stat: Stat });

/** Reads a vector of strings. A null vector is read as empty, and a null string as "". */
export function readStrings(reader: JuteReader): string[] {
  const count = reader.readCount(ustring.bytesMin);
  const out: string[] = [];
  for (let i = 0; i < count; i++) out.push(reader.readString() ?? "");
  return out;
}

/** The fields shared by getChildren and getChildren2. */
const GET_CHILDREN = {
  kind: "read",
  counter: { name: "op_count_get_children", help: "getChildren and getChildren2 requests" },
  cons: "GETC",
  audit: null,
} as const;

/** Lists the names of a znode's children. */
export const getChildren = {
  ...GET_CHILDREN,
  opcode: 8,
  request: GetChildrenRequest,
  reply: GetChildrenResponse,
} as const satisfies Operation;

/** Lists the names of a znode's children and also returns the znode's Stat. */
export const getChildren2 = {
  ...GET_CHILDREN,
  opcode: 12,
  request: GetChildren2Request,
  reply: GetChildren2Response,
  write: writePathAndFlag,
  read: (reader) => ({ children: readStrings(reader), stat: readStat(reader) }),
} as const satisfies Operation;
