import type { Zxid } from "../protocol/zxid.ts";
import type { AdminCredential } from "./admin-view.ts";
import type { HttpCaller } from "./dashboard-host.ts";

/** A snapshot or a restore was rejected or has failed. The message is for the caller. */
export class BackupError extends Error {
  override readonly name = "BackupError";
  /** The HTTP status of the response. */
  readonly status: number;
  /** For status 429: the seconds until the next attempt is allowed. */
  readonly retryAfterS: number | undefined;

  constructor(status: number, message: string, retryAfterS?: number) {
    super(message);
    this.status = status;
    this.retryAfterS = retryAfterS;
  }
}

/** A snapshot that has been written to the data directory. */
export interface TakenSnapshot {
  readonly zxid: Zxid;
  readonly bytes: number;
  read(): AsyncIterable<Uint8Array>;
}

/** The parameters of the command `restore`. */
export interface RestoreOptions {
  readonly keepsSessions?: boolean;
  /** Whether to accept a snapshot that may be of another ensemble. */
  readonly allowsUnrelated?: boolean;
}

/** The result of a restore. */
export interface Restored {
  /** The last zxid in the snapshot. */
  readonly snapshotZxid: Zxid;
  /** The zxid of the restore itself. It is higher than every zxid of the old data and of the snapshot. */
  readonly zxid: Zxid;
  readonly warnings: readonly string[];
}

/** What `menagerie backup` requests from a server. docs/internals/backups.md describes the responses. */
export type BackupQuery =
  | { readonly part: "checkpoint" | "snapshot" }
  | { readonly part: "txns"; readonly after: Zxid; readonly through: Zxid };

/** The result of a {@link BackupQuery}. */
export interface BackupReply {
  /** Describes the current data, or that of the snapshot. */
  readonly checkpoint: object;
  readonly chunks?: AsyncIterable<Uint8Array>;
  /** Lets `menagerie restore` check the size before it uploads anything. */
  readonly restoreBytesMax?: number;
}

/** Performs the commands `snapshot`, `restore` and `backup`. All reject with {@link BackupError}. */
export interface Backups {
  /** `admin.trustLocalCallers` */
  readonly trustsLocalCallers?: boolean;
  /** Why a caller whom the ACL of `/` allows everything still must not copy or replace the data; else undefined. */
  rejection(credential: AdminCredential, isLocalProgram: boolean): string | undefined;
  read(caller: HttpCaller, query: BackupQuery): Promise<BackupReply>;
  snapshot(caller: HttpCaller): Promise<TakenSnapshot>;
  restore(caller: HttpCaller, stream: AsyncIterable<Uint8Array>, options: RestoreOptions): Promise<Restored>;
}
