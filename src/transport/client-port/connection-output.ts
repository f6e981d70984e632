import { USES_NODE_INTERNALS } from "../../base/node-internals.ts";
import { OUTPUT_BYTES_SMALL, type OutputStatus } from "../../protocol/flow-control.ts";
import { UNCOUNTED_BYTES_MAX } from "./backlog-budget.ts";
import type { ClientSocket } from "./client-socket.ts";

/**
 * How many large outputs may wait behind earlier output without being copied. Copies of megabytes would cause a full
 * garbage collection several times a second. The limit is needed because their memory is released only by a `drain`.
 */
export const UNCOPIED_OUTPUTS_MAX = 4;

/** A ConnectResponse with the first notices for a session that can move. */
const HANDSHAKE_BYTES_MAX = 256;

/** Where the output was at one check. */
interface Sample {
  /** What waits in this process. */
  readonly queuedBytes: number;
  /** What has left that queue since the connection began. */
  readonly writtenBytes: number;
  /** What the kernel holds of that. It was read earlier, so it may lack the latest writes. */
  readonly kernelBytes: number;
}

/** Writes to a client's socket, and follows how far the output has got. */
export class ConnectionOutput {
  readonly #socket: ClientSocket;
  #sentBytes = 0;
  /** The large outputs that were queued behind earlier output since the last `drain`. */
  #largeQueued = 0;
  /** The consecutive checks that have found the same write unfinished. */
  #checksOfWrite = 0;
  #sample: Sample | undefined;
  /** The most that can have been acknowledged at the last sign of progress. */
  #acknowledgedBytesMax = 0;

  constructor(socket: ClientSocket) {
    this.#socket = socket;
  }

  get hasBegun(): boolean {
    return this.#sentBytes > 0;
  }

  /** Whether the client has had little more than the reply to its handshake. */
  get isAtStart(): boolean {
    return this.#sentBytes <= HANDSHAKE_BYTES_MAX;
  }

  /** Whether enough has been sent that some of it may wait in the kernel. */
  get mayLag(): boolean {
    return this.#sentBytes > OUTPUT_BYTES_SMALL;
  }

  /** Writes whole frames, and returns whether their memory may be reused at once. */
  write(bytes: Uint8Array): boolean {
    if (bytes.length === 0) return true;
    const socket = this.#socket;
    const copiesWrites = socket.copiesWrites === true;
    const isCopied =
      !copiesWrites && (!USES_NODE_INTERNALS || (socket.writableLength > 0 && !this.#takesUncopied(bytes)));
    this.#sentBytes += bytes.length;
    socket.write(isCopied ? new Uint8Array(bytes) : bytes);
    return isCopied || copiesWrites || socket.writableLength === 0 || socket.hasCopiedRest === true;
  }

  #takesUncopied({ length }: Uint8Array): boolean {
    return length > UNCOUNTED_BYTES_MAX && this.#largeQueued++ < UNCOPIED_OUTPUTS_MAX;
  }

  /** Writes any bytes. A promise says when the next ones should come, or that the connection is gone. */
  writePart(bytes: Uint8Array): Promise<void> | undefined {
    const socket = this.#socket;
    this.#sentBytes += bytes.length;
    if (socket.writeUnframed?.(bytes) ?? socket.write(bytes)) return undefined;
    return new Promise((resolve) => {
      const done = (): void => {
        socket.off("drain", done).off("close", done);
        resolve();
      };
      socket.on("drain", done).on("close", done);
    });
  }

  drained(): void {
    this.#largeQueued = 0;
  }

  /** Compares the output with the previous call. Only acknowledgements empty the kernel's buffer, or make room there. */
  check(kernelBytes: number): OutputStatus {
    const queuedBytes = this.#socket.writableLength;
    const before = this.#sample;
    const now = (this.#sample = { kernelBytes, queuedBytes, writtenBytes: this.#sentBytes - queuedBytes });
    this.#checksOfWrite = before !== undefined && isSameWrite(before, now) ? this.#checksOfWrite + 1 : 0;
    const isMoving =
      before !== undefined &&
      (kernelBytes < before.kernelBytes ||
        this.#hasBlockedWriteContinued(before, now) ||
        (this.#wasQueueBlocked(before) && hasQueueAdvanced(before, now)) ||
        this.#isOlderOutputAcknowledged(before, now));
    if (isMoving || before === undefined) this.#acknowledgedBytesMax = acknowledgedBytesMax(now);
    return { pendingBytes: kernelBytes + queuedBytes, isMoving };
  }

  /**
   * Whether the queue waited for the kernel. A short queue of an I/O thread waits only for the thread's report, and
   * the kernel may have it already, so its end would pass for a dead client's acknowledgement.
   */
  #wasQueueBlocked({ queuedBytes }: Sample): boolean {
    const isOnThread = this.#socket.afterReads !== undefined;
    return queuedBytes > (isOnThread ? UNCOUNTED_BYTES_MAX : OUTPUT_BYTES_SMALL);
  }

  /** A write that has filled the buffer continues only after acknowledgements, which the samples can miss. */
  #hasBlockedWriteContinued(before: Sample, now: Sample): boolean {
    return this.#checksOfWrite > 1 && now.kernelBytes > before.kernelBytes;
  }

  /** New output can hide the acknowledgements. Later writes do not count, because `kernelBytes` may lack them. */
  #isOlderOutputAcknowledged(before: Sample, now: Sample): boolean {
    const acknowledgedBytesMin = before.writtenBytes - now.kernelBytes;
    return takesWrites(before, now) && acknowledgedBytesMin > this.#acknowledgedBytesMax;
  }

  /** Call it when the client sends something. Progress from before that is no later sign of life. */
  forgetCheck(): void {
    this.#sample = undefined;
  }
}

function acknowledgedBytesMax({ writtenBytes, kernelBytes }: Sample): number {
  return writtenBytes - kernelBytes;
}

function isSameWrite(before: Sample, now: Sample): boolean {
  const isUnchanged = now.queuedBytes === before.queuedBytes && now.writtenBytes === before.writtenBytes;
  return isUnchanged && now.queuedBytes > OUTPUT_BYTES_SMALL;
}

/** Whether more has left the queue than the kernel's buffer has gained. */
function hasQueueAdvanced(before: Sample, now: Sample): boolean {
  // The queue of an I/O thread omits the latest small writes, so those look written although it is stuck.
  const uncertainBytes = now.queuedBytes === before.queuedBytes ? UNCOUNTED_BYTES_MAX : 0;
  return acknowledgedBytesMax(now) - acknowledgedBytesMax(before) > uncertainBytes;
}

/** Whether the kernel's buffer has room. Behind a full one, an I/O thread reports its first queued bytes as written. */
function takesWrites(before: Sample, { kernelBytes }: Sample): boolean {
  return kernelBytes > before.kernelBytes || (kernelBytes > 0 && kernelBytes <= OUTPUT_BYTES_SMALL);
}
