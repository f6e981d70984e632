import type { Clock, Rng, Timer } from "../base/ports.ts";
import type { LinkFailure, LoginResult, LoginStep } from "./machine/ready.ts";
import type { DialTarget } from "./machine/server-list.ts";
import type { ClientLog } from "./options.ts";

/** One connection to a server, as the client uses it. */
export interface ClientLink {
  write(bytes: Uint8Array): void;
  /** Flushes the written data, then closes. The handler is not called afterwards. */
  close(): void;
}

/** Receives a link's events in order. It is never called before `dial` has returned, or after `closed`. */
export interface ClientLinkHandler {
  /** The server's name has been looked up, and stands for this many servers. */
  resolved?(servers: number): void;
  opened(): void;
  /** The bytes are valid only during the call. */
  received(bytes: Uint8Array): void;
  closed(failure: LinkFailure): void;
}

/** A SASL mechanism that needs I/O, and therefore runs outside of the client's state machine. */
export interface ExternalLogin {
  /** Never rejects. A rejected login is reported synchronously, so that it is seen before the connection closes. */
  step(step: LoginStep): LoginResult | Promise<LoginResult>;
  /** Frees its resources after the client has ended. */
  close(): void;
}

/** The client's I/O. `connect.ts` provides Node's implementations, and the simulator virtual ones. */
export interface ClientPorts {
  /** Shows a warning that must not go unnoticed in a program without a logger. */
  readonly emitWarning?: ((message: string) => void) | undefined;
  readonly clock: Clock;
  /** Its `soon` runs before the next I/O, so that requests do not wait for another turn of the event loop. */
  readonly timer: Timer;
  /** Runs `callback` after the promise callbacks that are queued now. Without it, `timer.soon` is used. */
  readonly microtask?: ((callback: () => void) => void) | undefined;
  readonly rng: Rng;
  readonly log: ClientLog;
  /** Present if the client logs in by Kerberos. */
  readonly login?: ExternalLogin | undefined;
  /** Creates a Kerberos login for an additional connection. */
  readonly newLogin?: (() => ExternalLogin) | undefined;
  /** Whether the session must stay on its link, because that leads to one server or carries other frames too. */
  readonly preventsMoves?: boolean | undefined;
  dial(server: DialTarget, handler: ClientLinkHandler): ClientLink;
  md5(bytes: Uint8Array): Uint8Array;
}
