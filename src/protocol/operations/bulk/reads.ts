// The reads that ClickHouse Keeper adds to the protocol, and the paged children of LinkedIn's ZooKeeper
// (docs/reference/bulk-operations.md). They are counted together with the ordinary operations that they extend.
import { unpooledCopy } from "../../../base/unpooled-copy.ts";
import { JuteError, type JuteReader } from "../../jute-reader.ts";
import {
  boolean,
  buffer,
  type Codec,
  int,
  long,
  record,
  ustring,
  type ValueOf,
  vector,
} from "../../record.ts";
import { Stat } from "../../records/data.ts";
import { readStat } from "../../stat-reader.ts";
import { CheckVersionRequest, check } from "../check.ts";
import { GetChildren2Response, GetChildrenResponse, getChildren2, readStrings } from "../get-children.ts";
import type { Operation } from "../operation.ts";

const byte: Codec<number> = { bytesMin: 1, read: (r) => r.readByte(), write: (w, v) => w.writeByte(v) };

/** Which children a filtered list returns. */
export const ListFilter = { all: 0, notEphemeral: 1, ephemeral: 2 } as const;

export const FilteredListRequest = record("FilteredListRequest", {
  path: ustring,
  watch: boolean,
  filter: byte,
});
export const ListWithDataRequest = record("ListWithDataRequest", {
  path: ustring,
  watch: boolean,
  filter: byte,
  withStat: boolean,
  withData: boolean,
});
/** `stats` and `data` are empty unless they were requested. Otherwise item i belongs to name i. */
export const ListWithDataResponse = record("ListWithDataResponse", {
  children: vector(ustring),
  stat: Stat,
  stats: vector(Stat),
  data: vector(buffer),
});
/** `limit` is a number of znodes, and is unsigned. */
export const SubtreeRequest = record("SubtreeRequest", { path: ustring, limit: int });

/** Like a Stat, but any value is allowed in each field, and -1 means that the field is not compared. */
export const StatPattern = record("StatPattern", {
  czxid: long,
  mzxid: long,
  ctime: long,
  mtime: long,
  version: int,
  cversion: int,
  aversion: int,
  ownerHi: int,
  ownerLo: int,
  dataLength: int,
  numChildren: int,
  pzxid: long,
});
export type StatPattern = ValueOf<typeof StatPattern>;
export const CheckStatRequest = record("CheckStatRequest", {
  path: ustring,
  version: int,
  stat: StatPattern,
});

/** A page starts at `minCzxid`, and skips `czxidOffset` children that have exactly that czxid. */
export const ChildrenPageRequest = record("ChildrenPageRequest", {
  path: ustring,
  maxReturned: int,
  minCzxid: long,
  czxidOffset: int,
  watch: boolean,
});
/** The position of the next page is {@link LAST_PAGE} in both fields if there is none. */
export const ChildrenPageResponse = record("ChildrenPageResponse", {
  children: vector(ustring),
  stat: Stat,
  nextCzxid: long,
  nextOffset: int,
});
export const LAST_PAGE = -1;

const LIST = { kind: "read", counter: getChildren2.counter, cons: getChildren2.cons, audit: null } as const;
const CHECK = { kind: "read", counter: check.counter, cons: check.cons, audit: null, reply: null } as const;

/** Lists one page of a znode's children, oldest first. */
export const getChildrenPaginated = {
  ...LIST,
  opcode: 71,
  request: ChildrenPageRequest,
  reply: ChildrenPageResponse,
  read: (reader) => ({
    children: readStrings(reader),
    stat: readStat(reader),
    nextCzxid: reader.readLong(),
    nextOffset: reader.readInt(),
  }),
} as const satisfies Operation;

/** Lists only the ephemeral children, or only the others. */
export const filteredList = {
  ...LIST,
  opcode: 500,
  request: FilteredListRequest,
  reply: GetChildren2Response,
} as const satisfies Operation;

/** Like {@link filteredList}, and also returns the Stat and the data of each child. */
export const listWithData = {
  ...LIST,
  opcode: 506,
  request: ListWithDataRequest,
  reply: ListWithDataResponse,
  read: readListWithData,
} as const satisfies Operation;

/**
 * The key of the client's internal method for a {@link listWithData} without the data. It is registered, because a
 * cache may get its client from another copy of this package.
 */
export const LIST_STATS: unique symbol = Symbol.for("menagerie.listStats");

/** Lists the full paths of a znode's descendants, level by level. */
export const listRecursive = {
  ...LIST,
  opcode: 507,
  request: SubtreeRequest,
  reply: GetChildrenResponse,
  read: readStrings,
} as const satisfies Operation;

/** Fails if the znode exists with the given version. It is valid alone and inside a multi. */
export const checkNotExists = {
  ...CHECK,
  opcode: 501,
  request: CheckVersionRequest,
} as const satisfies Operation;

/** Fails unless the znode's Stat matches a pattern. It is valid alone and inside a multi. */
export const checkStat = { ...CHECK, opcode: 504, request: CheckStatRequest } as const satisfies Operation;

/** Decodes the reply to a request for Stats, as the client always sends. Data that was not requested is null. */
function readListWithData(reader: JuteReader) {
  const names = readStrings(reader);
  const stat = readStat(reader);
  const expectOneEach = (length: number): void => {
    if (length !== names.length) throw new JuteError("a list whose vectors differ in length");
  };
  expectOneEach(reader.readInt());
  const stats = names.map(() => readStat(reader));
  const values = reader.readInt();
  if (values !== 0) expectOneEach(values);
  const children = names.map((name, at) => {
    const view = values === 0 ? null : reader.readBuffer();
    return { name, data: view === null ? null : unpooledCopy(view), stat: stats[at]! };
  });
  return { children, stat };
}
