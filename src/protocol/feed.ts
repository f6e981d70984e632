// The types of the change feed, which is our own addition to ZooKeeper (docs/guides/change-feed.md).
import type { Stat } from "./records/data.ts";
import { isExactZxid, type Zxid, zxidText } from "./zxid.ts";

/** The opcode of the feed's requests: "feed" in ASCII, which is far from the numbers that Apache assigns. */
export const FEED_OPCODE = 0x6665_6564;

/** One event of the change feed. */
export interface ChangeEvent {
  /**
   * `created`, `dataChanged`, `aclChanged` and `deleted` are changes. `reset` means: forget what you know, because the
   * whole state follows. That state is one `znode` event for each znode, parents first, and ends with `ready`.
   */
  readonly kind: "created" | "dataChanged" | "aclChanged" | "deleted" | "reset" | "znode" | "ready";
  /** Pass this as `from`, with the same path and `recursive`, to continue right after this event. */
  readonly id: string;
  /** The path of the znode. For `reset` and `ready` it is the watched path. */
  readonly path: string;
  /** The transaction that made the change, or the one after which the state was taken. */
  readonly zxid: Zxid;
  /** When the change was made or the state was taken, in milliseconds since 1970. */
  readonly time: number;
  /** The znode's data after the change. It is null if the znode has none, and whenever `stat` is null. */
  readonly data: Uint8Array | null;
  /** The Stat after the change. It is null after a delete, if a new ACL hides the znode, and in `reset` and `ready`. */
  readonly stat: Stat | null;
  /** True if more events of the same transaction or state follow. A copy is consistent whenever this is false. */
  readonly more: boolean;
  /** Only in `reset`: a human-readable reason why the state is sent. */
  readonly reason?: string;
}

/** The znodes that a reader follows. */
export interface FeedScope {
  readonly path: string;
  readonly isRecursive: boolean;
}

/** A position in the feed. It means the same on every server. */
export interface FeedPosition {
  readonly zxid: Zxid;
  /** How many of this txn's changes within the scope precede the position. If it is absent, all of them do. */
  readonly part?: number;
}

/** Where a reader begins: at a position, with the current state, or with the next change. */
export type FeedStart = FeedPosition | "state" | "now";

/** The next events for a reader. A page without events is a heartbeat. */
export interface FeedPage {
  readonly events: readonly ChangeEvent[];
  /** Where to continue after this page. It also moves past changes that do not concern the reader. */
  readonly from: string;
}

/** The reason of a `reset` begins with these words if another server may still have the changes. Clients rely on them. */
export const CHANGES_MISSING = "This server does not have the changes";

/** The server has ended a feed, or has rejected the request to open it. */
export class FeedEndedError extends Error {
  override readonly name = "FeedEnd";
  readonly code: "NOAUTH" | "DISABLED" | "BUSY" | "UNAVAILABLE" | "BEHIND" | "TOOSLOW";

  constructor(code: FeedEndedError["code"], message: string) {
    super(message);
    this.code = code;
  }
}

/** What {@link parseFeedStart} accepts, for error messages. */
export const FEED_START_FORMS = 'a zxid, the id of an event, "state" or "now"';

/** Parses `0x1f`, `31`, `0x1f.2`, `state` or `now`. Returns undefined for anything else. */
export function parseFeedStart(text: string): FeedStart | undefined {
  if (text === "state" || text === "now") return text;
  const match = /^(?:\d+|(0x[\da-f]+)(?:\.([1-9]\d{0,8}))?)$/i.exec(text);
  const zxid = Number(match?.[1] ?? text) as Zxid;
  if (match === null || !isExactZxid(zxid)) return undefined;
  if (match[2] === undefined) return { zxid };
  return zxid === 0 ? undefined : { zxid, part: Number(match[2]) };
}

/** The inverse of {@link parseFeedStart}. */
export function feedStartText(start: FeedStart): string {
  if (typeof start === "string") return start;
  return start.part === undefined ? zxidText(start.zxid) : `${zxidText(start.zxid)}.${start.part}`;
}

/** Whether a znode belongs to a scope. */
export function isInScope({ path: top, isRecursive }: FeedScope, path: string): boolean {
  return path === top || (isRecursive && (top === "/" || (path[top.length] === "/" && path.startsWith(top))));
}
