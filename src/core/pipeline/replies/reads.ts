import { invariant } from "../../../base/invariant.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { JuteWriter } from "../../../protocol/jute-writer.ts";
import { OpCode, Xid } from "../../../protocol/opcode.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import type { ClientAccess } from "../../access/rules/client-access.ts";
import { ownerAt } from "../../access/rules/own-ephemerals.ts";
import { ruleReport } from "../../access/rules/reports.ts";
import type { AccessControl } from "../../auth/acl.ts";
import type { AuthId } from "../../auth/auth-scheme.ts";
import type { ConnectionId } from "../../connection-id.ts";
import type { Dialect } from "../../operations/bulk/dialect.ts";
import type {
  PendingWatchEvent,
  PrepareContext,
  ReadContext,
  ReadOperation,
} from "../../operations/operation.ts";
import { OPEN_ACL_ID } from "../../tree/acl-cache.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import type { NodeRef } from "../../tree/tree-types.ts";
import type { WatchManager } from "../../watch/watch-manager.ts";
import { type Connection, REQUEST_HEADER_BYTES, type Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { ServerOptions } from "../server-options.ts";
import { PrepareTrial } from "../stages/prepare.ts";

/**
 * Runs read requests against the tree and writes their replies. All reads reuse this object as their context and share
 * one reader, so a read allocates only the values it decodes.
 */
export class Reads implements ReadContext {
  readonly tree: DataTree;
  readonly watches: WatchManager;
  readonly accessControl: AccessControl;
  readonly options: ServerOptions;
  readonly #context: Context;
  readonly #reader: JuteReader;
  #request!: Request;
  #connection!: Connection;
  #body!: JuteWriter;
  #trial: PrepareTrial | undefined;
  #xid = 0;
  readonly #database: Context["database"];
  /** The `rulesVersion` at which no rule denied a read. Only a txn can add one. */
  #unruledVersion = -1;
  /** Set while a reply is collected: the events that must precede it. */
  #missed: PendingWatchEvent[] | undefined;

  constructor(context: Context) {
    this.tree = context.database.tree;
    this.watches = context.watchEvents.watches;
    this.accessControl = context.accessControl;
    this.options = context.options;
    this.#context = context;
    this.#database = context.database;
    this.#reader = new JuteReader(new Uint8Array(0), context.options.fieldBytesMax);
  }

  get connection(): ConnectionId {
    return this.#connection.id;
  }

  get session(): SessionId {
    return this.#connection.sessionId;
  }

  get ids(): readonly AuthId[] {
    return this.#request.ids;
  }

  get offersBulkWrites(): boolean {
    return this.#context.offersBulkWrites;
  }

  get dialect(): Dialect {
    return this.#connection.dialect;
  }

  set dialect(dialect: Dialect) {
    this.#connection.dialect = dialect;
  }

  get body(): JuteWriter {
    return this.#body;
  }

  allows(node: NodeRef, perms: number): boolean {
    if (this.tree.aclId(node) === OPEN_ACL_ID) return true;
    return this.accessControl.allows(this.tree.acl(node), perms, this.#request.ids);
  }

  mayRead(path: string): boolean {
    if (this.#database.rulesVersion === this.#unruledVersion) return true;
    const { access } = this.#connection;
    const isCached = access !== undefined && this.#context.rules.holds(access, this.#request.ids);
    return (isCached && access.readsFreely(path)) || this.#mayReadUnderRules(path);
  }

  #mayReadUnderRules(path: string): boolean {
    const { rules } = this.#context;
    if (rules.current.deniesReads)
      return ownerAt(this.tree, path)?.equals(this.session) || this.access.may("read", path, rules.count);
    this.#unruledVersion = this.#database.rulesVersion;
    return true;
  }

  get access(): ClientAccess {
    return this.#context.rules.accessOf(this.#connection, this.#request.ids, this.session);
  }

  report(subject: "rules" | "writers"): Uint8Array {
    return new TextEncoder().encode(ruleReport(subject, this.#context));
  }

  trial(): PrepareContext {
    this.#trial ??= new PrepareTrial(this.#context);
    this.#trial.begin(this.#request, this.#database.lastProcessedZxid);
    return this.#trial;
  }

  countRead(path: string, bytes: number): void {
    this.#context.stats.readPerNamespace.add(path, bytes);
  }

  notifyFirst(events: Iterable<PendingWatchEvent>): void {
    if (this.#missed !== undefined) {
      for (const event of events) this.#missed.push(event);
      return;
    }
    const { database, replies, watchEvents } = this.#context;
    replies.withdraw(this.#connection);
    for (const event of events) watchEvents.sendMissed(this.#connection, event.type, event.path);
    this.#body = replies.begin(this.#connection, this.#xid, database.lastProcessedZxid);
  }

  /** Runs `request` and writes its reply. The connection must be open. */
  run(request: Request, connection: Connection, operation: ReadOperation): void {
    const { database, fairShare, replies } = this.#context;
    this.#request = request;
    this.#connection = connection;
    const isPing = operation.type === OpCode.ping;
    this.#xid = isPing ? Xid.ping : request.xid;
    // A ping may overtake a setWatches. A client that reconnected with a newer zxid would lose the events in between.
    const overtakes =
      isPing &&
      (connection.isLimited || connection.flow.service === "leaving" || fairShare.isOverdue(connection));
    const zxid = overtakes ? connection.repliedZxid : database.lastProcessedZxid;
    this.#body = replies.begin(connection, this.#xid, zxid);
    const { collected } = request;
    if (collected !== null) {
      this.notifyFirst(collected.events);
      this.#body.writeRaw(collected.body);
      replies.end(connection, collected.err);
      return;
    }
    let err: ErrorCode;
    try {
      this.#reader.reset(request.frame);
      this.#reader.position = REQUEST_HEADER_BYTES;
      err = operation.read(this, this.#reader);
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      replies.withdrawBody(connection);
      err = ErrorCode.MARSHALLINGERROR;
    }
    replies.end(connection, err);
  }

  /** Runs the steps of `request`, and leaves the result in it for {@link run}. It needs an instance of its own. */
  *collect(request: Request, connection: Connection): Generator<string | null, void> {
    const { operation, frame } = request;
    invariant(operation.kind === "read" && operation.steps !== undefined, "the operation has no steps");
    const events: PendingWatchEvent[] = [];
    this.#request = request;
    this.#connection = connection;
    this.#missed = events;
    this.#body = new JuteWriter();
    this.#reader.reset(frame);
    this.#reader.position = REQUEST_HEADER_BYTES;
    try {
      const err = yield* operation.steps(this, this.#reader);
      request.collected = { events, body: this.#body.bytes(), err };
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      request.collected = { events, body: new Uint8Array(0), err: ErrorCode.MARSHALLINGERROR };
    }
  }
}
