import type { SessionId } from "../../protocol/session-id.ts";
import type { ClientLink, ClientLinkHandler, ClientPorts, ExternalLogin } from "../client-ports.ts";
import type { LoginResult, LoginStep } from "../machine/ready.ts";
import type { DialTarget } from "../machine/server-list.ts";
import type { MoverOptions } from "./mover-io.ts";
import { SessionMover } from "./session-mover.ts";

const NEVER = Number.POSITIVE_INFINITY;

export interface MovingLinkOptions extends MoverOptions {
  /** `start` is called for each login. The caller closes what it returns, so that it can be shared. */
  readonly login?: { readonly onFirst: boolean; start(): ExternalLogin } | undefined;
}

export interface MovingLinkHandler extends ClientLinkHandler {
  /** The link has begun or ceased to hold back new requests for a move. */
  moving?(isMoving: boolean): void;
  /** The session has continued on `server`. */
  moved?(server: DialTarget, pauseMs: number): void;
}

export type MovingLinkPorts = Pick<ClientPorts, "clock" | "timer" | "dial">;

/**
 * A connection that outlasts its server. It drives a {@link SessionMover}, and looks like an ordinary link to the
 * client and to the proxy. `closed` is reported only if the session cannot move.
 */
export class MovingLink implements ClientLink {
  readonly #options: MovingLinkOptions;
  readonly #ports: MovingLinkPorts;
  readonly #handler: MovingLinkHandler;
  readonly #mover: SessionMover;
  #link: ClientLink | undefined;
  #login: ExternalLogin | undefined;
  #hasOpened = false;
  #isClosed = false;
  #isMoving = false;
  #isPerforming = false;
  #isDue = false;
  #tickAtMs = NEVER;
  #cancelTick: (() => void) | undefined;

  constructor(options: MovingLinkOptions, ports: MovingLinkPorts, handler: MovingLinkHandler) {
    this.#options = options;
    this.#ports = ports;
    this.#handler = handler;
    this.#mover = new SessionMover(options);
    this.#perform();
  }

  /** The current server. It is undefined before the handshake is complete, and during a move. */
  get server(): DialTarget | undefined {
    return this.#mover.server;
  }

  get sessionId(): SessionId | undefined {
    return this.#mover.sessionId;
  }

  /** Whether the first server has offered moves. It is undefined until that server has granted a session. */
  get isOffered(): boolean | undefined {
    return this.#mover.isOffered;
  }

  get isMovable(): boolean {
    return !this.#isClosed && this.#mover.isMovable;
  }

  /** The size of the requests that the link keeps. */
  get bufferedBytes(): number {
    return this.#mover.bufferedBytes;
  }

  /** Takes bytes of the application, which must not be modified afterwards. */
  write(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.#mover.fromApplication(bytes, this.#nowMs);
    this.#perform();
  }

  /** Moves to `server` as soon as no request is in flight. Returns false, and stays, if the session cannot move. */
  moveTo(server: DialTarget): boolean {
    if (this.#isClosed || !this.#mover.moveTo(server, this.#nowMs)) return false;
    this.#perform();
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTick?.();
    this.#hangUp();
  }

  get #nowMs(): number {
    return this.#ports.clock.now().elapsedMs;
  }

  #hangUp(): void {
    this.#link?.close();
    this.#link = undefined;
  }

  /** The handler may write or close from its callbacks, so such effects wait for those that came first. */
  #perform(): void {
    this.#isDue = true;
    if (this.#isPerforming) return;
    this.#isPerforming = true;
    try {
      while (this.#isDue && !this.#isClosed) {
        this.#isDue = false;
        this.#performReady();
      }
    } finally {
      this.#isPerforming = false;
    }
    if (!this.#isClosed) this.#armTick();
  }

  #performReady(): void {
    const { hangsUp, dial, toServer, toApplication, login, moved, ended } = this.#mover.takeReady();
    const handler = this.#handler;
    if (hangsUp) this.#hangUp();
    if (dial !== undefined) this.#dial(dial);
    for (const bytes of toServer) this.#link?.write(bytes);
    if (this.#mover.isMoving && !this.#isMoving) handler.moving?.((this.#isMoving = true));
    for (const bytes of toApplication) if (!this.#isClosed) handler.received(bytes);
    if (this.#isClosed) return;
    if (ended !== undefined) {
      this.close();
      handler.closed(ended);
      return;
    }
    if (moved !== undefined) handler.moved?.(moved.server, moved.pauseMs);
    if (!this.#mover.isMoving && this.#isMoving) handler.moving?.((this.#isMoving = false));
    if (login !== undefined && !this.#isClosed) this.#logIn(login);
  }

  #dial(server: DialTarget): void {
    const isFirst = server === this.#options.server && !this.#hasOpened;
    this.#link = this.#ports.dial(server, {
      resolved: (servers) => {
        if (isFirst) this.#handler.resolved?.(servers);
      },
      opened: () => {
        this.#mover.opened(this.#nowMs);
        this.#perform();
        if (this.#hasOpened) return;
        this.#hasOpened = true;
        this.#handler.opened();
      },
      received: (bytes) => {
        this.#mover.fromServer(bytes, this.#nowMs);
        this.#perform();
      },
      closed: (failure) => {
        this.#mover.lost(failure, this.#nowMs);
        this.#perform();
      },
    });
  }

  #logIn(step: LoginStep): void {
    const link = this.#link;
    const stepped = (result: LoginResult): void => {
      if (link !== this.#link) return;
      this.#mover.loginStepped(result, this.#nowMs);
      this.#perform();
    };
    if (step.kind === "start") this.#login = this.#options.login!.start();
    const next = this.#login!.step(step);
    if ("kind" in next) stepped(next);
    else void next.then(stepped);
  }

  /** The timer is kept when the deadline moves later, because an early tick costs less than a timer per request. */
  #armTick(): void {
    const atMs = this.#mover.nextDeadline;
    if (atMs >= this.#tickAtMs) return;
    this.#cancelTick?.();
    this.#tickAtMs = atMs;
    this.#cancelTick = this.#ports.timer.after(Math.max(0, Math.ceil(atMs - this.#nowMs)), () => {
      this.#tickAtMs = NEVER;
      this.#cancelTick = undefined;
      this.#mover.tick(this.#nowMs);
      this.#perform();
    });
  }
}
