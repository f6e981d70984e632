import type { Reason, SettingProblem } from "../../base/setting-problem.ts";
import type { ServerAddress } from "../connect-string.ts";
import type { ConnectionFailure } from "../errors.ts";
import type { ClientState, GapEvent, WatchEvent } from "../types.ts";
import type { Call } from "./call.ts";
import type { DialTarget } from "./server-list.ts";
import type { Watcher, WatchTableName } from "./watch-registry.ts";

/** The reason why a link ended, as the dialer describes it. */
export interface LinkFailure {
  readonly kind: ConnectionFailure;
  /** What happened and what to do, without the server's name. */
  readonly message: string;
  readonly problem?: SettingProblem | undefined;
  readonly cause?: unknown;
  /** The last server for which the connection, or its failed move, has waited in vain. */
  readonly silentServer?: DialTarget | undefined;
}

/** A step of a SASL exchange that the host performs, because the mechanism needs I/O. */
export type LoginStep =
  | { readonly kind: "start"; readonly host: string }
  | { readonly kind: "answered" | "refused"; readonly token: Uint8Array | null };

/** The result of a {@link LoginStep}. `failed` ends the client, while `retry` only ends the connection. */
export type LoginResult =
  | { readonly kind: "send"; readonly token: Uint8Array }
  | { readonly kind: "done" }
  | ({ readonly kind: "failed" | "retry" } & Reason);

/** Everything that can happen to the connection machine. A {@link Call} is a request of the program. */
export type ClientInput =
  | Call
  | { readonly kind: "tick" }
  /** The name that the link is dialling stands for this many servers. */
  | { readonly kind: "resolved"; readonly link: number; readonly servers: number }
  /** The requested link is open: TCP is connected, and any TLS handshake is complete. */
  | { readonly kind: "opened"; readonly link: number }
  /** Bytes, valid during the step only. */
  | { readonly kind: "received"; readonly link: number; readonly bytes: Uint8Array }
  | { readonly kind: "lost"; readonly link: number; readonly failure: LinkFailure }
  /** The link has begun or ceased to move the session to another server. Calls wait meanwhile. */
  | { readonly kind: "moving"; readonly link: number; readonly isMoving: boolean }
  | { readonly kind: "moved"; readonly link: number; readonly server: DialTarget; readonly pauseMs: number }
  | { readonly kind: "login"; readonly link: number; readonly result: LoginResult }
  /** The result of a probe: whether that server is connected to a quorum. */
  | { readonly kind: "probed"; readonly server: DialTarget; readonly isReadWrite: boolean }
  /** The application has cancelled the call. */
  | { readonly kind: "withdrawn"; readonly call: Call; readonly reason: unknown }
  | {
      readonly kind: "unwatched";
      readonly table: WatchTableName;
      readonly path: string;
      readonly watcher: Watcher;
    }
  /** Credentials for this connection and all that follow. */
  | { readonly kind: "auth"; readonly call: Call }
  | { readonly kind: "servers"; readonly servers: readonly ServerAddress[] }
  /** With `keepsSession`, the session stays open so that another client can resume it. */
  | { readonly kind: "close"; readonly keepsSession: boolean };

/** A notification for the application. Watch events and replies are delivered in their order of arrival. */
export type Delivery =
  | Call
  | { readonly kind: "event"; readonly event: WatchEvent | GapEvent; readonly watchers: readonly Watcher[] }
  | { readonly kind: "state"; readonly state: ClientState }
  /** The client has a new session. */
  | { readonly kind: "session" }
  | { readonly kind: "warning"; readonly message: string; readonly fields?: object }
  | {
      readonly kind: "notice";
      readonly message: string;
      readonly fields?: { readonly server: string; readonly problem: SettingProblem };
    };

/** What the host is to do now. */
export interface ClientReady {
  /** The bytes to send on the current link, in one write. */
  readonly output: Uint8Array | null;
  /** Close this link after sending `output`. Its later events are ignored. */
  readonly hangUp: number;
  /** Open a link with this number. */
  readonly dial: { readonly link: number; readonly server: DialTarget } | null;
  /** Send `isro` to this server and report the reply with a `probed` input. */
  readonly probe: DialTarget | null;
  /** Perform this step and report its result with a `login` input. */
  readonly login: { readonly link: number; readonly step: LoginStep } | null;
  readonly deliveries: readonly Delivery[];
}
