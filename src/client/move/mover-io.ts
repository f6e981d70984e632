import type { LinkFailure, LoginStep } from "../machine/ready.ts";
import type { DialTarget } from "../machine/server-list.ts";
import { FrameRelay } from "./frame-relay.ts";
import type { ServerPreference } from "./return-schedule.ts";

/**
 * When the host logs in by SASL with its own credentials. The *host* is the code that performs the I/O of a
 * `SessionMover`, in our client or in the proxy. The *application* is the program whose connection the mover relays.
 */
export type MoverLogin =
  /** The host logs in on every connection. The application has no login of its own. */
  | { readonly kind: "lent" }
  /** The host logs in after a move. The application performs the very same login on the first connection. */
  | { readonly kind: "repeated" }
  /**
   * The host logs in after a move, but only if a server has accepted a login of the application that `matches` the
   * host's credentials.
   */
  | { readonly kind: "matched"; matches(user: string, lastToken: Uint8Array): boolean };

/** The options of a `SessionMover`. Sizes are in bytes. */
export interface MoverOptions {
  /** The server that is dialled first. */
  readonly server: DialTarget;
  /** The servers to which the session may move, in the order in which to try them. */
  servers(): readonly DialTarget[];
  /**
   * Whether the application is another process. It knows no other server to try if the first one fails, and may give
   * the connection up without the host's noticing.
   */
  readonly isProxied?: boolean | undefined;
  readonly requestBytesMax: number;
  readonly replyBytesMax: number;
  /** A session whose watches take more than this does not move. */
  readonly watchBytesMax: number;
  readonly login?: MoverLogin | undefined;
  /** The session returns to one of these servers by itself. */
  readonly preference?: ServerPreference | undefined;
  /** Lets the host prevent a move, for example in the middle of the application's login. */
  readonly mayMove?: (() => boolean) | undefined;
}

/** What the host is to do now, in this order. */
export interface MoverReady {
  /** Why the attempt on the server that was dialled last has failed. */
  readonly failed: LinkFailure | undefined;
  /**
   * Close the connection to the server, and ignore its later events. If `SessionMover.keepsPrevious` is true, the
   * connection that the session has left must stay open nevertheless.
   */
  readonly hangsUp: boolean;
  readonly dial: DialTarget | undefined;
  /**
   * Ask these servers, or `only` one of them, whether they would take the session. Each such *probe* has a connection
   * of its own, which may be closed after `endsMs`.
   */
  readonly probes:
    | {
        readonly servers: readonly DialTarget[];
        readonly only?: DialTarget | undefined;
        readonly endsMs: number;
      }
    | undefined;
  readonly toServer: readonly Uint8Array[];
  readonly toApplication: readonly Uint8Array[];
  /** Perform this step of the login, and report its result unless the connection has been closed by then. */
  readonly login: LoginStep | undefined;
  /** A move is complete. The pause began when requests were first held back. */
  readonly moved: { readonly server: DialTarget; readonly pauseMs: number } | undefined;
  /** The application must see a connection loss. */
  readonly ended: LinkFailure | undefined;
}

/** Collects the next {@link MoverReady}. */
export class MoverOutput {
  readonly requests: FrameRelay;
  readonly replies: FrameRelay;
  failed: MoverReady["failed"];
  dial: MoverReady["dial"];
  probes: MoverReady["probes"];
  login: MoverReady["login"];
  moved: MoverReady["moved"];
  ended: MoverReady["ended"];
  #hangsUp = false;

  constructor({ requestBytesMax, replyBytesMax }: MoverOptions) {
    this.requests = new FrameRelay(requestBytesMax);
    this.replies = new FrameRelay(replyBytesMax);
  }

  /** Drops the work for the current connection to a server. */
  hangUp(): void {
    this.#hangsUp = true;
    this.dial = this.probes = this.login = undefined;
    this.requests.take();
    this.replies.restart();
  }

  take(): MoverReady {
    const { failed, dial, probes, login, moved, ended } = this;
    const hangsUp = this.#hangsUp;
    const toServer = this.requests.take();
    this.#hangsUp = false;
    this.failed = this.dial = this.probes = this.login = this.moved = this.ended = undefined;
    return {
      failed,
      hangsUp,
      dial,
      probes,
      toServer,
      toApplication: this.replies.take(),
      login,
      moved,
      ended,
    };
  }
}
