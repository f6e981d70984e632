import type { Int64 } from "../protocol/int64.ts";
import type { ACL, Stat } from "../protocol/records/data.ts";
import type { Zxid } from "../protocol/zxid.ts";

/**
 * The state of a client:
 *
 * - `connecting`: there is no session yet.
 * - `connected`: the client can send requests.
 * - `connectedReadOnly`: the server has lost its quorum and serves only reads.
 * - `suspended`: the connection broke and the session may or may not be alive. Lock holders must stop their work.
 * - `expired`: the session has expired. `connecting` follows, unless `afterExpiry` is "end".
 * - `authFailed`, `closed`: the client has ended and will not reconnect.
 */
export type ClientState =
  "connecting" | "connected" | "connectedReadOnly" | "suspended" | "expired" | "authFailed" | "closed";

/** The credentials of a session. Any client that has them can resume the session, in this process or another. */
export interface Session {
  /** The session id that the server assigned. Compare ids with `equals`. */
  readonly id: Int64;
  /** The 16-byte session password. */
  readonly password: Uint8Array;
  /** The session timeout negotiated with the server, in milliseconds. */
  readonly timeoutMs: number;
}

/** The kind of change to a znode. `childrenChanged` means that a child was created or deleted. */
export type WatchEventType = "created" | "deleted" | "dataChanged" | "childrenChanged";

/** A notification that a watched znode has changed. */
export interface WatchEvent {
  /** What happened. */
  readonly type: WatchEventType;
  /** The path of the znode, relative to the chroot. */
  readonly path: string;
  /**
   * The zxid of the change. Undefined with servers before 3.9, and for events triggered by re-registering a watch after
   * a reconnect.
   */
  readonly zxid: Zxid | undefined;
}

/**
 * Notifies a persistent watch that it may have missed changes. ZooKeeper does not replay events that occurred while the
 * watch was not registered. The watch is active again, but you should re-read any state that you derive from it.
 */
export interface GapEvent {
  /** Distinguishes this event from a {@link WatchEvent}. */
  readonly type: "gap";
  /** The path that is watched. */
  readonly path: string;
  /** All events up to this zxid were delivered. Undefined if the client itself dropped events (`overflow`). */
  readonly afterZxid: Zxid | undefined;
  /**
   * The cause of the gap: the session moved to a new connection (`reconnected`), the session expired (`newSession`), or
   * the iterator was consumed too slowly (`overflow`).
   */
  readonly reason: "reconnected" | "newSession" | "overflow";
}

/** The callback of a one-shot watch. It is called at most once. */
export type WatchCallback = (event: WatchEvent) => void;

/** The result of `create`. */
export interface CreateResult {
  /** The final path, including any sequence number and GUID prefix. */
  readonly path: string;
  /** The znode's Stat when it was created. */
  readonly stat: Stat;
  /** The zxid of the transaction that created the znode. */
  readonly zxid: Zxid;
}

/** The result of `get`. */
export interface GetResult {
  /** The znode's data. It is a copy, which the caller may keep or modify. */
  readonly data: Uint8Array | null;
  /** The znode's Stat, read atomically with the data. */
  readonly stat: Stat;
}

/** The result of `children`. */
export interface ChildrenResult {
  /** The children's names (not their full paths), in no particular order. */
  readonly children: string[];
  /** The Stat of the parent znode. */
  readonly stat: Stat;
}

/** The result of `getAcl`. */
export interface AclResult {
  /** The ACL entries, in the order in which the server returned them. */
  readonly acl: ACL[];
  /** The znode's Stat. Its `aversion` is the version of the ACL. */
  readonly stat: Stat;
}

/** An identity of this connection. */
export interface Identity {
  /** The authentication scheme, such as `digest`, `ip`, `x509` or `sasl`. */
  readonly scheme: string;
  /** The user name in the scheme's own format. For `digest` it does not include the password. */
  readonly user: string;
}

/** Selects watches for `removeWatches` and `checkWatches`. The persistent kinds require ZooKeeper 3.9 or later. */
export type WatchKind = "children" | "data" | "any" | "persistent" | "persistent-recursive";
