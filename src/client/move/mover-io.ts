import type { LinkFailure, LoginStep } from "../machine/ready.ts";
import type { DialTarget } from "../machine/server-list.ts";

/** The options of a `SessionMover`. Sizes are in bytes. */
export interface MoverOptions {
  /** The server that is dialled first. */
  readonly server: DialTarget;
  /** The servers to which the session may move, best first. */
  servers(): readonly DialTarget[];
  /** Whether the other servers are tried once each if `server` fails before it has replied to the handshake. */
  readonly triesOthersFirst: boolean;
  /** Whether to negotiate when the application resumes a session. That needs a trailer, which Keeper rejects. */
  readonly marksResume: boolean;
  /** Whether the application is another process, which may have given the connection up without the host's noticing. */
  readonly isProxied?: boolean | undefined;
  readonly requestBytesMax: number;
  readonly replyBytesMax: number;
  /** A session whose watches take more than this does not move. */
  readonly watchBytesMax: number;
  /**
   * Present if the host logs in by SASL after a move. With `onFirst` it also does so on the first connection. Without,
   * the application performs that same login itself there.
   */
  readonly login?: { readonly onFirst: boolean } | undefined;
  /** Lets the host prevent a move, for example in the middle of the application's login. */
  readonly mayMove?: (() => boolean) | undefined;
}

/** What the host is to do now, in this order. */
export interface MoverReady {
  /** Close the connection to the server, and ignore its later events. See `SessionMover.keepsPrevious` first. */
  readonly hangsUp: boolean;
  readonly dial: DialTarget | undefined;
  /** Probe these servers, each on a connection of its own. */
  readonly probes: readonly DialTarget[] | undefined;
  readonly toServer: readonly Uint8Array[];
  readonly toApplication: readonly Uint8Array[];
  /** Perform this step of the login, and report its result unless the connection has been closed by then. */
  readonly login: LoginStep | undefined;
  /** A move is complete. The pause began when requests were first held back. */
  readonly moved: { readonly server: DialTarget; readonly pauseMs: number } | undefined;
  /** The application must see a connection loss. */
  readonly ended: LinkFailure | undefined;
}
