// multi and multiRead with the further operations that ClickHouse Keeper allows in them (docs/reference/bulk-operations.md).
import type { JuteReader } from "./jute-reader.ts";
import type { JuteWriter } from "./jute-writer.ts";
import {
  APACHE_PARTS,
  type MultiKind,
  type MultiOp,
  type PartTable,
  partsOf,
  readParts,
  writeParts,
} from "./multi.ts";
import type { OpCode } from "./opcode.ts";
import {
  type CheckStatRequest,
  checkNotExists,
  checkStat,
  type FilteredListRequest,
  filteredList,
  type ListWithDataRequest,
  listRecursive,
  listWithData,
  type SubtreeRequest,
} from "./operations/bulk/reads.ts";
import { createIfNotExists, removeRecursive, tryRemove } from "./operations/bulk/writes.ts";
import { exists } from "./operations/exists.ts";
import { getChildren2 } from "./operations/get-children.ts";
import type { ValueOf } from "./record.ts";
import type { CreateRequest, DeleteRequest, GetDataRequest } from "./records/proto.ts";

type Op<Name extends keyof typeof OpCode, Request> = {
  readonly type: (typeof OpCode)[Name];
} & ValueOf<Request>;

/** An operation that only Keeper's multi has. */
export type BulkWriteOp =
  | Op<"createIfNotExists", typeof CreateRequest>
  | Op<"checkNotExists", typeof DeleteRequest>
  | Op<"tryRemove", typeof DeleteRequest>
  | Op<"removeRecursive", typeof SubtreeRequest>
  | Op<"checkStat", typeof CheckStatRequest>;

/** An operation that only Keeper's multiRead has. */
export type BulkReadOp =
  | Op<"exists" | "getChildren2", typeof GetDataRequest>
  | Op<"filteredList", typeof FilteredListRequest>
  | Op<"listWithData", typeof ListWithDataRequest>
  | Op<"listRecursive", typeof SubtreeRequest>;

export type BulkMultiOp = MultiOp | BulkWriteOp | BulkReadOp;

const WRITE_PARTS = partsOf("write", [
  createIfNotExists,
  checkNotExists,
  tryRemove,
  removeRecursive,
  checkStat,
]);
const ALL_PARTS: PartTable = new Map([
  ...APACHE_PARTS,
  ...WRITE_PARTS,
  ...partsOf("read", [exists, getChildren2, filteredList, listWithData, listRecursive]),
]);

/** Like `readMultiRequest`, but accepts Keeper's operations too. @throws JuteError */
export function readBulkMulti(reader: JuteReader): {
  readonly kind: MultiKind | undefined;
  readonly ops: readonly BulkMultiOp[];
} {
  return readParts<BulkMultiOp>(reader, ALL_PARTS);
}

export function writeBulkMulti(writer: JuteWriter, ops: readonly BulkMultiOp[]): void {
  writeParts(writer, ops, ALL_PARTS);
}

export function isBulkWriteOp(op: BulkMultiOp): op is BulkWriteOp {
  return WRITE_PARTS.has(op.type);
}
