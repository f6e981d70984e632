import type { AuditedOperation } from "../protocol/operations/index.ts";
import type { RuleClient } from "../protocol/rules.ts";
import type { SessionId } from "../protocol/session-id.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ConnectionId } from "./connection-id.ts";
import type { TicketPresented } from "./sasl/sasl-login.ts";
import type { TransferResult } from "./zab/transfer/transfer-result.ts";

/**
 * An event that the state machine reports to its host. Events are plain data, and the host turns each one into a log
 * line or an audit line. A `reason` field holds a human-readable sentence.
 */
export type MachineEvent =
  /** The host answers with the input `outputChecked`. */
  | { readonly kind: "outputQueried"; readonly connection: ConnectionId }
  /** The connection's requests must not wait for its client, so the host buffers as much output as it can afford. */
  | { readonly kind: "outputExtended"; readonly connection: ConnectionId }
  | SessionEvent
  | ConnectionEvent
  | AuthEvent
  | TicketPresented
  /** A client has sent a request for the change feed. The host serves it. */
  | { readonly kind: "feedRequested"; readonly connection: ConnectionId; readonly body: Uint8Array }
  /** A client has sent a history request. The host serves it. */
  | { readonly kind: "historyRequested"; readonly connection: ConnectionId; readonly body: Uint8Array }
  | ThrottleEvent
  | DataEvent
  | AuditEvent
  | PeerEvent;

export type SessionEvent =
  | {
      readonly kind: "sessionCreated" | "sessionRenewed";
      readonly session: SessionId;
      readonly connection: ConnectionId;
      /** The negotiated session timeout. */
      readonly timeoutMs: number;
      readonly isLocal: boolean;
    }
  /** The client tried to resume a session that cannot be resumed. The connection is closed after the response. */
  | {
      readonly kind: "sessionRejected";
      readonly session: SessionId;
      readonly connection: ConnectionId;
      readonly reason: string;
    }
  | { readonly kind: "sessionExpired"; readonly session: SessionId; readonly timeoutMs: number }
  | { readonly kind: "sessionClosed"; readonly session: SessionId }
  /** A session has moved here. With `obstacle` it could not be continued invisibly, and its connection is closed. */
  | {
      readonly kind: "sessionMoved";
      readonly session: SessionId;
      readonly connection: ConnectionId;
      readonly obstacle: string | undefined;
    }
  | { readonly kind: "sessionUpgraded"; readonly session: SessionId }
  /** The ACL of `/` is being restricted to this subject, unless that is no valid `x509` identity on this server. */
  | { readonly kind: "initialAdministrator"; readonly subject: string; readonly isValid: boolean }
  /** At startup, ephemeral znodes whose session no longer exists were removed without a txn (storage-formats 3.6). */
  | {
      readonly kind: "orphanedEphemeralsRemoved";
      readonly session: SessionId;
      readonly paths: readonly string[];
    };

export type ConnectionEvent =
  /** The connection was closed because it sent a frame that could not be decoded. */
  | {
      readonly kind: "malformedFrame";
      readonly connection: ConnectionId;
      readonly peerAddress: string;
      readonly session: SessionId;
      readonly reason: string;
    }
  /** The connection was closed without a response to its handshake (client-protocol 2.2). */
  | {
      readonly kind: "connectionRejected";
      readonly connection: ConnectionId;
      readonly peerAddress: string;
      readonly reason: string;
    }
  /** The server closed a connection: it got no session in time, its session is gone, or its replies are too large. */
  | {
      readonly kind: "connectionExpired";
      readonly connection: ConnectionId;
      readonly peerAddress: string;
      readonly session: SessionId;
      readonly reason: string;
    }
  /** The request type is unknown or internal. The server replies UNIMPLEMENTED and closes the connection. */
  | {
      readonly kind: "unknownRequest";
      readonly connection: ConnectionId;
      readonly session: SessionId;
      readonly type: number;
    };

export type AuthEvent =
  | {
      readonly kind: "authenticated";
      readonly connection: ConnectionId;
      readonly scheme: string;
      readonly id: string;
    }
  | {
      readonly kind: "authFailed";
      readonly connection: ConnectionId;
      readonly peerAddress: string;
      readonly scheme: string;
      readonly reason: string;
    };

export type ThrottleEvent =
  /** A request was rejected by a limit. There is at most one such event a second. */
  | {
      readonly kind: "limitExceeded";
      readonly peerAddress: string;
      readonly session: SessionId;
      readonly rule: string;
      readonly resource: string;
    }
  /** A rule has rejected a request, or would have. There is at most one such event a second. */
  | {
      readonly kind: "ruleMatched";
      readonly id: string;
      readonly rule: string;
      readonly isReportOnly: boolean;
      readonly hit: RuleClient;
    }
  /** A stored rule has come into effect, has ended, or cannot be read. `detail` is its text or its problem. */
  | {
      readonly kind: "ruleChanged";
      readonly change: "added" | "ended" | "damaged";
      readonly id: string;
      readonly detail: string;
      readonly by: string | undefined;
    }
  | { readonly kind: "largeRequestRejected"; readonly connection: ConnectionId; readonly reason: string }
  | { readonly kind: "staleRequestDropped"; readonly connection: ConnectionId; readonly reason: string };

/** A write at `path` was rejected with QUOTAEXCEEDED. Soft limits are reported by the tree itself (`TreeReport`). */
export interface DataEvent {
  readonly kind: "quotaExceeded";
  readonly path: string;
  readonly session: SessionId;
}

/** Events about this server's role in its ensemble. */
export type PeerEvent =
  | {
      readonly kind: "roleChanged";
      /** The new state. A role is reported as soon as the election ends, before the server serves clients. */
      readonly state: "looking" | "leading" | "following" | "observing";
      readonly leader: number | undefined;
      /** Why the previous role ended. Empty at startup. */
      readonly reason: string;
      /** Why the leader won, with the votes. Undefined while looking, and for a leader that needed no election. */
      readonly election?: string | undefined;
      /**
       * `zxid` and `epoch` come from this server's own vote while it is looking, and from the winning vote otherwise.
       * They are the candidate's last zxid and current epoch.
       */
      readonly zxid: Zxid;
      readonly epoch: number;
    }
  /** The server has started serving clients in its new role. */
  | {
      readonly kind: "serving";
      readonly state: "leading" | "following" | "observing" | "read-only";
      readonly epoch: number;
    }
  /** A requested change of leader has succeeded or failed. */
  | { readonly kind: "transferEnded"; readonly result: TransferResult }
  /** A free-form log message that says what happened, to which server, and why. */
  | { readonly kind: "peerNotice"; readonly level: "debug" | "info" | "warn"; readonly message: string };

/** One line of the audit log (operations 4.1), present only when auditing is on. */
export interface AuditEvent {
  readonly kind: "audit";
  readonly operation: AuditedOperation | "ephemeralZNodeDeletionOnSessionCloseOrExpire";
  readonly result: "success" | "failure";
  readonly session: SessionId;
  /** The session's identities, comma-separated. Undefined if it has none, or if the server itself made the request. */
  readonly user: string | undefined;
  readonly ip: string | undefined;
  readonly znode: string | undefined;
  readonly znodeType: string | undefined;
  /** The ACL as concatenated `scheme:id:perms` entries, with password hashes removed. */
  readonly acl: string | undefined;
  /** Present if the request came over TLS. */
  readonly isEncrypted?: true;
  /** The name that the client has given itself. History records it, but the audit log does not. */
  readonly clientName?: string;
}
