import { unpooledCopy } from "../../base/unpooled-copy.ts";
import type { JuteReader } from "../jute-reader.ts";
import { boolean, buffer, record, ustring } from "../record.ts";
import { Stat } from "../records/data.ts";
import { readStat } from "../stat-reader.ts";
import { writePathAndFlag } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

export const GetDataRequest = record(
  "GetDataRequest",
  { path: ustring, watch: boolean },
  {
    read: (reader) => ({ path: reader.readString(), watch: reader.readBoolean() }),
    write(writer, { path, watch }) {
      writer.writeString(path);
      writer.writeBoolean(watch);
    },
  },
);
export const GetDataResponse = record("GetDataResponse", { data: buffer, stat: Stat });

export function readDataAndStat(reader: JuteReader): { data: Uint8Array | null; stat: Stat } {
  const view = reader.readBuffer();
  return { data: view === null ? null : unpooledCopy(view), stat: readStat(reader) };
}

export const getData = {
  opcode: 4,
  kind: "read",
  counter: { name: "op_count_get_data", help: "getData requests" },
  cons: "GETD",
  audit: null,
  request: GetDataRequest,
  reply: GetDataResponse,
  write: writePathAndFlag,
  read: readDataAndStat,
} as const satisfies Operation;
