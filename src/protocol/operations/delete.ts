import { int, record, ustring, type ValueOf } from "../record.ts";
import { writePathAndNumber } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

export const DeleteRequest = record(
  "DeleteRequest",
  { path: ustring, version: int },
  {
    read: (reader) => ({ path: reader.readString(), version: reader.readInt() }),
    write(writer, { path, version }) {
      writer.writeString(path);
      writer.writeInt(version);
    },
  },
);
export const DeleteTxn = record(
  "DeleteTxn",
  { path: ustring },
  {
    read: (reader) => ({ path: reader.readString() }),
    write: (writer, { path }) => writer.writeString(path),
  },
);
export type DeleteTxn = ValueOf<typeof DeleteTxn>;

const operation = {
  opcode: 2,
  kind: "write",
  counter: { name: "op_count_delete", help: "delete and deleteContainer requests" },
  cons: "DELE",
  audit: "delete",
  request: DeleteRequest,
  reply: null,
  write: writePathAndNumber,
  txn: DeleteTxn,
} as const satisfies Operation;

export { operation as delete };
