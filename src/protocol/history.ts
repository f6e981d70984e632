// History queries and their results, as JSON (docs/guides/history.md). They are our own addition to ZooKeeper.

/** A history query. Its points in time are zxids or times, as text. */
export interface HistoryQuery {
  readonly queryType: "changes" | "state" | "diff" | "undo";
  readonly path: string;
  /** How many levels below the path are included, or -1 for all. The default is 0, but -1 for `diff` and `undo`. */
  readonly depth?: number | undefined;
  /** For `state`: the point in time. The default is the present. */
  readonly at?: string | undefined;
  /** The range begins just after this point in time. */
  readonly from?: string | undefined;
  /** The range ends at this point in time, inclusive. The default is the present. */
  readonly to?: string | undefined;
  /** For `undo`: a txn instead of a range. */
  readonly zxid?: string | undefined;
  /** Whether that txn stands for its whole operation, such as a recursive delete, which is the default. */
  readonly extent?: "operation" | "txn" | undefined;
  /** For `changes`: at most this many of the newest. */
  readonly last?: number | undefined;
  /** For `changes`: with "brief", a txn's changes after its first are {@link BriefLine}s. Servers before 0.12.0 reject it. */
  readonly detail?: "full" | "brief" | undefined;
  /** Longer data is truncated to this many bytes. `stat.dataLength` still gives its full size. */
  readonly dataBytesMax?: number | undefined;
}

/** Encodes a query as JSON. On the wire, `queryType` is called `ask`. */
export function encodeQuery({ queryType, ...parameters }: HistoryQuery): string {
  return JSON.stringify({ ...parameters, ask: queryType });
}

/** The inverse of {@link encodeQuery}. It validates nothing. @throws SyntaxError if the text is not JSON */
export function decodeQuery(json: string): HistoryQuery {
  const { ask, ...parameters } = { ...JSON.parse(json) };
  return { ...parameters, queryType: ask };
}

/** A Stat with zxids and the owner in hex, and times in ISO 8601. Only a state has all fields about children. */
export interface HistoricalStatJson {
  readonly czxid: string;
  readonly ctime: string;
  readonly mzxid: string;
  readonly mtime: string;
  readonly version: number;
  readonly aversion: number;
  readonly ephemeralOwner: string;
  readonly dataLength: number;
  readonly pzxid?: string;
  readonly cversion?: number;
  readonly numChildren?: number;
}

/** A znode at one point in time. It has `dataBase64` instead of `data` if its data is not UTF-8. */
export type HistoricalZnodeJson = ({ readonly data: string | null } | { readonly dataBase64: string }) & {
  /** Each entry is `scheme:id:perms`. */
  readonly acl: readonly string[];
  readonly mode: "persistent" | "ephemeral" | "container" | "ttl";
  readonly ttlMs?: number;
  readonly stat: HistoricalStatJson;
};

/** A znode at two points in time. Null means that it does not exist. */
export interface BeforeAndAfter {
  readonly path: string;
  readonly before: HistoricalZnodeJson | null;
  readonly after: HistoricalZnodeJson | null;
}

/** One change of one znode. */
export interface ChangeLine extends BeforeAndAfter {
  readonly type: "change";
  readonly zxid: string;
  readonly time: string;
  readonly kind: "create" | "delete" | "setData" | "setACL";
  readonly cause?: "sessionEnd" | "expiry" | "reconfig";
  /** With the cause `sessionEnd`: whether the session expired, or its client closed it. */
  readonly sessionEnd?: "expired" | "closed";
  readonly session: string;
  /** The names and addresses under which the audit trail has seen the session. Absent if it has not seen it. */
  readonly users?: readonly string[];
  readonly addresses?: readonly string[];
  /** Replaces `addresses` for a caller that has its history from a rule. */
  readonly hidesAddresses?: true;
  /** The name that the client has given itself. Anybody can claim any name. */
  readonly clientName?: string;
}

/** What a brief list tells of a change. The other fields describe the znode before it, or else after it. */
export interface BriefLine
  extends Pick<ChangeLine, "kind" | "path">,
    Pick<HistoricalZnodeJson, "mode">,
    Partial<Pick<HistoricalStatJson, "czxid" | "dataLength">> {
  /** It belongs to the txn of the last `change` line. Only a delete has `czxid` and `dataLength`. */
  readonly type: "brief";
}

/** Whether a client has made the change, and the queried server does not know which. */
export function lacksAuthor(line: HistoryLine): line is ChangeLine & { readonly addresses?: readonly [] } {
  return line.type === "change" && line.session !== "0x0" && !line.addresses?.length && !line.hidesAddresses;
}

/** One operation of an undo. `before` is the znode as it is now. */
export interface StepLine extends BeforeAndAfter {
  readonly type: "step";
  readonly op: "create" | "delete" | "setData" | "setACL";
  /** For a create below an existing znode: the parent whose ACL was found to protect the name. */
  readonly parent?: Pick<HistoricalStatJson, "czxid" | "aversion"> & {
    /** Whether that ACL is the one that the parent had in the restored state. Servers before 0.12.0 do not tell. */
    readonly hasSameAcl?: boolean;
  };
}

/** The sequence counter that a znode had before it was deleted, for an undo. */
export interface CounterNote {
  readonly type: "note";
  readonly text: string;
  readonly path: string;
  readonly counter: number;
}

/** Says that an undo plan covers only a part of its operation. */
export interface PartNote {
  readonly type: "note";
  readonly text: string;
  /** The subtree for which the same query plans the whole operation. */
  readonly operationPath: string;
  /** Set if the caller has no history of that subtree. */
  readonly needsAdministrator?: true;
}

/** The zxids that a result covers. `fromTime` is absent if that txn is not in the log. */
export interface RangeLine {
  readonly type: "range";
  readonly from: string;
  readonly fromTime?: string;
  readonly to: string;
}

/** One line of a result. */
export type HistoryLine =
  | ChangeLine
  | BriefLine
  | StepLine
  | RangeLine
  | CounterNote
  | PartNote
  | ({ readonly type: "znode"; readonly path: string } & HistoricalZnodeJson)
  | ({ readonly type: "difference" } & BeforeAndAfter)
  /** A znode that the caller may not read. Its subtree is left out. */
  | { readonly type: "hidden"; readonly path: string }
  /** An undo leaves this znode alone: `conflict` because of what others did, `skipped` because of what it is. */
  | { readonly type: "conflict" | "skipped"; readonly path: string; readonly reason: string }
  /** Describes what the result cannot show. */
  | { readonly type: "note"; readonly text: string };

/** Terminates a result that is sent over a network, so that a truncated one cannot be mistaken for complete. */
export type ClosingLine =
  | { readonly type: "end" }
  | { readonly type: "error"; readonly code: HistoryError["code"]; readonly message: string };

/** A history query has failed. */
export class HistoryError extends Error {
  override readonly name: string = "HistoryError";
  readonly code: "BADARGUMENTS" | "PASTUNKNOWN" | "NOAUTH" | "BUSY" | "UNAVAILABLE";

  constructor(code: HistoryError["code"], message: string) {
    super(message);
    this.code = code;
  }
}

/** The reason of a conflict that the client resolves by restoring the parent too. */
export const PARENT_GONE = "its parent is gone";

/** The reason why an undo keeps what an operation has created, such as the copies of a move. */
export const MAY_BE_ONLY_COPY =
  "it may be the only copy of a znode that the operation has deleted, and that this plan does not restore";
