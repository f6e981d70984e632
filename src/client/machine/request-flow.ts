import { type Reason, reasonFor } from "../../base/setting-problem.ts";
import { ErrorCode, errorName } from "../../protocol/error-code.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { OpCode, opName, Xid } from "../../protocol/opcode.ts";
import { byOpcode } from "../../protocol/operations/by-opcode.ts";
import { withoutChroot } from "../../protocol/path.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import {
  AuthFailedError,
  KeeperError,
  leavesOutcomeOpen,
  MisuseError,
  SessionExpiredError,
  type ZooKeeperError,
} from "../errors.ts";
import { Call, CallState } from "./call.ts";
import { ClientWatchManager } from "./client-watch-manager.ts";
import { encodeCall, XID_AT } from "./encode-call.ts";
import { isChange } from "./is-change.ts";
import type { ClientMachineOptions } from "./machine-options.ts";
import { outcomeOf, PendingCalls } from "./pending-calls.ts";
import { RE_REGISTRATION_BYTES } from "./re-registration.ts";
import { SessionProof } from "./session-proof.ts";
import type { Watcher, WatchTableName } from "./watch-registry.ts";

/** Bounds for the initial size of the output buffer, which is estimated from the previous event-loop turn's output. */
const OUTPUT_BYTES_MIN = 512;
const OUTPUT_BYTES_MAX = 256 * 1024;

const XID_MAX = 0x7fff_ffff;

/** Decodes the body of a successful reply into the value that the call resolves with. */
const readerOf = byOpcode(({ read }) => read);

/** The result of processing a reply. Anything but "handled" affects the whole connection and is left to the caller. */
export type ReplyKind = "handled" | "auth" | "closed" | "authRequired" | "outOfOrder";

/** Encodes and sends calls in order, matches and decodes their replies, and registers their watches. */
export class RequestFlow {
  readonly calls: PendingCalls = new PendingCalls();
  readonly watches: ClientWatchManager;
  readonly proof: SessionProof = new SessionProof();
  readonly #options: ClientMachineOptions;
  readonly #reader: JuteReader;
  out: JuteWriter = new JuteWriter(OUTPUT_BYTES_MIN);
  lastZxid: Zxid = ZXID_ZERO;
  lastChangeZxid: Zxid = ZXID_ZERO;
  /** When the last request was sent, on the monotonic clock. */
  lastSentMs = 0;
  /** The error code of the reply that {@link reply} processed last. */
  lastErr = 0;
  #xid = 0;

  constructor(options: ClientMachineOptions) {
    this.#options = options;
    this.watches = new ClientWatchManager(options.chroot, options.requestBytesMax);
    this.#reader = new JuteReader(new Uint8Array(0), options.replyBytesMax);
  }

  /** The time from which the next ping is scheduled. A call that gets no reply does not replace a ping. */
  get quietSinceMs(): number {
    return Math.min(this.lastSentMs, this.proof.awaitedSinceMs);
  }

  takeOutput(): Uint8Array | null {
    const length = this.out.length;
    if (length === 0) return null;
    return this.out.take(Math.min(OUTPUT_BYTES_MAX, Math.max(OUTPUT_BYTES_MIN, length + (length >> 2))));
  }

  submit(call: Call, canSend: boolean, nowMs: number): void {
    if (!this.calls.hasRoom(this.#options.pendingCallsMax)) {
      const { message, problem } = reasonFor({
        code: "TOO_MANY_CALLS",
        limit: this.#options.pendingCallsMax,
      });
      this.calls.fail(call, new MisuseError(message).withProblem(problem));
      return;
    }
    this.watches.prepare(call);
    const start = this.out.length;
    if (canSend) call.xid = this.#nextXid();
    let payloadBytes: number;
    try {
      payloadBytes = this.#encodedBytes(call);
    } catch (error) {
      this.calls.fail(call, unwritable(call, error));
      return;
    }
    if (payloadBytes > this.#options.requestBytesMax) {
      this.out.reset(start);
      this.calls.fail(call, tooLong(call, payloadBytes, this.#options));
    } else if (canSend) {
      this.#sent(call, nowMs);
    } else {
      call.frame = new Uint8Array(this.out.bytes().subarray(start));
      this.out.reset(start);
      this.calls.wait(call);
    }
  }

  /** Encodes the call and returns its size. Encoding is skipped if the data alone exceeds the limit. */
  #encodedBytes(call: Call): number {
    if (call.data !== null && call.data.length > this.#options.requestBytesMax) return call.data.length;
    try {
      // Leave room for the request that re-registers the watch after a reconnect.
      return encodeCall(this.out, call) + (call.watcher === null ? 0 : RE_REGISTRATION_BYTES);
    } catch (error) {
      // A RangeError means that the request is too large to allocate.
      if (!(error instanceof RangeError)) throw error;
      return Number.POSITIVE_INFINITY;
    }
  }

  sendWaiting(nowMs: number): void {
    for (let call = this.calls.nextWaiting(); call !== undefined; call = this.calls.nextWaiting()) {
      call.xid = this.#nextXid();
      const start = this.out.length;
      this.out.writeRaw(call.frame!);
      this.out.setInt(start + XID_AT, call.xid);
      // A persistent watch on the path may have been added or removed since encoding, so update the watch flag.
      if (this.watches.prepare(call)) this.out.bytes()[this.out.length - 1] = call.number;
      call.frame = null;
      this.#sent(call, nowMs);
    }
  }

  #sent(call: Call, nowMs: number): void {
    this.watches.sent(call);
    this.calls.send(call);
    this.proof.sent(call.xid, nowMs);
    this.lastSentMs = nowMs;
  }

  /** Sends an internal request without queueing it. Its reply is recognised by a reserved xid, not by order. */
  encode(call: Call, xid: number, nowMs: number): void {
    call.xid = xid;
    encodeCall(this.out, call);
    this.lastSentMs = nowMs;
  }

  /** Sends an internal request whose reply is matched in order, like that of an application call. */
  request(call: Call, nowMs: number): void {
    this.encode(call, this.#nextXid(), nowMs);
    this.calls.sendOwn(call);
  }

  ping(nowMs: number): void {
    this.encode(PING, Xid.ping, nowMs);
    this.proof.pinged(nowMs);
  }

  /** Restores the watches on a new connection. */
  reRegister(nowMs: number): void {
    for (const call of this.watches.reRegister(this.lastZxid)) this.encode(call, Xid.setWatches, nowMs);
  }

  unwatch(table: WatchTableName, path: string, watcher: Watcher, canSend: boolean, nowMs: number): void {
    if (!isPersistent(table))
      for (const call of this.calls.watching(path))
        if (call.watcher === watcher) this.calls.dropWatcher(call);
    if (this.watches.registry.remove(table, path, watcher) && canSend) this.#removeUnused(table, path, nowMs);
  }

  /** Removes a watch from the server. The removal would follow the calls in flight, so none of them may need the watch. */
  #removeUnused(table: WatchTableName, path: string, nowMs: number): void {
    if (this.calls.isClosing) return;
    for (const call of this.calls.watching(path))
      if (call.state === CallState.sent && sharesServerWatch(table, call.watchTable!)) return;
    const removal = this.watches.removalOf(table, path);
    if (removal !== undefined) this.request(removal, nowMs);
  }

  /**
   * Processes one frame received after the handshake.
   * @throws JuteError if the frame is malformed
   */
  reply(frame: Uint8Array, nowMs: number): ReplyKind {
    const reader = this.#reader;
    reader.reset(frame);
    const xid = reader.readInt();
    const zxid = reader.readZxid();
    const code = reader.readInt();
    // A client limit rejects with APIERROR, which every client knows. Unlike a full tree, it reports no new zxid.
    const err = code === ErrorCode.APIERROR && zxid <= this.lastZxid ? ErrorCode.THROTTLEDOP : code;
    this.lastErr = err;
    if (xid === Xid.notification) {
      const delivery = this.watches.notified(reader, zxid);
      if (delivery !== undefined) this.calls.deliver(delivery);
      return "handled";
    }
    if (zxid > this.lastZxid) this.lastZxid = zxid;
    const call = this.calls.sent.peek();
    if (xid > 0 && call !== undefined && call.xid === xid) {
      this.proof.replyReceived(xid);
      this.watches.replyReceived(call);
      // Dequeue the call only after decoding. If decoding throws, the connection closes and fails every queued call,
      // which must include this one.
      const unused =
        call.watchTable !== null && isAbandoned(call) && setsWatch(call, err) ? call.watchTable : null;
      this.#settle(call, zxid, err);
      this.calls.replyReceived(nowMs);
      if (unused !== null) this.#removeUnused(unused, call.path!, this.lastSentMs);
      return call.op === OpCode.closeSession ? "closed" : isAuthRequired(err) ? "authRequired" : "handled";
    }
    return this.#otherReply(xid, zxid, err);
  }

  #otherReply(xid: number, zxid: Zxid, err: number): ReplyKind {
    if (isAuthRequired(err) && xid !== Xid.auth) return "authRequired";
    switch (xid) {
      case Xid.ping:
        this.proof.pingReplyReceived();
        return "handled";
      case Xid.auth:
        return "auth";
      case Xid.setWatches:
        for (const delivery of this.watches.reRegistered()) this.calls.deliver(delivery);
        return "handled";
      default:
        return err === ErrorCode.UNIMPLEMENTED && this.#failUnknown(xid, zxid) ? "handled" : "outOfOrder";
    }
  }

  /**
   * Fails the call that the server does not implement, and returns whether it was found. That reply can overtake
   * earlier ones, and the server then closes the connection (client-protocol 3.2).
   */
  #failUnknown(xid: number, zxid: Zxid): boolean {
    for (const call of this.calls.sent) {
      if (call.xid !== xid) continue;
      this.calls.fail(call, this.#errorOf(call, ErrorCode.UNIMPLEMENTED, zxid));
      return true;
    }
    return false;
  }

  #settle(call: Call, zxid: Zxid, err: number): void {
    // The call was aborted or timed out. Do not register its watch, because the caller no longer expects events.
    if (call.state === CallState.settled) return;
    call.zxid = zxid;
    if (call.sync?.error) {
      this.calls.fail(call, call.sync.error);
    } else if (err === ErrorCode.OK) {
      const value = readerOf(call.op)?.(this.#reader, zxid, call.chroot ?? this.#options.chroot);
      const partial = partialHint(call, value);
      if (partial !== undefined) {
        this.calls.fail(call, this.#errorOf(call, ErrorCode.RUNTIMEINCONSISTENCY, zxid, partial));
        return;
      }
      if (call.watcher !== null) this.#register(call, call.op === OpCode.exists ? "data" : call.watchTable);
      if (call.op === OpCode.removeWatches) this.#forget(call);
      if (isChange(call.op, value)) this.lastChangeZxid = zxid;
      this.calls.succeed(call, value, zxid);
    } else if (err === ErrorCode.NONODE && call.op === OpCode.exists) {
      this.#register(call, "exist");
      this.calls.succeed(call, null, zxid);
    } else if (err === ErrorCode.NOWATCHER && call.op === OpCode.removeWatches && this.#forget(call)) {
      this.calls.succeed(call, undefined, zxid);
    } else {
      this.calls.fail(call, this.#errorOf(call, err, zxid));
    }
  }

  #register(call: Call, table: WatchTableName | null): void {
    const setting = this.watches.register(call, table);
    // Pass `lastSentMs` so that this internal request does not postpone the next ping.
    if (setting !== undefined) this.encode(setting, Xid.setWatches, this.lastSentMs);
  }

  /** Removes the local watchers that a removeWatches call covers. Returns false if there were none. */
  #forget(call: Call): boolean {
    const tables = call.extra as readonly WatchTableName[] | null;
    if (tables === null) return false;
    const hadAny = tables.some((table) => this.watches.registry.has(table, call.path!));
    this.watches.registry.clear(tables, call.path!);
    return hadAny;
  }

  /** Converts a reply's error code into an error. `hint` replaces the code's standard hint. */
  #errorOf(call: Call, err: number, zxid: Zxid, hint?: string): ZooKeeperError {
    if (err === ErrorCode.SESSIONEXPIRED)
      return new SessionExpiredError("the server reports that the session has expired", outcomeOf(call));
    if (isAuthRequired(err)) {
      const { message, problem } = authFailure(err);
      return new AuthFailedError(message).withProblem(problem);
    }
    const code = errorName(err) ?? (`CODE${err}` as const);
    const chroot = call.chroot ?? this.#options.chroot;
    return new KeeperError({
      code,
      codeNumber: err,
      outcome: leavesOutcomeOpen(code) ? outcomeOf(call) : "not-applied",
      path: call.path === null ? undefined : withoutChroot(call.path, chroot),
      op: opName(call.op) ?? String(call.op),
      zxid,
      hint: err === ErrorCode.NONODE && chroot !== "" ? chrootHint(chroot, call) : hint,
    });
  }

  #nextXid(): number {
    this.#xid = this.#xid === XID_MAX ? 1 : this.#xid + 1;
    return this.#xid;
  }
}

/** Whether nobody expects events from the call: it has no watcher any more, was aborted or has timed out. */
function isAbandoned(call: Call): boolean {
  return call.watcher === null || call.state === CallState.settled;
}

function setsWatch({ op }: Call, err: number): boolean {
  return err === ErrorCode.OK || (err === ErrorCode.NONODE && op === OpCode.exists);
}

function isPersistent(table: WatchTableName): boolean {
  return table === "persistent" || table === "recursive";
}

/** Whether removing one kind of watch can affect the other. Only data and child watches are always independent. */
function sharesServerWatch(one: WatchTableName, other: WatchTableName): boolean {
  return isPersistent(one) || isPersistent(other) || (one === "child") === (other === "child");
}

/**
 * Returns a hint if a multi's reply has the wrong number of results, or undefined otherwise. Apache 3.8.0 skips
 * operations that it does not know and still reports success (`docs/reference/differences.md`).
 */
function partialHint({ op, extra }: Call, value: unknown): string | undefined {
  if (op !== OpCode.multi && op !== OpCode.multiRead) return undefined;
  const requested = (extra as readonly unknown[]).length;
  const { length } = value as readonly unknown[];
  if (length === requested) return undefined;
  return `the server answered ${requested} operations with ${length} results: it may have left out some of them`;
}

function chrootHint(chroot: string, { op }: Call): string {
  const advice = opName(op)?.startsWith("create") ? ": use createAll, or the option parents" : "";
  return `the znode or its parent does not exist below the chroot ${chroot}${advice}; if the chroot itself is missing, ensurePath("/") creates it`;
}

const PING = new Call(OpCode.ping, null);

function isAuthRequired(err: number): boolean {
  return err === ErrorCode.AUTHFAILED || err === ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH;
}

export function authFailure(err: number): Reason {
  return err === ErrorCode.AUTHFAILED
    ? { message: "the server refused the credentials (AUTHFAILED): check the scheme, user and password" }
    : reasonFor({ code: "LOGIN_REQUIRED" });
}

/** Builds the error for arguments that passed validation but cannot be encoded. Only this one call fails. */
export function unwritable(call: Call, error: unknown): MisuseError {
  const reason = error instanceof Error ? error.message : String(error);
  return new MisuseError(`the arguments of the ${opName(call.op)} cannot be written: ${reason}`);
}

function tooLong(
  call: Call,
  payloadBytes: number,
  { requestBytesMax, chroot }: ClientMachineOptions,
): MisuseError {
  const where = call.path === null ? "" : ` on ${withoutChroot(call.path, chroot)}`;
  const size =
    payloadBytes === Number.POSITIVE_INFINITY ? "more than fits in memory" : `${payloadBytes} bytes`;
  const { message, problem } = reasonFor({
    code: "REQUEST_TOO_LARGE",
    request: `a ${opName(call.op)}${where} of ${size}`,
    isMulti: call.op === OpCode.multi,
    limitBytes: requestBytesMax,
  });
  return new MisuseError(message).withProblem(problem);
}
