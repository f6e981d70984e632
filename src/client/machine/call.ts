import { byOpcode } from "../../protocol/operations/by-opcode.ts";
import type { CallArguments } from "../../protocol/operations/call-arguments.ts";
import type { ACL } from "../../protocol/records/data.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import type { ZooKeeperError } from "../errors.ts";
import type { Watcher, WatchTableName } from "./watch-registry.ts";

/** The stages of a call: waiting for a connection, sent to the server, and settled with a result or an error. */
export const CallState = { waiting: 0, sent: 1, settled: 2 } as const;
export type CallState = (typeof CallState)[keyof typeof CallState];

/** The request fields of a `Call`. Omit those that the operation does not use. */
export interface CallFields {
  readonly data?: Uint8Array | null;
  readonly acl?: readonly ACL[] | null;
  readonly number?: number;
  readonly ttlMs?: number;
  readonly extra?: unknown;
}

/**
 * One request, from submission to reply. The same object is passed into the state machine and delivered back once it is
 * settled, so each request needs one object, and all of them have the same shape.
 */
export class Call implements CallArguments {
  readonly kind = "call";
  readonly op: number;
  /** The path on the server, including the chroot. */
  readonly path: string | null;
  /** The prefix to remove from the paths in its result or error, or null for the client's chroot. */
  chroot: string | null = null;
  data: Uint8Array | null = null;
  acl: readonly ACL[] | null = null;
  /** Version, create flags, watch mode or watcher type. */
  number = 0;
  ttlMs = 0;
  /** The body of the few operations that do not fit into the fields above. */
  extra: unknown = null;
  xid = 0;
  state: CallState = CallState.waiting;
  /** True if the client issued this request internally, rather than the application. */
  isOwn = false;
  /** The deadline on the monotonic clock, or Infinity if there is none. */
  deadlineMs = Number.POSITIVE_INFINITY;
  /** The call outlasts its deadline until this long after the last reply to an earlier call. */
  renewalMs = 0;
  /** The encoded frame, kept while the call waits for a connection. The xid is filled in when it is sent. */
  frame: Uint8Array | null = null;
  /** See {@link watch}. */
  watcher: Watcher | null = null;
  watchTable: WatchTableName | null = null;
  /** For a linearizable read: the sync that is sent ahead of it. If that fails, the read does too. */
  sync: Call | null = null;
  /** zxid of the reply. */
  zxid: Zxid = ZXID_ZERO;
  value: unknown = undefined;
  error: ZooKeeperError | null = null;
  /** The application's call, for error messages, or null if the operation determines it. */
  method: string | null = null;
  /** Turns the reply into the application's result. If it throws, the call fails. */
  convert: ((value: never) => unknown) | null = null;
  /** `resolve` and `reject` settle the promise that was returned to the caller. */
  resolve: (value: never) => void;
  reject: (error: Error) => void;
  /** Stops listening to the call's AbortSignal. */
  release: (() => void) | null = null;

  constructor(op: number, path: string | null, fields?: CallFields) {
    this.op = op;
    this.path = path;
    this.resolve = ignore;
    this.reject = ignore;
    if (fields === undefined) return;
    this.data = fields.data ?? null;
    this.acl = fields.acl ?? null;
    this.number = fields.number ?? 0;
    this.ttlMs = fields.ttlMs ?? 0;
    this.extra = fields.extra ?? null;
  }

  /** Attaches a watcher, which is registered in `table` once the reply confirms the watch. */
  watch(watcher: Watcher, table: WatchTableName): void {
    this.watcher = watcher;
    this.watchTable = table;
  }

  /**
   * Whether the call changes server state, including per-connection state. If so, a lost reply leaves its outcome
   * unknown.
   */
  get isWrite(): boolean {
    return kindOf(this.op) !== "read";
  }
}

function ignore(): void {}

const kindOf = byOpcode(({ kind }) => kind);
