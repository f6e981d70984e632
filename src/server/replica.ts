import type { Clock, Instant, Timer } from "../base/ports.ts";
import { OUTPUT_BYTES_LARGE } from "../core/pipeline/replies/outbox.ts";
import type { ConnectionOutput, Input, LogEntry, NextTurn, Ready, Tick } from "../core/ready.ts";

/** The state machine that the host drives: a standalone `ServerMachine`, or the `Peer` of an ensemble member. */
export interface Machine<In = Input, Out extends Ready = Ready> {
  step(input: In | NextTurn | Tick, now: Instant): void;
  takeReady(): Out;
  /** Returns the buffer of a sent output to the machine, for reuse. */
  reuse(output: ConnectionOutput): void;
  /** The monotonic time in ms at which the next tick is due, or Infinity if there is no deadline. */
  readonly nextDeadline: number;
}

/** The functions that perform the I/O of a `Ready`. Each returns at once, and none may throw. */
export interface IoHandlers<Out extends Ready = Ready> {
  append(entries: readonly LogEntry[]): void;
  /** Performs the parts of a Ready that only an ensemble member has. */
  readonly performMember?: ((ready: Out) => void) | undefined;
  /**
   * Returns true if the buffer can be reused. That is the usual case, because the operating system copies it at once.
   */
  send(output: ConnectionOutput): boolean;
  /** May call back when a buffer that {@link send} has kept is free. Collecting large ones would pause the server. */
  whenReleased?(connection: number, callback: () => void): void;
  pauseReading(connection: number): void;
  resumeReading(connection: number): void;
  /** Sends an `outputTaken` to the machine when everything sent so far on the connection has left. */
  reportTaken(connection: number): void;
  report(event: Ready["events"][number]): void;
}

/** The interval at which a long turn calls {@link ReplicaOptions.busy}, and how many inputs pass between two checks. */
const BUSY_MS = 100;
const INPUTS_PER_BUSY_CHECK = 32;

/** Called after each turn with its number of inputs, the times spent in the machine and on its I/O, and its end. */
export type TurnObserver = (inputCount: number, stepMs: number, performMs: number, nowMs: number) => void;

export interface ReplicaOptions<In = Input, Out extends Ready = Ready> {
  readonly machine: Machine<In, Out>;
  readonly clock: Clock;
  readonly timer: Timer;
  readonly handlers: IoHandlers<Out>;
  /** The machine has thrown: it must not be used any more. Called once. */
  readonly failed: (error: unknown) => void;
  readonly observe: TurnObserver;
  /** Called with the delay of each tick. A long delay means that the process did not run. */
  readonly late?: (delayMs: number) => void;
  /** Called repeatedly during a long turn, whose output has not been performed yet. It must not step the machine. */
  readonly busy?: () => void;
  /** Whether `timer` may defer the end of a turn, which then has several reads of one socket. */
  readonly isDeferring?: () => boolean;
}

/**
 * The host loop. It gives each input to the machine as it arrives, and performs the resulting I/O once per event-loop
 * turn. So each connection gets one socket write, and all txns of a turn go to the log together (ARCHITECTURE.md).
 */
export class Replica<In = Input, Out extends Ready = Ready> {
  readonly #machine: Machine<In, Out>;
  readonly #clock: Clock;
  readonly #timer: Timer;
  readonly #handlers: IoHandlers<Out>;
  readonly #options: ReplicaOptions<In, Out>;
  readonly #busy: (() => void) | undefined;
  readonly #turn = (): void => this.#endTurn();
  #now: Instant | undefined;
  /** The client connection or quorum link of the latest input, if it had one. */
  #connection: number | undefined;
  #link: number | undefined;
  #beganMs = 0;
  #busyAtMs = 0;
  #inputCount = 0;
  #isTurnDue = false;
  #isStopped = false;
  #tickAt = Number.POSITIVE_INFINITY;
  #cancelTick: (() => void) | undefined;

  constructor(options: ReplicaOptions<In, Out>) {
    this.#machine = options.machine;
    this.#clock = options.clock;
    this.#timer = options.timer;
    this.#handlers = options.handlers;
    this.#options = options;
    this.#busy = options.busy;
  }

  /** Sends the first tick, which starts the machine's timers. Call it once, before the first input. */
  start(): void {
    this.step({ kind: "tick" });
  }

  /** Passes an input to the machine. Its output is performed at the end of the turn. */
  step(input: In | NextTurn | Tick): void {
    if (this.#isStopped) return;
    // A reading costs as much as decoding a small request, so consecutive inputs of one socket share it. Another
    // socket's request may have been sent after that reading, and its txn must not get an earlier time.
    const { connection, link } = input as { readonly connection?: number; readonly link?: number };
    if (
      this.#now === undefined ||
      connection !== this.#connection ||
      link !== this.#link ||
      this.#options.isDeferring?.()
    )
      this.#now = this.#clock.now();
    this.#connection = connection;
    this.#link = link;
    if (this.#inputCount === 0) this.#busyAtMs = (this.#beganMs = this.#now.elapsedMs) + BUSY_MS;
    if (++this.#inputCount % INPUTS_PER_BUSY_CHECK === 0 && this.#busy !== undefined)
      this.#checkBusy(this.#clock.now().elapsedMs);
    else this.#checkBusy(this.#now.elapsedMs);
    try {
      this.#machine.step(input, this.#now);
    } catch (error) {
      this.#fail(error);
      return;
    }
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    this.#timer.soon(this.#turn);
  }

  /** Stops passing inputs to the machine, and discards any output that has not been performed yet. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelTick?.();
  }

  #checkBusy(nowMs: number): void {
    if (nowMs < this.#busyAtMs) return;
    this.#busyAtMs = nowMs + BUSY_MS;
    this.#busy?.();
  }

  #endTurn(): void {
    this.#isTurnDue = false;
    if (this.#isStopped) return;
    const inputCount = this.#inputCount;
    const beganMs = this.#beganMs;
    const steppedMs = this.#clock.now().elapsedMs;
    this.#inputCount = 0;
    this.#now = undefined;
    try {
      this.#perform(this.#machine.takeReady());
    } catch (error) {
      this.#fail(error);
      return;
    }
    // A resumed connection may have begun the next turn, but its next read comes later.
    this.#now = undefined;
    const doneMs = this.#clock.now().elapsedMs;
    this.#options.observe(inputCount, steppedMs - beganMs, doneMs - steppedMs, doneMs);
    this.#armTick(doneMs);
  }

  #perform(ready: Out): void {
    const handlers = this.#handlers;
    // Packets for other servers go first, because their replies take longest.
    handlers.performMember?.(ready);
    if (ready.append.length > 0) handlers.append(ready.append);
    // A small reply should not wait for the write of a large one.
    for (const output of ready.output) if (output.bytes.length < OUTPUT_BYTES_LARGE) this.#send(output);
    for (const output of ready.output) if (output.bytes.length >= OUTPUT_BYTES_LARGE) this.#send(output);
    for (const connection of ready.pauseReading) handlers.pauseReading(connection);
    for (const event of ready.events) handlers.report(event);
    // These come last because they can step the machine at once, which begins the next turn.
    for (const connection of ready.reportTaken) handlers.reportTaken(connection);
    if (ready.wantsTurn) this.step({ kind: "nextTurn" });
    for (const connection of ready.resumeReading) handlers.resumeReading(connection);
  }

  #send(output: ConnectionOutput): void {
    if (this.#handlers.send(output)) this.#machine.reuse(output);
    else this.#handlers.whenReleased?.(output.connection, () => this.#machine.reuse(output));
  }

  /**
   * Arms the timer for the machine's next deadline. If the deadline becomes later, the timer stays: an early tick is
   * cheaper than a new timer in every turn. The tick runs after pending socket reads. Otherwise, after a stall of this
   * process, a session could expire while its ping is waiting in the socket.
   */
  #armTick(nowMs: number): void {
    const deadline = this.#machine.nextDeadline;
    if (deadline >= this.#tickAt) return;
    this.#cancelTick?.();
    this.#tickAt = deadline;
    const delayMs = Math.max(0, deadline - nowMs);
    this.#cancelTick = this.#timer.after(delayMs, () => {
      this.#options.late?.(this.#clock.now().elapsedMs - nowMs - delayMs);
      this.#timer.soon(() => {
        this.#tickAt = Number.POSITIVE_INFINITY;
        this.step({ kind: "tick" });
      });
    });
  }

  #fail(error: unknown): void {
    this.stop();
    this.#options.failed(error);
  }
}
