import type { ErrorCode } from "../../protocol/error-code.ts";
import type { JuteReader } from "../../protocol/jute-reader.ts";
import type { JuteWriter } from "../../protocol/jute-writer.ts";
import type { ReconfigRequest } from "../../protocol/records/proto.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ClientAccess } from "../access/rules/client-access.ts";
import type { AccessControl } from "../auth/acl.ts";
import type { AuthId, AuthPeer } from "../auth/auth-scheme.ts";
import type { ConnectionId } from "../connection-id.ts";
import type { TxnGrowth } from "../memory/txn-growth.ts";
import type { ServerCounterName } from "../pipeline/accounting/server-counters.ts";
import type { ServerOptions } from "../pipeline/server-options.ts";
import type { OutstandingChanges } from "../pipeline/txns/outstanding-changes.ts";
import type { TxnBudget } from "../pipeline/txns/txn-budget.ts";
import type { SaslLoginStep } from "../sasl/sasl-manager.ts";
import type { DataTree } from "../tree/data-tree.ts";
import type { NodeRef, TxnResult } from "../tree/tree-types.ts";
import type { WatchManager } from "../watch/watch-manager.ts";
import type { WatchEventCode } from "../watch/watch-types.ts";
import type { Dialect } from "./bulk/dialect.ts";

/** The fields that all operations share. */
interface OperationBase {
  /** Its opcode. */
  readonly type: number;
  /** The metric that counts it. */
  readonly counter: ServerCounterName | undefined;
}

/**
 * An operation without a txn, served from the applied tree in the session's request order. `read` decodes and checks
 * the record. It writes the reply and sets watches only after all checks have passed.
 */
export interface ReadOperation extends OperationBase {
  readonly kind: "read";
  /** @throws JuteError when the record cannot be decoded: the reply is MARSHALLINGERROR */
  read(context: ReadContext, reader: JuteReader): ErrorCode;
  /** The same read, for an operation that can be spread over several turns. */
  readonly steps: ReadSteps | undefined;
}

/** A read that yields each path after it has read it. Its result may depend only on the subtrees at those paths. */
export type ReadSteps = (context: ReadContext, reader: JuteReader) => Generator<string | null, ErrorCode>;

/** An operation that becomes a txn, even if it fails. */
export interface WriteOperation extends OperationBase {
  readonly kind: "write";
  /**
   * Decodes the record and checks it against the tree and the outstanding changes, in the order of client-protocol 4.3.
   * On success it records its changes and returns the txn's body. Otherwise it changes nothing and returns an error
   * code.
   * @throws JuteError if the record cannot be decoded
   */
  prepare(context: PrepareContext, reader: JuteReader): TxnBody | ErrorCode;
  /** Writes the body of the reply to `txn`, which was applied without error. `request` is the client's record. */
  respond(result: TxnResult, body: JuteWriter, txn: TxnBody, request: { readRecord(): JuteReader }): void;
}

/** An operation that only affects the connection. It is handled on arrival and bypasses all queues. */
export interface ConnectionOperation extends OperationBase {
  readonly kind: "connection";
  /** @throws JuteError when the record cannot be decoded: the connection is closed */
  handle(context: ConnectionContext, reader: JuteReader): ConnectionOutcome;
}

export type QueuedOperation = ReadOperation | WriteOperation;
export type ServerOperation = QueuedOperation | ConnectionOperation;

/** What a read may see and do. */
export interface ReadContext {
  readonly tree: DataTree;
  readonly watches: WatchManager;
  readonly accessControl: AccessControl;
  readonly connection: ConnectionId;
  readonly session: SessionId;
  /** Identities at the arrival of the request. */
  readonly ids: readonly AuthId[];
  readonly options: ServerOptions;
  /** Whether the current leader knows the bulk writes. */
  readonly offersBulkWrites: boolean;
  /** That of the connection. The reads of `bulk/discovery.ts` change it. */
  dialect: Dialect;
  /** Where the body of the reply goes. */
  readonly body: JuteWriter;
  /** Whether the client has one of `perms` on the znode. */
  allows(node: NodeRef, perms: number): boolean;
  /** Whether the rules let the client read at this path. Ask before the lookup, so that they hide what exists too. */
  mayRead(path: string): boolean;
  /** What the rules mean for the client, in the cases that {@link mayRead} does not cover. */
  readonly access: ClientAccess;
  /** Encodes this server's report on its rules, or on the writers that it has seen. */
  report(subject: "rules" | "writers"): Uint8Array;
  /** A context in which this request can prepare writes that it rolls back. */
  trial(): PrepareContext;
  /** For the metric `read_per_namespace`. */
  countRead(path: string, bytes: number): void;
  /**
   * Sends watch events ahead of the reply. Call it before writing to {@link body}, and read {@link body} again
   * afterwards.
   */
  notifyFirst(events: Iterable<PendingWatchEvent>): void;
}

export interface PendingWatchEvent {
  readonly type: WatchEventCode;
  readonly path: string;
}

/** Computes the ensemble's configuration after a reconfig (quorum-protocol 5.3). */
export interface ReconfigHandler {
  /** Returns the text of the new configuration with version `zxid`, or an error code. It changes nothing yet. */
  decide(request: ReconfigRequest, zxid: Zxid): string | ErrorCode;
  /** The text that {@link decide} gave last is being proposed. */
  propose(): void;
}

/** The context in which a write is prepared. Its time and zxid are already assigned. */
export interface PrepareContext {
  readonly tree: DataTree;
  readonly changes: OutstandingChanges;
  readonly accessControl: AccessControl;
  readonly session: SessionId;
  readonly ids: readonly AuthId[];
  readonly zxid: Zxid;
  readonly timeMs: number;
  readonly isExtendedTypesEnabled: boolean;
  readonly isReconfigEnabled: boolean;
  readonly listsEphemeralsInCloseSession: boolean;
  /** How large the txn may become. */
  readonly budget: TxnBudget;
  /** How much the txn grows the tree. An operation must charge it before it records a change. */
  readonly growth: TxnGrowth;
  /** Handles reconfigs. It is undefined on a standalone server, which has no members to change. */
  readonly reconfigHandler: ReconfigHandler | undefined;
  /** Checks that the session exists, is not closing and has not moved to another server (client-protocol 7.3). */
  checkSession(): ErrorCode;
  /** The same check for operations that need a global session. */
  checkGlobalSession(): ErrorCode;
  /** Whether the rules let the client read at this path. Ask before the lookup, so that they hide what exists too. */
  mayRead(path: string): boolean;
  /** The same for writing. Where the rules are stored, it holds only for an administrator, and replaces the ACL. */
  mayWrite(path: string): boolean;
  /** Like {@link mayWrite}, but a client may always delete its own ephemerals, which may be locks. */
  mayDelete(path: string): boolean;
  /** Like {@link mayWrite}, for a whole subtree. */
  mayWriteAll(top: string): boolean;
  /** Marks the session as closing, so that its later requests fail. */
  startClosingSession(): void;
  /** Whether a hard quota forbids `countDelta` more znodes and `bytesDelta` more bytes at `path`. */
  exceedsQuota(path: string, countDelta: number, bytesDelta: number): boolean;
}

/** What an operation on the connection may see. */
export interface ConnectionContext {
  readonly accessControl: AccessControl;
  readonly peer: AuthPeer;
  /** Identities that the connection has already. */
  readonly ids: readonly AuthId[];
  /** Takes the next token of its SASL exchange; undefined when this server does not do SASL. */
  logIn(token: Uint8Array): SaslLoginStep | undefined;
}

/** The effect on the connection: a reply that may add identities, a wait for a ticket check, or a close. */
export type ConnectionOutcome =
  | {
      readonly kind: "reply";
      readonly err: ErrorCode;
      /** Scheme that was used, for the log. */
      readonly scheme: string;
      /** New identities; empty for a failure. */
      readonly ids: readonly AuthId[];
      /** The SASL token after the header, which may be null. Undefined means that the reply has no body. */
      readonly token: Uint8Array | null | undefined;
      /** The user or full principal of a SASL login that this step has completed. */
      readonly user?: string | undefined;
      /** Why it failed; undefined when it did not. */
      readonly failure: string | undefined;
    }
  | Extract<SaslLoginStep, { readonly kind: "ticket" }>
  | { readonly kind: "close"; readonly scheme: string; readonly reason: string };
