import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { CertificateNames } from "../base/certificate-names.ts";
import type { Log } from "../base/ports.ts";
import type { TransferResult } from "../core/zab/transfer/transfer-result.ts";
import type { TrafficView } from "./top-traffic.ts";
import type { ValuePreview } from "./value-preview.ts";

/** The sender of an HTTP request. */
export interface HttpCaller {
  /** The TCP peer, or the last address of `X-Forwarded-For` if the configuration trusts that header. */
  readonly address: string;
  readonly port: number;
  /** The address of this machine at which the request arrived. */
  readonly localAddress: string;
  /** Undefined for plain HTTP. A certificate is only given if it has been verified. */
  readonly encryption:
    | {
        readonly protocol: string;
        readonly cipher: string;
        readonly certificate: CertificateNames | undefined;
      }
    | undefined;
}

/** A committed change of one znode. */
export interface CommittedChange {
  /** Hexadecimal, with `0x`. The changes of one multi, or of the end of one session, have the same zxid. */
  readonly zxid: string;
  /** Milliseconds since 1970. */
  readonly time: number;
  readonly kind: "created" | "deleted" | "dataChanged" | "aclChanged";
  readonly path: string;
  /** The session that made the change: hexadecimal, with `0x`. */
  readonly session: string;
  /** The data after a create or a set, if that was requested and the session may read it. */
  readonly value?: ValuePreview | undefined;
}

/** The changes since a cursor. */
export interface ChangePage {
  /** Oldest first. */
  readonly changes: readonly CommittedChange[];
  /** The `after` of the next call. */
  readonly cursor: number;
  /** True if changes since `after` may be missing, because there were too many or recording was interrupted. */
  readonly hasGap: boolean;
  /** True if earlier changes were left out, because only an administrator may see them. */
  readonly hidesOlder?: true | undefined;
}

/** Access to this server's data for the callers of its AdminServer. */
export interface LocalAccess {
  /** `admin.dashboard=readOnly` */
  readonly isReadOnly: boolean;
  /** `jute.maxbuffer`: the largest request that the server accepts. */
  readonly requestBytesMax: number;
  /** `admin.dashboardHosts` */
  readonly allowedHosts: readonly string[];
  /** `admin.trustLocalCallers`. No check of headers can recognise every proxy, so otherwise no caller is local. */
  readonly trustsLocalCallers: boolean;
  /** Whether the operator has chosen to let every caller read znodes without a verified login. */
  readonly admitsAnonymousReads: boolean;
  /** An open client port, and if possible one without TLS. It has no `host` if it listens on all addresses. */
  clientPort(): { readonly host?: string; readonly port: number; readonly isSecure: boolean } | undefined;
  /** Why the client ports would not admit this caller, as a sentence to show; undefined if they would. */
  rejection(caller: HttpCaller): string | undefined;
  /**
   * Opens a client connection to this server inside the process. The server treats it as a connection from the caller,
   * with the caller's address and certificate. It speaks the client protocol, or one four-letter word.
   *
   * @throws Error with the {@link rejection}, or if a limit on connections has been reached
   */
  connect(caller: HttpCaller): Duplex;
  /**
   * The recent changes of the znodes that a session may read. Recording starts with the first call and stops 30 s after
   * the last one.
   *
   * @param session a session on a connection from {@link connect}: hexadecimal, with `0x`
   * @returns undefined if the session is not connected, or has not authenticated as the server requires
   */
  changes(session: string, after?: number, withValues?: boolean): ChangePage | undefined;
  /** What a session may see of the top lists. `session` is as for {@link changes}. */
  trafficView(session: string): TrafficView;
  /**
   * Moves the leadership, which needs all permissions on `/`, and writes the same audit line as the admin command.
   *
   * @param session as for {@link changes}
   * @param isLocal as for {@link endSession}
   * @returns undefined if the session lacks the permission
   */
  transferLeadership(
    caller: HttpCaller,
    session: string,
    successor: number,
    isLocal: boolean,
  ): Promise<TransferResult | undefined>;
  /**
   * Ends the session `target`, which needs all permissions on `/`, and writes an audit line.
   *
   * @param session the caller's own session, as for {@link changes}
   * @param isLocal whether the browser runs on this machine. Otherwise the permissions of `world:anyone` do not count.
   */
  endSession(
    caller: HttpCaller,
    session: string,
    target: string,
    isLocal: boolean,
  ): Promise<EndSessionOutcome>;
}

/** `unknown` is also a local session of another server. After `unconfirmed` the session may still end. */
export type EndSessionOutcome = "ended" | "denied" | "unknown" | "unconfirmed";

/** What the dashboard gets from the server that it runs in. */
export interface DashboardHost extends LocalAccess {
  readonly log: Log;
  callerOf(request: IncomingMessage): HttpCaller;
  /**
   * Runs a GET command that needs no authorisation, such as `history?after=0`, and resolves with its JSON text.
   *
   * @param serverId another member, whose AdminServer is queried over HTTP or HTTPS; by default this server
   * @throws Error with a sentence to show, if that member cannot be queried
   */
  command(command: string, serverId?: number): Promise<string>;
}
