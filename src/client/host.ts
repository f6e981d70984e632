import type { ClientLink, ClientPorts } from "./client-ports.ts";
import { Deliverer } from "./deliverer.ts";
import type { ClientMachine } from "./machine/client-machine.ts";
import type { ClientInput, Delivery, LoginStep } from "./machine/ready.ts";
import type { DialTarget } from "./machine/server-list.ts";
import { SessionLinks } from "./move/session-links.ts";
import type { ClientState, GapEvent, WatchEvent } from "./types.ts";

/** How long a server may take to respond to `isro`. */
const PROBE_MS = 5_000;

/** Is notified when the client's state or session changes. */
export interface HostObserver {
  state(state: ClientState): void;
  session(): void;
}

/**
 * Drives the client's state machine. The requests of one event-loop turn are sent in one or two writes. Incoming
 * data is processed and delivered immediately. A single timer covers the machine's next deadline.
 */
export class Host {
  readonly #machine: ClientMachine;
  readonly #ports: ClientPorts;
  readonly #observer: HostObserver;
  readonly #deliverer: Deliverer;
  readonly #links: SessionLinks;
  readonly #turn = (): void => this.#endTurn();
  #link: ClientLink | undefined;
  #linkNumber = 0;
  #isTurnDue = false;
  /** Whether the last step delivered exactly one thing, as it does for a program that awaits each call. */
  #isSequential = false;
  /** The last time that was read in this turn, or -1. */
  #nowMs = -1;
  #tickAtMs = Number.POSITIVE_INFINITY;
  #cancelTick: (() => void) | undefined;
  /** Cancels the running probe. */
  #endProbe: (() => void) | undefined;

  constructor(machine: ClientMachine, ports: ClientPorts, chroot: string, observer: HostObserver) {
    this.#deliverer = new Deliverer(chroot);
    this.#links = new SessionLinks(machine, ports);
    this.#machine = machine;
    this.#ports = ports;
    this.#observer = observer;
  }

  /** The monotonic time in milliseconds. The application may have blocked since its last call in this turn. */
  get nowMs(): number {
    this.#nowMs = this.#ports.clock.now().elapsedMs;
    this.#endTurnSoon();
    return this.#nowMs;
  }

  /** Takes an input from the application. Its effects are performed at the end of this turn. */
  step(input: ClientInput): void {
    this.#machine.step(input, this.#nowMs < 0 ? this.nowMs : this.#nowMs);
  }

  #endTurnSoon(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    // A microtask saves a sequential caller about 5 % of its CPU time. Calls that come later in the turn share a write.
    if (this.#isSequential && this.#ports.microtask !== undefined) this.#ports.microtask(this.#turn);
    else this.#ports.timer.soon(this.#turn);
  }

  /** Takes an input from the network, the timer or the login. Its effects are performed immediately. */
  #arrived(input: ClientInput): void {
    this.#machine.step(input, this.#ports.clock.now().elapsedMs);
    this.#perform();
  }

  #endTurn(): void {
    this.#isTurnDue = false;
    this.#perform();
  }

  #perform(): void {
    this.#nowMs = -1;
    const ready = this.#machine.takeReady();
    if (ready.output !== null) this.#link?.write(ready.output);
    if (ready.hangUp !== 0 && ready.hangUp === this.#linkNumber) {
      this.#link?.close();
      this.#link = undefined;
    }
    const { deliveries } = ready;
    this.#isSequential = deliveries.length === 1;
    for (let i = 0; i < deliveries.length; i++) this.#deliver(deliveries[i]!);
    if (ready.dial !== null) this.#dial(ready.dial.link, ready.dial.server);
    if (ready.probe !== null) this.#probe(ready.probe);
    this.#armTick();
    if (ready.login !== null) this.#logIn(ready.login.link, ready.login.step);
  }

  #logIn(link: number, step: LoginStep): void {
    // A listener may have closed the client since the machine requested this step.
    if (this.#machine.endError !== undefined) return;
    const next = this.#ports.login!.step(step);
    if ("kind" in next) this.#arrived({ kind: "login", link, result: next });
    else void next.then((result) => this.#arrived({ kind: "login", link, result }));
  }

  #deliver(delivery: Delivery): void {
    switch (delivery.kind) {
      case "call":
        this.#deliverer.settle(delivery);
        break;
      case "event":
        for (const watcher of delivery.watchers)
          this.#deliverer.notify(watcher as (event: WatchEvent | GapEvent) => void, delivery.event);
        break;
      case "state":
        if (this.#machine.endError !== undefined) this.#ports.login?.close();
        this.#observer.state(delivery.state);
        break;
      case "session":
        this.#observer.session();
        break;
      case "warning":
        this.#ports.log.warn(delivery.fields ?? {}, delivery.message);
        this.#ports.emitWarning?.(delivery.message);
        break;
      case "notice":
        this.#ports.log.info(delivery.fields ?? {}, delivery.message);
        break;
    }
  }

  #dial(link: number, server: DialTarget): void {
    this.#link?.close();
    this.#linkNumber = link;
    this.#link = this.#links.dial(server, {
      resolved: (servers) => this.#arrived({ kind: "resolved", link, servers }),
      opened: () => this.#arrived({ kind: "opened", link }),
      received: (bytes) => this.#arrived({ kind: "received", link, bytes }),
      closed: (failure) => this.#arrived({ kind: "lost", link, failure }),
      moving: (isMoving) => this.#arrived({ kind: "moving", link, isMoving }),
      moved: (to, pauseMs) => this.#arrived({ kind: "moved", link, server: to, pauseMs }),
    });
  }

  /** Sends `isro` on a separate connection. The server responds with `rw`, `ro`, `null` or nothing. */
  #probe(server: DialTarget): void {
    this.#endProbe?.();
    let reply = "";
    const end = (): void => {
      cancel();
      link.close();
      this.#endProbe = undefined;
    };
    const done = (): void => {
      end();
      this.#arrived({ kind: "probed", server, isReadWrite: reply === "rw" });
    };
    const cancel = this.#ports.timer.after(PROBE_MS, done);
    const link = this.#ports.dial(server, {
      opened: () => link.write(ISRO),
      received: (bytes) => {
        reply += String.fromCharCode(...bytes.subarray(0, 16));
        if (reply === "rw") done();
      },
      closed: done,
    });
    this.#endProbe = end;
  }

  /** The timer is kept when the deadline moves later, because an early tick costs less than a new timer per turn. */
  #armTick(): void {
    const atMs = this.#machine.nextDeadline;
    if (atMs === this.#tickAtMs || (atMs > this.#tickAtMs && atMs !== Number.POSITIVE_INFINITY)) return;
    this.#cancelTick?.();
    this.#cancelTick = undefined;
    this.#tickAtMs = atMs;
    if (atMs === Number.POSITIVE_INFINITY) {
      this.#endProbe?.();
      return;
    }
    const nowMs = this.#ports.clock.now().elapsedMs;
    this.#cancelTick = this.#ports.timer.after(Math.max(0, Math.ceil(atMs - nowMs)), () => {
      this.#tickAtMs = Number.POSITIVE_INFINITY;
      this.#cancelTick = undefined;
      this.#arrived({ kind: "tick" });
    });
  }
}

/** The four-letter word, in ASCII. */
const ISRO = Uint8Array.of(0x69, 0x73, 0x72, 0x6f);
