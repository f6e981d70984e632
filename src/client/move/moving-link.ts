import type { SessionId } from "../../protocol/session-id.ts";
import type { ClientLink, ClientLinkHandler, ClientPorts, ExternalLogin } from "../client-ports.ts";
import type { LinkFailure, LoginResult, LoginStep } from "../machine/ready.ts";
import type { DialTarget } from "../machine/server-list.ts";
import { HedgedLink } from "./hedged-link.ts";
import type { MoverLogin, MoverOptions, MoverReady } from "./mover-io.ts";
import { ServerProbes } from "./server-probes.ts";
import { SessionMover } from "./session-mover.ts";

const NEVER = Number.POSITIVE_INFINITY;

export interface MovingLinkOptions extends MoverOptions {
  /**
   * `start` is called for each SASL login. The link never closes what `start` returns, so several links can share it.
   */
  readonly login?: (MoverLogin & { start(): ExternalLogin }) | undefined;
  /** Whether the application asks for a new session, which can be requested from several servers at once. */
  readonly isNewSession?: boolean | undefined;
  /** Whether the host has stopped reading from the server, for back pressure. */
  readonly isReadingPaused?: (() => boolean) | undefined;
}

export interface MovingLinkHandler<Link = ClientLink> extends ClientLinkHandler {
  /** The session uses this connection from now on, or attempts to. */
  using?(server: DialTarget, link: Link): void;
  /** The link has begun or ceased to hold back new requests for a move. */
  moving?(isMoving: boolean): void;
  /** The server that was dialled last has not taken the session. */
  attemptFailed?(failure: LinkFailure): void;
  /** The session has continued on `server`. */
  moved?(server: DialTarget, pauseMs: number): void;
}

export interface MovingLinkPorts<Link> extends Pick<ClientPorts, "clock" | "timer"> {
  readonly dial: (server: DialTarget, handler: ClientLinkHandler) => Link;
}

/**
 * A connection that outlasts its server. The {@link SessionMover} decides when the session moves to another server, and
 * this class performs the mover's I/O. To our client and to the proxy it looks like an ordinary link, which reports
 * `closed` only if the session cannot move.
 */
export class MovingLink<Link extends ClientLink = ClientLink> implements ClientLink {
  readonly #options: MovingLinkOptions;
  readonly #ports: MovingLinkPorts<Link>;
  readonly #handler: MovingLinkHandler<Link>;
  readonly #mover: SessionMover;
  #link: ClientLink | undefined;
  /** The connection that the session has left, while it is kept open. */
  #previous: ClientLink | undefined;
  #probes: ServerProbes<Link> | undefined;
  #login: ExternalLogin | undefined;
  #hasOpened = false;
  #isClosed = false;
  #isMoving = false;
  #isPerforming = false;
  /** Whether the mover may have work that `#perform` has yet to do. */
  #isDue = false;
  /** Whether bytes bypass the mover, because the server offers no moves. */
  #isTransparent = false;
  #tickAtMs = NEVER;
  #cancelTick: (() => void) | undefined;

  constructor(options: MovingLinkOptions, ports: MovingLinkPorts<Link>, handler: MovingLinkHandler<Link>) {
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
    if (this.#isTransparent) {
      this.#link!.write(bytes);
      return;
    }
    this.#mover.fromApplication(bytes, this.#nowMs);
    this.#perform();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTick?.();
    this.#hangUp();
    this.#closePrevious();
    this.#closeProbes();
  }

  get #nowMs(): number {
    return this.#ports.clock.now().elapsedMs;
  }

  #hangUp(): void {
    this.#link?.close();
    this.#link = undefined;
  }

  #closePrevious(): void {
    this.#previous?.close();
    this.#previous = undefined;
  }

  #closeProbes(): void {
    this.#probes?.close();
    this.#probes = undefined;
  }

  /**
   * Performs the work that the mover has collected. The handler may write or close from its callbacks, which calls this
   * method again. That inner call only leaves a mark, so that its work is performed after the work that came first.
   */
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
    if (this.#isClosed) return;
    this.#isTransparent = this.#mover.isPiping;
    this.#armTick();
  }

  #performReady(): void {
    const { failed, hangsUp, dial, probes, toServer, toApplication, login, moved, ended } =
      this.#mover.takeReady();
    const handler = this.#handler;
    const { keepsPrevious } = this.#mover;
    if (failed !== undefined) handler.attemptFailed?.(failed);
    // One input can complete a move and begin the next. The connection that the completed move has left is closed then,
    // although `keepsPrevious` is true again.
    if (!keepsPrevious || moved !== undefined) this.#closePrevious();
    if (keepsPrevious && this.#previous === undefined) [this.#previous, this.#link] = [this.#link, undefined];
    if (hangsUp) this.#hangUp();
    if (dial !== undefined) this.#dial(dial);
    if (this.#probes !== undefined && !this.#mover.isProbing) this.#closeProbes();
    if (probes !== undefined) this.#probe(probes);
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
    const handler: ClientLinkHandler = {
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
        if (link !== this.#link) return;
        if (this.#isTransparent) return this.#handler.received(bytes);
        this.#mover.fromServer(bytes, this.#nowMs);
        this.#perform();
      },
      closed: (failure) => {
        if (link === this.#previous) this.#mover.previousLost(this.#nowMs);
        else this.#mover.lost(failure, this.#nowMs);
        this.#perform();
      },
    };
    const probed = this.#probes?.take(server, handler);
    const hedged =
      this.#options.isNewSession && !this.#mover.isMoving ? this.#hedge(server, handler) : undefined;
    const first = probed ?? hedged?.first ?? this.#ports.dial(server, handler);
    const link: ClientLink = (this.#link = hedged ?? first);
    this.#handler.using?.(server, first);
    // The connection of a probe is open already, so the mover would get no `opened` from it.
    if (probed !== undefined) handler.opened();
  }

  /** Opens a link that also asks other servers for the new session if `first` is slow to reply. */
  #hedge(first: DialTarget, handler: ClientLinkHandler): HedgedLink<Link> {
    const { timer } = this.#ports;
    const dial = this.#ports.dial.bind(this.#ports);
    const replaced = (server: DialTarget, link: Link): void => {
      this.#mover.redirected(server);
      this.#handler.attemptFailed?.({ kind: "timeout", message: "did not answer in time" });
      this.#handler.using?.(server, link);
    };
    return new HedgedLink(first, { timer, dial, servers: this.#options.servers, replaced }, handler);
  }

  #probe(probes: NonNullable<MoverReady["probes"]>): void {
    this.#probes ??= new ServerProbes(this.#ports.dial.bind(this.#ports), {
      isUseful: (server, journalStart) => this.#mover.probeAccepted(server, journalStart, this.#nowMs),
      settled: () => this.#perform(),
    });
    this.#probes.send(probes, this.#nowMs);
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
      if (this.#options.isReadingPaused?.() === true) this.#mover.readingPaused(this.#nowMs);
      this.#mover.tick(this.#nowMs);
      this.#perform();
    });
  }
}
