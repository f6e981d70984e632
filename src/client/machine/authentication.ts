import { Fifo } from "../../base/fifo.ts";
import type { Reason } from "../../base/setting-problem.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { OpCode, Xid } from "../../protocol/opcode.ts";
import { ReplyHeader } from "../../protocol/records/proto.ts";
import { AuthFailedError, type ConnectionError } from "../errors.ts";
import { Call, CallState } from "./call.ts";
import { deadlineError } from "./pending-calls.ts";
import type { LoginStep } from "./ready.ts";
import { authFailure, type RequestFlow, unwritable } from "./request-flow.ts";

/** Any positive xid works, because no other request is in flight during a SASL exchange. */
const SASL_XID = 1;

/** The state of authentication after a reply. A `failure` is permanent. */
export type Verdict = "done" | "wait" | { readonly failure: Reason };

/**
 * Holds the client's credentials and sends them on every new connection, in the order in which they were added
 * (client-protocol 6.5). Their replies arrive in that order too, but may overtake the replies to other requests.
 */
export class Authentication {
  readonly #flow: RequestFlow;
  readonly #credentials: Call[] = [];
  readonly #awaited: Fifo<Call> = new Fifo();

  constructor(flow: RequestFlow) {
    this.#flow = flow;
  }

  get credentials(): readonly Call[] {
    return this.#credentials;
  }

  /** Whether a reply from the server is outstanding. */
  get isAwaited(): boolean {
    return this.#awaited.length > 0;
  }

  add(call: Call): void {
    this.#credentials.push(call);
  }

  /** The earliest deadline of the credentials that are not accepted yet, in monotonic milliseconds. */
  get nextDeadlineMs(): number {
    let next = Number.POSITIVE_INFINITY;
    for (const call of this.#credentials)
      if (call.state !== CallState.settled && call.deadlineMs < next) next = call.deadlineMs;
    return next;
  }

  /** Fails the calls whose deadlines have passed. */
  expire(nowMs: number, lastFailure: ConnectionError | undefined): void {
    for (const call of [...this.#credentials]) {
      if (call.state === CallState.settled || call.deadlineMs > nowMs) continue;
      this.#flow.calls.fail(call, deadlineError(call, lastFailure));
      this.forget(call);
    }
  }

  /** Credentials whose call was abandoned before they were accepted are not sent again. */
  forget(call: Call): void {
    const at = this.#credentials.indexOf(call);
    if (at >= 0) this.#credentials.splice(at, 1);
  }

  send(call: Call, nowMs: number): void {
    try {
      this.#flow.encode(call, Xid.auth, nowMs);
    } catch (error) {
      this.#flow.calls.fail(call, unwritable(call, error));
      this.forget(call);
      return;
    }
    if (call.state === CallState.waiting) call.state = CallState.sent;
    this.#awaited.push(call);
  }

  sendAll(nowMs: number): void {
    for (const call of [...this.#credentials]) this.send(call, nowMs);
  }

  /** Takes the reply to the oldest packet that was sent. */
  replyReceived(err: number): Verdict {
    const call = this.#awaited.shift();
    if (call === undefined) return "wait";
    if (err !== ErrorCode.OK) {
      const failure = authFailure(ErrorCode.AUTHFAILED);
      this.#flow.calls.fail(call, new AuthFailedError(failure.message));
      return { failure };
    }
    this.#flow.calls.succeed(call, undefined, this.#flow.lastZxid);
    return this.isAwaited ? "wait" : "done";
  }

  /** Sends the next token of the SASL exchange. */
  sendToken(token: Uint8Array, nowMs: number): void {
    this.#flow.encode(new Call(OpCode.sasl, null, { data: token }), SASL_XID, nowMs);
  }

  /** Resets the state after a connection is lost. The credentials are sent again on the next one. */
  lost(): void {
    this.#awaited.drain();
  }
}

/**
 * Decodes a SASL reply. The token is copied, because the frame's memory is reused.
 * @throws JuteError
 */
export function loginStepOf(frame: Uint8Array): LoginStep {
  const reader = new JuteReader(frame);
  const { err } = ReplyHeader.read(reader);
  // A reply with an error code may lack the token field.
  const token = reader.remaining > 0 ? reader.readBuffer() : null;
  return { kind: err === ErrorCode.OK ? "answered" : "refused", token: token && new Uint8Array(token) };
}
