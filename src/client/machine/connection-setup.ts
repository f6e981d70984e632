import type { Reason } from "../../base/setting-problem.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import type { Session } from "../types.ts";
import { type Authentication, loginStepOf } from "./authentication.ts";
import { digestLogin, type SynchronousLogin } from "./digest-login.ts";
import { OUT_OF_ORDER, REJECTED } from "./link-failures.ts";
import type { ClientMachineOptions } from "./machine-options.ts";
import type { LinkFailure, LoginResult, LoginStep } from "./ready.ts";
import type { RequestFlow } from "./request-flow.ts";
import { RollbackCheck } from "./rollback-check.ts";
import { readConnectResponse, writeConnectRequest } from "./session-handshake.ts";

/** What the setup has reached. After `granted`, it continues with {@link ConnectionSetup.logIn}. */
export type SetupProgress =
  | { readonly kind: "granted"; readonly session: Session; readonly isReadOnly: boolean }
  | { readonly kind: "loginStep"; readonly step: LoginStep }
  | { readonly kind: "checked"; readonly zxid: Zxid }
  | { readonly kind: "failed"; readonly failure: LinkFailure }
  | { readonly kind: "unauthenticated"; readonly reason: Reason }
  | { readonly kind: "pending" | "ready" | "expired" };

const PENDING: SetupProgress = { kind: "pending" };
const HANDSHAKE_REPLY = "the answer to the handshake (an ensemble without a quorum does not answer)";
/** The phases, each with what it waits for. */
const AWAITED = {
  dialling: "a connection",
  handshaking: HANDSHAKE_REPLY,
  computingLogin: "a Kerberos ticket: check the KDC",
  authenticating: "the answer to the SASL login",
  checking: HANDSHAKE_REPLY,
} as const;

/** Prepares a connection for calls, by the handshake and the SASL login, or uses it for a {@link RollbackCheck}. */
export class ConnectionSetup {
  phase: keyof typeof AWAITED = "dialling";
  /** Whether the current link, or the next one, has the temporary session of a check. */
  isCheck = false;
  /** When the handshake was sent. */
  requestedMs = 0;
  readonly rollback: RollbackCheck = new RollbackCheck();
  readonly #options: ClientMachineOptions;
  readonly #flow: RequestFlow;
  readonly #auth: Authentication;
  /** Undefined without SASL, and if the host performs the steps. */
  readonly #digest: SynchronousLogin | undefined;
  #requested: Session | undefined;

  constructor(options: ClientMachineOptions, flow: RequestFlow, auth: Authentication) {
    this.#options = options;
    this.#flow = flow;
    this.#auth = auth;
    this.#digest = typeof options.startSasl === "function" ? digestLogin(options.startSasl) : undefined;
  }

  get timeoutFailure(): LinkFailure {
    return { kind: "timeout", message: `gave up waiting for ${AWAITED[this.phase]}` };
  }

  reset(): void {
    this.phase = "dialling";
    this.isCheck = false;
  }

  opened(session: Session | undefined, nowMs: number): void {
    if (this.phase !== "dialling") return;
    const { out, lastZxid } = this.#flow;
    this.phase = "handshaking";
    this.requestedMs = nowMs;
    this.#requested = this.isCheck ? undefined : session;
    if (!this.isCheck) writeConnectRequest(out, this.#options, session, lastZxid);
    else writeConnectRequest(out, { ...this.#options, allowsReadOnly: false }, undefined, ZXID_ZERO);
  }

  /** @throws JuteError */
  received(frame: Uint8Array, nowMs: number): SetupProgress {
    if (this.phase === "handshaking") return this.#handshakeReplyReceived(frame);
    // Any frame that comes during the exchange is its reply (client-protocol 6.6).
    if (this.phase === "authenticating") return this.#stepLogin(loginStepOf(frame), nowMs);
    if (this.phase === "computingLogin") return { kind: "failed", failure: OUT_OF_ORDER };
    const zxid = this.phase === "checking" ? this.rollback.received(frame) : undefined;
    return zxid === undefined ? PENDING : { kind: "checked", zxid };
  }

  #handshakeReplyReceived(frame: Uint8Array): SetupProgress {
    const { session, isReadOnly } = readConnectResponse(frame);
    if (session !== undefined && this.#requested?.id.equals(session.id) !== false)
      return { kind: "granted", session, isReadOnly };
    return this.#requested === undefined ? { kind: "failed", failure: REJECTED } : { kind: "expired" };
  }

  logIn(host: string, nowMs: number): SetupProgress {
    if (this.#options.startSasl === undefined) return this.#loggedIn(nowMs);
    return this.#stepLogin({ kind: "start", host }, nowMs);
  }

  #stepLogin(step: LoginStep, nowMs: number): SetupProgress {
    this.phase = "computingLogin";
    if (this.#digest === undefined) return { kind: "loginStep", step };
    return this.loginStepped(this.#digest.step(step), nowMs);
  }

  loginStepped(result: LoginResult, nowMs: number): SetupProgress {
    this.phase = "authenticating";
    if (result.kind === "done") return this.#loggedIn(nowMs);
    if (result.kind === "failed" && !this.isCheck) return { kind: "unauthenticated", reason: result };
    if (result.kind !== "send")
      return { kind: "failed", failure: { kind: "lost", message: `was left because ${result.message}` } };
    this.#auth.sendToken(result.token, nowMs);
    return PENDING;
  }

  #loggedIn(nowMs: number): SetupProgress {
    if (!this.isCheck) return { kind: "ready" };
    this.phase = "checking";
    this.#auth.sendAll(nowMs);
    this.rollback.send(this.#flow, nowMs);
    return PENDING;
  }
}
