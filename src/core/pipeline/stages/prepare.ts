// Input: queued requests, on a standalone server or a leader.
// Output: every request goes to `Propose`. Each write that needs a txn now carries it.

import { ErrorCode } from "../../../protocol/error-code.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { QUOTA_PATH } from "../../../protocol/path.ts";
import { isRulePath } from "../../../protocol/rules.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import type { TxnBody } from "../../../protocol/txn.ts";
import { nextZxid, ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import type { ClientAccess, DenialObserver } from "../../access/rules/client-access.ts";
import type { AccessControl } from "../../auth/acl.ts";
import type { AuthId } from "../../auth/auth-scheme.ts";
import { TxnGrowth } from "../../memory/txn-growth.ts";
import type { PrepareContext, ReconfigHandler, WriteOperation } from "../../operations/operation.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import { DIGEST_VERSION } from "../../tree/digest.ts";
import { isInSubtree } from "../../tree/subtree-counter.ts";
import { namespaceOf } from "../accounting/server-stats.ts";
import { REQUEST_HEADER_BYTES, type Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { Stage } from "../stage.ts";
import { OutstandingChanges } from "../txns/outstanding-changes.ts";
import { TxnBudget } from "../txns/txn-budget.ts";

/**
 * Turns writes into txns, in order of arrival (quorum-protocol 4.3). This is the only place that assigns a txn's zxid
 * and timestamp. A rejected write becomes an error txn, so that it keeps its place in the order.
 */
export class Prepare implements Stage, PrepareContext {
  readonly tree: DataTree;
  readonly changes: OutstandingChanges;
  readonly accessControl: AccessControl;
  readonly isExtendedTypesEnabled: boolean;
  readonly isReconfigEnabled: boolean;
  readonly listsEphemeralsInCloseSession: boolean;
  readonly budget: TxnBudget;
  readonly growth: TxnGrowth;
  readonly reconfigHandler: ReconfigHandler | undefined;
  readonly #context: Context;
  readonly #next: Stage;
  readonly #reader: JuteReader;
  #request!: Request;
  #zxid: Zxid = ZXID_ZERO;
  #quotaPath: string | undefined;

  constructor(context: Context, next: Stage, changes: OutstandingChanges = context.changes) {
    const { accessControl, database, provided, options } = context;
    this.tree = database.tree;
    this.changes = changes;
    this.accessControl = accessControl;
    this.isExtendedTypesEnabled = options.hasExtendedTypes;
    this.isReconfigEnabled = options.allowsReconfig;
    this.listsEphemeralsInCloseSession = options.listsEphemeralsInCloseSession;
    this.budget = new TxnBudget(options.fieldBytesMax);
    this.growth = new TxnGrowth(context.memory, database.tree, this);
    this.reconfigHandler = provided.reconfigHandler;
    this.#context = context;
    this.#next = next;
    this.#reader = new JuteReader(new Uint8Array(0), options.fieldBytesMax);
  }

  take(request: Request): void {
    if (request.isPending && request.operation.kind === "write") this.#makeTxn(request, request.operation);
    this.#next.take(request);
  }

  get zxid(): Zxid {
    return this.#zxid;
  }

  get timeMs(): number {
    return this.#context.turn.wallMs;
  }

  get session(): SessionId {
    return this.#request.sessionId;
  }

  get ids(): readonly AuthId[] {
    return this.#request.ids;
  }

  /** Makes this the context of a request. */
  begin(request: Request, zxid: Zxid): void {
    this.#request = request;
    this.#zxid = zxid;
    this.#quotaPath = undefined;
    this.budget.start(request.frame.length);
    this.growth.reset();
  }

  /** Builds the txn and stores it on the request. The txn's buffers are views into the frame. */
  #makeTxn(request: Request, operation: WriteOperation): void {
    const { broadcast, options, outbox, stats, turn } = this.#context;
    const zxid = nextZxid(broadcast.proposed);
    this.begin(request, zxid);
    const changesBefore = this.changes.length;
    const body = this.#body(request, operation);
    if (body.type !== OpCode.error) this.#context.memory.prepared(zxid, this.growth.bytes);
    const header = {
      clientId: request.sessionId,
      cxid: request.xid,
      zxid,
      time: turn.wallMs,
      type: body.type,
    };
    const isDigested = options.hasDigest && body.type !== OpCode.error;
    const digest = isDigested ? { version: DIGEST_VERSION, treeDigest: this.changes.treeDigest } : undefined;
    request.txn = { header, body, digest };
    request.changeCount = this.changes.length - changesBefore;
    stats.counters.outstanding_changes_queued += request.changeCount;
    stats.observer?.reached("order", request);
    if (this.#quotaPath !== undefined)
      outbox.event({ kind: "quotaExceeded", path: this.#quotaPath, session: request.sessionId });
  }

  #body(request: Request, operation: WriteOperation): TxnBody {
    let prepared: TxnBody | ErrorCode;
    try {
      this.#reader.reset(request.frame);
      this.#reader.position = REQUEST_HEADER_BYTES;
      prepared = operation.prepare(this, this.#reader);
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      prepared = ErrorCode.MARSHALLINGERROR;
    }
    return typeof prepared === "number" ? { type: OpCode.error, err: prepared } : prepared;
  }

  checkSession(): ErrorCode {
    const { session, owner } = this.#request;
    if (session === null) return this.#isLocalElsewhere() ? ErrorCode.OK : ErrorCode.SESSIONEXPIRED;
    return this.#context.sessions.check(session.id, owner);
  }

  checkGlobalSession(): ErrorCode {
    const { session, owner } = this.#request;
    if (session === null) return ErrorCode.SESSIONEXPIRED;
    return this.#context.sessions.checkGlobal(session.id, owner);
  }

  /** Whether an unknown session may be local to a learner. If so, that learner has checked it (client-protocol 7.3). */
  #isLocalElsewhere(): boolean {
    const { hasLocalSessions, serverId } = this.#context.options;
    return hasLocalSessions && this.#request.sessionId.hi >>> 24 !== serverId;
  }

  mayRead(path: string): boolean {
    return !this.#context.rules.current.deniesReads || this.#access.may("read", path, this.#count);
  }

  mayWrite(path: string): boolean {
    const { rules } = this.#context;
    if (isRulePath(path)) return rules.managesRules(this.ids);
    if (this.#isReservedQuota(path)) return false;
    return !rules.current.deniesWrites || this.#access.may("write", path, this.#count);
  }

  /** ACLs cannot protect quotas, because every shell creates their znodes with an open one. */
  #isReservedQuota(path: string): boolean {
    const { options, rules } = this.#context;
    return (
      options.initialAdministrator !== undefined &&
      isInSubtree(path, QUOTA_PATH) &&
      !rules.managesRules(this.ids)
    );
  }

  mayDelete(path: string): boolean {
    const node = this.#context.rules.current.deniesWrites ? this.changes.find(path) : undefined;
    return (node?.isEphemeral === true && node.ephemeralOwner.equals(this.session)) || this.mayWrite(path);
  }

  mayWriteAll(top: string): boolean {
    const { rules } = this.#context;
    if (isRulePath(top)) return rules.managesRules(this.ids);
    if (this.#isReservedQuota(top)) return false;
    return !rules.current.deniesWrites || this.#access.mayWriteAll(top, this.#count);
  }

  get #access(): ClientAccess {
    const { connection, session, ids, sessionId } = this.#request;
    const { rules } = this.#context;
    return rules.accessOf(connection ?? session ?? rules.holderOf(sessionId), ids, sessionId);
  }

  get #count(): DenialObserver {
    const { rules } = this.#context;
    return this.#request.connection === null ? rules.countEnforced : rules.count;
  }

  startClosingSession(): void {
    const { session } = this.#request;
    if (session !== null) this.#context.sessions.startClosing(session);
  }

  exceedsQuota(path: string, countDelta: number, bytesDelta: number): boolean {
    const { database, options, stats } = this.#context;
    if (!options.enforcesQuota || !database.quota.wouldExceed(path, countDelta, bytesDelta)) return false;
    this.#quotaPath = path;
    const counts = stats.quotaExceededPerNamespace;
    const namespace = namespaceOf(path);
    counts.set(namespace, (counts.get(namespace) ?? 0) + 1);
    return true;
  }
}

/** The context of trials, in any role. It has changes of its own, so it sees no txn that is not committed. */
export class PrepareTrial extends Prepare {
  constructor(context: Context) {
    super(context, { take() {} }, new OutstandingChanges(context.database.tree, false));
  }

  /** As for any read, the pipeline has checked the session. */
  override checkSession(): ErrorCode {
    return ErrorCode.OK;
  }

  override checkGlobalSession(): ErrorCode {
    return ErrorCode.OK;
  }
}
