import { unreachable } from "../../base/invariant.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ServerAddress } from "../connect-string.ts";
import type { ConnectionError, ZooKeeperError } from "../errors.ts";
import type { ClientState, Session } from "../types.ts";
import { Attempts } from "./attempts.ts";
import { Authentication } from "./authentication.ts";
import { type Call, CallState } from "./call.ts";
import { ConnectionLife } from "./connection-life.ts";
import type { ClientMachineOptions } from "./machine-options.ts";
import { closedError } from "./pending-calls.ts";
import type { ClientInput, ClientReady } from "./ready.ts";
import { RequestFlow } from "./request-flow.ts";
import type { DialTarget } from "./server-list.ts";
import { WriteProof } from "./write-proof.ts";

/**
 * The state machine of one client. It is pure and synchronous: each step is given the time, and {@link takeReady}
 * returns the work to do. It combines `ConnectionLife`, which manages connections, and `RequestFlow`, which manages
 * calls.
 */
export class ClientMachine {
  readonly options: ClientMachineOptions;
  readonly #flow: RequestFlow;
  readonly #attempts: Attempts;
  readonly #auth: Authentication;
  readonly #life: ConnectionLife;
  readonly #writes = new WriteProof();

  constructor(options: ClientMachineOptions) {
    this.options = options;
    this.#flow = new RequestFlow(options);
    this.#attempts = new Attempts(options);
    this.#auth = new Authentication(this.#flow);
    this.#life = new ConnectionLife(options, this.#flow, this.#attempts, this.#auth);
  }

  get state(): ClientState {
    return this.#life.state;
  }

  get session(): Session | undefined {
    return this.#life.session;
  }

  /** The monotonic time in milliseconds until which the servers are certain to keep the session. */
  get sessionEndsMs(): number {
    return this.#flow.proof.endsMs;
  }

  get shortestTimeoutMs(): number {
    return this.#life.shortestTimeoutMs;
  }

  /** A monotonic time in milliseconds after which a quorum has committed a write of this client. */
  get confirmedMs(): number {
    return this.#writes.confirmedMs;
  }

  /** Set while the client waits because a server lacks its data. */
  get rollback(): ConnectionError | undefined {
    return this.#attempts.rollback;
  }

  /** Highest zxid of any reply. */
  get lastZxid(): Zxid {
    return this.#flow.lastZxid;
  }

  get lastChangeZxid(): Zxid {
    return this.#flow.lastChangeZxid;
  }

  /** The server of the current connection, while there is one. */
  get server(): ServerAddress | undefined {
    return this.#life.server;
  }

  /** Identifies the connection on which a call would be sent at once. Undefined if it would have to wait. */
  get sendingLink(): number | undefined {
    return this.#life.canSend ? this.#life.link : undefined;
  }

  get servers(): readonly ServerAddress[] {
    return this.#attempts.list.servers;
  }

  /** Every server, beginning with the one that a reconnect would try first. */
  get targets(): readonly DialTarget[] {
    return this.#attempts.list.targets();
  }

  /** The number of servers, counting each address of a name. */
  get serverCount(): number {
    return this.#attempts.list.size;
  }

  /** Each server's latest failure since its last successful connection. */
  get failures(): readonly ConnectionError[] {
    return this.#attempts.failures;
  }

  /** The error that every call gets now, once the client has ended. */
  get endError(): ZooKeeperError | undefined {
    return this.#life.endError?.("not-applied");
  }

  /** The monotonic time in milliseconds at which the next tick is due, or Infinity if there is none. */
  get nextDeadline(): number {
    return Math.min(this.#flow.calls.nextDeadlineMs, this.#auth.nextDeadlineMs, this.#life.deadline);
  }

  step(input: ClientInput, nowMs: number): void {
    const life = this.#life;
    switch (input.kind) {
      case "call":
        this.#submit(input, nowMs);
        break;
      case "received":
        if (input.link === life.link) life.received(input.bytes, nowMs);
        break;
      case "tick":
        this.#flow.calls.expire(nowMs, this.#attempts.lastFailure);
        this.#auth.expire(nowMs, this.#attempts.lastFailure);
        life.tick(nowMs);
        break;
      case "resolved":
        if (input.link === life.link) life.resolved(input.servers);
        break;
      case "opened":
        if (input.link === life.link) life.opened(nowMs);
        break;
      case "lost":
        if (input.link === life.link) life.lost(input.failure, nowMs);
        break;
      case "moving":
        if (input.link === life.link) life.linkMoves(input.isMoving, nowMs);
        break;
      case "moved":
        if (input.link === life.link) life.linkMoved(input.server, input.pauseMs);
        break;
      case "login":
        if (input.link === life.link) life.loginStepped(input.result, nowMs);
        break;
      case "withdrawn":
        if (input.call.op === OpCode.auth && input.call.state !== CallState.settled)
          this.#auth.forget(input.call);
        this.#flow.calls.withdraw(input.call, input.reason);
        break;
      case "unwatched":
        this.#flow.unwatch(input.table, input.path, input.watcher, life.isServing, nowMs);
        break;
      case "auth":
        this.#addAuth(input.call, nowMs);
        break;
      case "probed":
        life.probed(input.server, input.isReadWrite, nowMs);
        break;
      case "servers":
        life.updateServers(input.servers, nowMs);
        break;
      case "close":
        life.close(input.keepsSession, nowMs);
        break;
      default:
        unreachable(input, "input");
    }
  }

  takeReady(): ClientReady {
    const life = this.#life;
    this.#writes.settle();
    const ready = {
      output: this.#flow.takeOutput(),
      hangUp: life.hangUp,
      dial: life.dial,
      probe: life.probe,
      login: life.login,
      deliveries: this.#flow.calls.takeDeliveries(),
    };
    life.hangUp = 0;
    life.dial = null;
    life.probe = null;
    life.login = null;
    return ready;
  }

  #submit(call: Call, nowMs: number): void {
    const { endError, isClosing, canSend } = this.#life;
    this.#writes.submitted(call, nowMs);
    if (endError !== undefined) this.#flow.calls.fail(call, endError("not-applied"));
    else if (isClosing) this.#flow.calls.fail(call, closedError("not-applied"));
    else this.#flow.submit(call, canSend, nowMs);
  }

  #addAuth(call: Call, nowMs: number): void {
    if (this.#life.endError !== undefined || this.#life.isClosing) {
      this.#submit(call, nowMs);
      return;
    }
    this.#auth.add(call);
    if (this.#life.isServing) this.#auth.send(call, nowMs);
  }
}
