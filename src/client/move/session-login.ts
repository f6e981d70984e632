import type { ConnectionTracker } from "./connection-tracker.ts";
import type { MoverLogin } from "./mover-io.ts";
import { REQUEST_HEADER_BYTES, readerAt } from "./watch-effects.ts";

/**
 * Decides whether the *host* of a `SessionMover`, which is our client or the proxy, may log in by SASL on behalf of a
 * session.
 *
 * A SASL exchange cannot be replayed, so after a move the proxy logs in with its own credentials. It may do that only
 * for an application that has itself logged in as the same user. Otherwise any client could gain the proxy's identity
 * by moving (docs/internals/session-moves.md#a-session-gains-no-identity).
 */
export class SessionLogin {
  readonly #login: MoverLogin | undefined;
  readonly #tracker: ConnectionTracker;
  /** The application's accepted login, if the host can repeat it. */
  #matched: { readonly user: string; readonly request: Uint8Array } | undefined;
  /** The user as whom the current server has accepted the host's login. */
  hostUser: string | undefined;

  constructor(login: MoverLogin | undefined, tracker: ConnectionTracker) {
    this.#login = login;
    this.#tracker = tracker;
  }

  /**
   * Whether a move would keep the session's identity. That is so if the application has not begun a login, or if a
   * server has accepted its latest login and the host can repeat that login.
   */
  get allowsMove(): boolean {
    return this.#login?.kind === "repeated" || this.#tracker.loginRequest === this.#matched?.request;
  }

  /** Whether the host's completed login has given the connection another identity than the application's. */
  get isOtherUser(): boolean {
    return this.#matched !== undefined && this.hostUser !== this.#matched.user;
  }

  /** Whether the host logs in on a new connection. */
  isNeeded(isMove: boolean): boolean {
    const kind = this.#login?.kind;
    return kind === "lent" || (isMove && (kind === "repeated" || this.#matched !== undefined));
  }

  /** The server has accepted the application's login. Only one step is ever in flight. @throws JuteError */
  applicationAccepted(user: string): void {
    const request = this.#tracker.loginRequest;
    if (this.#login?.kind !== "matched" || request === undefined || this.#tracker.isPinned) return;
    const token = readerAt(request, REQUEST_HEADER_BYTES).readBuffer();
    if (token !== null && this.#login.matches(user, token)) this.#matched = { user, request };
  }
}
