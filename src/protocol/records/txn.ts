import { buffer, int, int64, long, record, type ValueOf, vector, zxid } from "../record.ts";

/** The records in logs and proposals, from Apache's jute module `org.apache.zookeeper.txn` (storage-formats 4). */

export { CheckVersionTxn } from "../operations/check.ts";
export { CloseSessionTxn } from "../operations/close-session.ts";
export { CreateContainerTxn, CreateTTLTxn, CreateTxn, CreateTxnV0 } from "../operations/create.ts";
export { CreateSessionTxn } from "../operations/create-session.ts";
export { DeleteTxn } from "../operations/delete.ts";
export { SetACLTxn } from "../operations/set-acl.ts";
export { SetDataTxn } from "../operations/set-data.ts";

/**
 * The 32-byte header of a txn. `clientId` is the session (0 for an internal txn), `cxid` is the request's xid, and
 * `time` is the leader's wall clock in milliseconds.
 */
export const TxnHeader = record(
  "TxnHeader",
  { clientId: int64, cxid: int, zxid, time: long, type: int },
  {
    read: (reader) => ({
      clientId: reader.readInt64(),
      cxid: reader.readInt(),
      zxid: reader.readZxid(),
      time: reader.readLong(),
      type: reader.readInt(),
    }),
    write(writer, header) {
      writer.writeInt64(header.clientId);
      writer.writeInt(header.cxid);
      writer.writeZxid(header.zxid);
      writer.writeLong(header.time);
      writer.writeInt(header.type);
    },
  },
);
export type TxnHeader = ValueOf<typeof TxnHeader>;

/** The optional 12-byte trailer of a txn: the tree's digest after the txn is applied. */
export const TxnDigest = record(
  "TxnDigest",
  { version: int, treeDigest: int64 },
  {
    read: (reader) => ({ version: reader.readInt(), treeDigest: reader.readInt64() }),
    write(writer, { version, treeDigest }) {
      writer.writeInt(version);
      writer.writeInt64(treeDigest);
    },
  },
);
export type TxnDigest = ValueOf<typeof TxnDigest>;

export const ErrorTxn = record("ErrorTxn", { err: int });
export type ErrorTxn = ValueOf<typeof ErrorTxn>;
/** One part of a multi: its type and its body, without header or digest. */
export const Txn = record("Txn", { type: int, data: buffer });
export type Txn = ValueOf<typeof Txn>;
export const MultiTxn = record("MultiTxn", { txns: vector(Txn) });
export type MultiTxn = ValueOf<typeof MultiTxn>;
