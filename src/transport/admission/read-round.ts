/** New connections get this many times the time that the connected clients have taken, within the bounds below. */
export const ADMISSION_SHARE = 3;
const ADMISSION_MS_MIN = 10;
export const ADMISSION_MS_MAX = 250;

/** The first reads bring the handshake, the login and the watches. They belong to the admission, and wait for no round. */
export const SETUP_READS = 6;

/** The requests that were ready are read in the first turn, and their replies have been sent after the second. */
const SERVING_TURNS = 2;

/**
 * A period in which each connected client is read only once. Busy clients therefore fill only its first turns, and
 * the remaining turns are short. A client that has been quiet, and sends a ping or a request, is served at once.
 */
export class ReadRound {
  readonly #beganMs: number;
  readonly #paused: (() => void)[] = [];
  #turns = 0;
  #endsMs = Number.POSITIVE_INFINITY;

  constructor(nowMs: number) {
    this.#beganMs = nowMs;
  }

  /** Whether the time of the connected clients is still being measured. */
  get isServing(): boolean {
    return this.#turns < SERVING_TURNS;
  }

  /** Calls `resume` when the round ends. */
  atEnd(resume: () => void): void {
    this.#paused.push(resume);
  }

  turnEnded(nowMs: number): void {
    if (++this.#turns !== SERVING_TURNS) return;
    const shareMs = (nowMs - this.#beganMs) * ADMISSION_SHARE;
    this.#endsMs = nowMs + Math.min(Math.max(shareMs, ADMISSION_MS_MIN), ADMISSION_MS_MAX);
  }

  isOver(nowMs: number): boolean {
    return nowMs >= this.#endsMs;
  }

  resumeAll(): void {
    for (const resume of this.#paused.splice(0)) resume();
  }
}
