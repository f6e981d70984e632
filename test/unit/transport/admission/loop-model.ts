import { ConnectionAdmission } from "../../../../src/transport/admission/connection-admission.ts";

/** The processor time of each step in ms, in the proportions of a server with TLS. */
const COSTS = { turn: 0.005, accept: 0.1, close: 0.05, hello: 0.7, finish: 1.3, request: 0.03, output: 0.5 };
export const HANDSHAKE_MS = COSTS.accept + COSTS.hello + COSTS.finish;

export interface Peer {
  readonly atMs: number;
  readonly timeoutMs: number;
  /** From the server's hello until the client's last step. */
  readonly roundTripMs?: number;
  /** A peer that gives up connects again at once. */
  readonly retries?: boolean;
}

interface Socket extends Required<Peer> {
  end: (() => void) | undefined;
  finishAtMs: number;
  isPaused: boolean;
}

/** Every turn reads all sockets, which is only fast if they have one shape in V8. */
function socketOf({ atMs, timeoutMs, roundTripMs = 1, retries = false }: Peer): Socket {
  const finishAtMs = Number.POSITIVE_INFINITY;
  return { atMs, timeoutMs, roundTripMs, retries, end: undefined, finishAtMs, isPaused: false };
}

/** Node's event loop on virtual time: a turn accepts one connection, and reads every socket that is ready. */
export class LoopModel {
  nowMs = 0;
  completed = 0;
  started = 0;
  abandoned = 0;
  longestTurnMs = 0;
  /** The time that the busy clients have had, and their longest wait between two replies. */
  servedMs = 0;
  longestPauseMs = 0;
  #repliedMs = 0;
  #isBusyPaused = false;
  #soon: (() => void)[] = [];
  readonly #kernel: Socket[];
  readonly #sockets = new Set<Socket>();
  readonly #admission = new ConnectionAdmission(
    { soon: (callback) => this.#soon.push(callback), after: () => () => {} },
    (_, isAbandoned) => (isAbandoned ? this.abandoned++ : this.started++),
    () => this.nowMs,
  );
  readonly #busyClients: number;
  readonly #slowness: number;

  /** @param slowness how many times slower than usual the processor is */
  constructor(peers: readonly Peer[], { busyClients = 0, slowness = 1 } = {}) {
    this.#kernel = peers.map(socketOf);
    this.#busyClients = busyClients;
    this.#slowness = slowness;
  }

  runUntil(isDone: (model: this) => boolean): this {
    while (!isDone(this)) {
      if (this.nowMs > 120_000) throw new Error(`only ${this.completed} handshakes have completed`);
      const beganMs = this.nowMs;
      this.#serve();
      for (const socket of this.#sockets) this.#read(socket, beganMs);
      this.#accept(beganMs);
      if (this.#soon.length === 0) this.nowMs++;
      for (const callback of this.#soon.splice(0)) callback();
      this.#spend(COSTS.turn);
      this.longestTurnMs = Math.max(this.longestTurnMs, this.nowMs - beganMs);
    }
    return this;
  }

  #spend(ms: number): number {
    this.nowMs += ms * this.#slowness;
    return ms * this.#slowness;
  }

  #serve(): void {
    if (this.#busyClients === 0 || this.#isBusyPaused) return;
    this.servedMs += this.#spend(this.#busyClients * COSTS.request);
    this.#admission.outputTimer.soon(() => {
      this.#spend(COSTS.output);
      this.longestPauseMs = Math.max(this.longestPauseMs, this.nowMs - this.#repliedMs);
      this.#repliedMs = this.nowMs;
    });
    this.#isBusyPaused = this.#admission.round !== undefined;
    this.#admission.round?.atEnd(() => (this.#isBusyPaused = false));
  }

  #accept(polledMs: number): void {
    if (!(this.#kernel.length > 0 && this.#kernel[0]!.atMs <= polledMs)) return;
    this.#sockets.add(this.#kernel.shift()!);
    this.#spend(COSTS.accept);
    this.#admission.accepted();
  }

  #read(socket: Socket, polledMs: number): void {
    if (socket.isPaused) return;
    if (socket.end === undefined) {
      const start = () => {
        this.#spend(COSTS.hello);
        socket.finishAtMs = this.nowMs + socket.roundTripMs;
      };
      socket.end = this.#admission.enqueue({
        kind: "tls",
        start,
        setReading: (isOn) => (socket.isPaused = !isOn),
      });
      return;
    }
    const { atMs, timeoutMs, retries, finishAtMs } = socket;
    const hasGone = polledMs >= atMs + timeoutMs;
    if (!hasGone && polledMs < finishAtMs) return;
    this.#spend(hasGone ? COSTS.close : COSTS.finish);
    this.#sockets.delete(socket);
    socket.end();
    if (!hasGone) this.completed++;
    else if (retries) this.#kernel.push(socketOf({ atMs: atMs + timeoutMs, timeoutMs, retries }));
  }
}
