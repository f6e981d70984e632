import {
  boolean,
  callable,
  integer,
  type OptionsOf,
  oneOf,
  options,
  string,
} from "../../base/arguments/index.ts";
import type { Stat } from "../../protocol/records/data.ts";
import { CALL, CREATE, expectedVersion, ZNODE } from "../call-options.ts";

export const PAGE = options({
  /** The `cursor` of the previous page. Default: the first page. */
  cursor: string.defaultText("the first page"),
  /**
   * The number of names in a page. A page can have more, because the children that one multi created stay together.
   * Default: 1000.
   */
  pageSize: integer({ from: 1, to: 1_000_000 }).default(1000),
  ...CALL.fields,
});
/** Options for `childrenPage` and `childrenPages`. `deadlineMs` applies to each request. */
export interface PageOptions extends OptionsOf<typeof PAGE> {}

export const IF_ABSENT = options({
  /** The data to store in the znode. Default: no bytes. */
  data: ZNODE.fields.data,
  /** The znode's lifetime. Default: "persistent". */
  mode: oneOf("persistent", "ephemeral", "container").default("persistent"),
  /** The znode's access control list. Default: `OPEN_ACL`. */
  acl: ZNODE.fields.acl,
  /** Also creates missing ancestors, as empty persistent znodes with the same ACL. */
  parents: CREATE.fields.parents,
  ...CALL.fields,
});
/** Options for `createIfAbsent`. They take effect only if the znode is created. */
export interface CreateIfAbsentOptions extends OptionsOf<typeof IF_ABSENT> {}

export const DELETE_ALL = options({
  /**
   * Called after each step with the number of znodes deleted so far, and with their total. Both are exact unless other
   * clients write too.
   */
  onProgress: callable<(deleted: number, total: number) => void>(),
  /** Only checks the deletion, and calls `onProgress` once with the total. Default: false. */
  dryRun: boolean.default(false),
  /** Also rejects a subtree with a leaf that may be deleted but not read. Default: false. */
  requireReadable: boolean.default(false),
  /** The most znodes that one txn deletes. Default: 500. */
  batchSize: integer({ from: 1, to: 1000 }).default(500),
  /** The version that the root must have. It is checked once, before anything is deleted. Default: any. */
  version: expectedVersion,
  ...CALL.fields,
});
/** Options for `deleteAll`. `deadlineMs` applies to each request, and `signal` bounds the whole call. */
export interface DeleteAllOptions extends OptionsOf<typeof DELETE_ALL> {}

/** A page of a znode's children. */
export interface ChildrenPage {
  /** The names: oldest first on Menagerie, and sorted on Apache. */
  readonly children: string[];
  /** The Stat of the parent. */
  readonly stat: Stat;
  /** Continues the listing on any server and in any session. Undefined on the last page. */
  readonly cursor: string | undefined;
}

/** A child with its content. */
export interface ChildWithData {
  /** The name of the child. */
  readonly name: string;
  /** The child's data. */
  readonly data: Uint8Array | null;
  /** The child's Stat. */
  readonly stat: Stat;
}

/** The result of `childrenWithData`. */
export interface ChildrenWithDataResult {
  /** The children, in no particular order. */
  readonly children: ChildWithData[];
  /** The Stat of the parent. */
  readonly stat: Stat;
}
