import { writeSync } from "node:fs";
import { Fifo } from "../../base/fifo.ts";
import * as realTime from "../../base/real-time.ts";
import { pause } from "../print/output.ts";

/** The maximum number of bytes buffered for a slow reader. */
export const WAITING_BYTES_MAX = 1024 * 1024;
/** The delay before retrying a write that would have blocked. */
const PAUSE_MS = 10;
/** At exit, `flush` gives up after this many pauses without progress, which is one second in total. */
const PAUSES_MAX = 100;

/** The system calls that {@link LogOutput} uses. */
export interface LogSystem {
  /** Like `fs.writeSync`. Throws EAGAIN if the write would block. */
  write(bytes: Uint8Array): number;
  /** Schedules a callback without keeping the process alive. */
  later(call: () => void): void;
  /** Blocks the thread for {@link PAUSE_MS}. */
  pause(): void;
}

/**
 * The destination of a server's log. Lines are written synchronously, so that they survive a sudden exit. The server
 * has a single thread and must not block on a slow reader, so lines that cannot be written yet are buffered.
 */
export class LogOutput {
  readonly #system: LogSystem;
  readonly #waiting = new Fifo<Uint8Array>();
  #waitingBytes = 0;
  #sentOfFirst = 0;
  /** Set on overflow and cleared once the buffer is half empty, so that the log has one gap instead of many. */
  #isFull = false;
  #isSendingLater = false;

  constructor(system: LogSystem) {
    this.#system = system;
  }

  get isBusy(): boolean {
    return this.#waitingBytes > 0;
  }

  /**
   * Writes or buffers a line.
   * @throws Error if the line is lost because the disk or the buffer is full
   */
  write(line: string): void {
    const bytes = Buffer.from(line);
    if (this.#waitingBytes > 0) this.#send();
    if (this.#waitingBytes + bytes.length > WAITING_BYTES_MAX) this.#isFull = true;
    if (this.#isFull) throw new Error("the reader of the log has closed it");
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    this.#send();
  }

  /** Writes the buffered lines before the process exits, blocking for as long as the reader makes progress. */
  flush(): void {
    for (let pauses = 0; this.#waitingBytes > 0 && pauses < PAUSES_MAX; pauses++) {
      const before = this.#waitingBytes;
      this.#send();
      if (this.#waitingBytes < before) pauses = 0;
      else this.#system.pause();
    }
  }

  /**
   * Writes as much of the buffer as possible without blocking.
   * @throws Error for any write error except EAGAIN and EPIPE
   */
  #send(): void {
    for (let next = this.#waiting.peek(); next !== undefined; next = this.#waiting.peek()) {
      const rest = next.subarray(this.#sentOfFirst);
      try {
        this.#sent(this.#system.write(rest), rest.length);
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        if (code === "EAGAIN") {
          this.#sendLater();
          return;
        }
        this.#sent(rest.length, rest.length);
        // EPIPE means that the reader has closed the pipe, so there is nowhere to report the loss.
        if (code !== "EPIPE") throw error;
      }
    }
  }

  #sent(count: number, rest: number): void {
    this.#waitingBytes -= count;
    this.#sentOfFirst = count === rest ? 0 : this.#sentOfFirst + count;
    if (count === rest) this.#waiting.shift();
    if (this.#waitingBytes <= WAITING_BYTES_MAX / 2) this.#isFull = false;
  }

  #sendLater(): void {
    if (this.#isSendingLater) return;
    this.#isSendingLater = true;
    this.#system.later(() => {
      this.#isSendingLater = false;
      try {
        this.#send();
      } catch {
        // The next `write` will hit the same error, and its caller counts that line as lost.
      }
    });
  }
}

/** Returns standard output or standard error, switched to non-blocking mode. */
export function standardStream(descriptor: 1 | 2): LogSystem {
  const stream = descriptor === 1 ? process.stdout : process.stderr;
  // Node already opens pipes and sockets as non-blocking. A terminal, which Ctrl-S can pause, needs this internal call.
  // The set-blocking package uses the same one.
  const { _handle } = stream as { _handle?: { setBlocking?: (isBlocking: boolean) => void } };
  _handle?.setBlocking?.(false);
  return {
    write: (bytes) => writeSync(descriptor, bytes),
    later: (call) => void realTime.setTimeout(call, PAUSE_MS).unref(),
    pause: () => pause(PAUSE_MS),
  };
}
