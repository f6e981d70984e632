import type { JuteReader } from "../jute-reader.ts";
import type { JuteWriter } from "../jute-writer.ts";
import { isOpenAcl, OPEN_ACL_BYTES } from "../open-acl.ts";
import { withoutChroot } from "../path.ts";
import { boolean, buffer, int, long, record, ustring, type ValueOf, vector } from "../record.ts";
import { ACL, Stat } from "../records/data.ts";
import { readStat } from "../stat-reader.ts";
import type { Zxid } from "../zxid.ts";
import type { CallArguments } from "./call-arguments.ts";
import type { Operation } from "./operation.ts";

const acls = vector(ACL);

export const CreateRequest = record("CreateRequest", {
  path: ustring,
  data: buffer,
  acl: acls,
  flags: int,
});
export const CreateTTLRequest = record("CreateTTLRequest", {
  path: ustring,
  data: buffer,
  acl: acls,
  flags: int,
  ttl: long,
});
export const CreateResponse = record("CreateResponse", { path: ustring });
export const Create2Response = record("Create2Response", { path: ustring, stat: Stat });
export const CreateTxn = record(
  "CreateTxn",
  { path: ustring, data: buffer, acl: acls, ephemeral: boolean, parentCVersion: int },
  {
    read: (reader) => ({
      path: reader.readString(),
      data: reader.readBuffer(),
      acl: acls.read(reader),
      ephemeral: reader.readBoolean(),
      parentCVersion: reader.readInt(),
    }),
    write(writer, txn) {
      writer.writeString(txn.path);
      writer.writeBuffer(txn.data);
      acls.write(writer, txn.acl);
      writer.writeBoolean(txn.ephemeral);
      writer.writeInt(txn.parentCVersion);
    },
  },
);
export type CreateTxn = ValueOf<typeof CreateTxn>;
/** The create txn before ZooKeeper 3.3. It has no parentCVersion, which is then read as -1. */
export const CreateTxnV0 = record("CreateTxnV0", {
  path: ustring,
  data: buffer,
  acl: acls,
  ephemeral: boolean,
});
export const CreateContainerTxn = record("CreateContainerTxn", {
  path: ustring,
  data: buffer,
  acl: acls,
  parentCVersion: int,
});
export type CreateContainerTxn = ValueOf<typeof CreateContainerTxn>;
export const CreateTTLTxn = record("CreateTTLTxn", {
  path: ustring,
  data: buffer,
  acl: acls,
  parentCVersion: int,
  ttl: long,
});
export type CreateTTLTxn = ValueOf<typeof CreateTTLTxn>;

function writeCreate(writer: JuteWriter, { path, data, acl, number }: CallArguments): void {
  writer.writeString(path);
  writer.writeBuffer(data);
  if (isOpenAcl(acl)) writer.writeRaw(OPEN_ACL_BYTES);
  else acls.write(writer, acl);
  writer.writeInt(number);
}

function writeCreateTTL(writer: JuteWriter, requested: CallArguments): void {
  writeCreate(writer, requested);
  writer.writeLong(requested.ttlMs);
}

function readCreated(reader: JuteReader, zxid: Zxid, chroot: string) {
  const path = withoutChroot(reader.readString() ?? "", chroot);
  return { path, stat: readStat(reader), zxid };
}

/** The fields shared by the four create operations. */
const CREATE = {
  kind: "write",
  counter: { name: "op_count_create", help: "create, create2, createContainer and createTTL requests" },
  cons: "CREA",
  audit: "create",
} as const;

/** The original create, whose reply has the path but no Stat. */
export const create = {
  ...CREATE,
  opcode: 1,
  request: CreateRequest,
  reply: CreateResponse,
  txn: CreateTxn,
} as const satisfies Operation;

export const create2 = {
  ...CREATE,
  opcode: 15,
  request: CreateRequest,
  reply: Create2Response,
  write: writeCreate,
  read: readCreated,
  txn: CreateTxn,
} as const satisfies Operation;

export const createContainer = {
  ...CREATE,
  opcode: 19,
  request: CreateRequest,
  reply: Create2Response,
  write: writeCreate,
  read: readCreated,
  txn: CreateContainerTxn,
} as const satisfies Operation;

export const createTTL = {
  ...CREATE,
  opcode: 21,
  request: CreateTTLRequest,
  reply: Create2Response,
  write: writeCreateTTL,
  read: readCreated,
  txn: CreateTTLTxn,
} as const satisfies Operation;
