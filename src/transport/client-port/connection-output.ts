import { USES_NODE_INTERNALS } from "../../base/node-internals.ts";
import { OUTPUT_BYTES_SMALL, type OutputStatus } from "../../protocol/flow-control.ts";
import { UNCOUNTED_BYTES_MAX } from "./backlog-budget.ts";
import type { ClientSocket } from "./client-socket.ts";
import { mainBodyOf, type SharedReplies, type SharedReply } from "./shared-replies.ts";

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
  readonly #replies: SharedReplies | undefined;
  /** The shared replies that the socket holds until its next `drain`. */
  #held: SharedReply[] | undefined;
  /** The reply that uses the memory of the latest write. */
  #lent: SharedReply | undefined;
  #sentBytes = 0;
  /** The large outputs that were queued behind earlier output since the last `drain`. */
  #largeQueued = 0;
  /** The consecutive checks that have found the same write unfinished. */
  #checksOfWrite = 0;
  #sample: Sample | undefined;
  /** The most that can have been acknowledged at the last sign of progress. */
  #acknowledgedBytesMax = 0;
  /** Where the output has stood, and for how many calls of {@link countStandstill}. */
  #standstill: { readonly pendingBytes: number; readonly sentBytes: number; calls: number } | undefined;

  constructor(socket: ClientSocket, replies?: SharedReplies) {
    this.#socket = socket;
    this.#replies = socket.copiesWrites === true ? undefined : replies;
  }

  /** The memory that pending output takes. Each connection counts a shared reply in full. */
  get heldBytes(): number {
    const sharedBytes = this.#held?.reduce((sum, { body }) => sum + body.length, 0) ?? 0;
    return Math.max(this.#socket.writableLength, this.#socket.heldBytes ?? 0, sharedBytes);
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
    this.#lent = undefined;
    this.#sentBytes += bytes.length;
    const replies = this.#replies;
    if (bytes.length <= UNCOUNTED_BYTES_MAX || replies === undefined) return this.#queue(bytes);
    const written = this.#socket.writeAtOnce?.(bytes) ?? 0;
    const [start, end] = written < bytes.length ? mainBodyOf(bytes) : [0, 0];
    const from = Math.max(start, written);
    if (end - from <= UNCOUNTED_BYTES_MAX || (this.#held?.length ?? 0) >= UNCOPIED_OUTPUTS_MAX)
      return this.#queue(bytes.subarray(written));
    const known = replies.find(bytes.subarray(start, end));
    if (known === undefined) {
      const own = this.#mustCopy(bytes) ? new Uint8Array(bytes) : bytes;
      const isFree = this.#queue(own.subarray(written), false);
      if (!isFree && this.#willDrain) this.#lent = this.#hold(replies.offer(own.subarray(start, end)));
      return isFree || own !== bytes;
    }
    this.#queue(bytes.subarray(written, from), true);
    if (!this.#queue(known.body.subarray(from - start), false)) {
      if (this.#willDrain) this.#hold(replies.use(known));
      else known.isReusable = false;
    }
    this.#queue(bytes.subarray(end), true);
    return true;
  }

  /** Returns whether the memory of `bytes` is free. */
  #queue(bytes: Uint8Array, isCopied = bytes.length > 0 && this.#mustCopy(bytes)): boolean {
    if (bytes.length === 0) return true;
    const socket = this.#socket;
    socket.write(isCopied ? new Uint8Array(bytes) : bytes);
    return (
      isCopied || socket.copiesWrites === true || socket.writableLength === 0 || socket.hasCopiedRest === true
    );
  }

  #mustCopy(bytes: Uint8Array): boolean {
    const socket = this.#socket;
    if (socket.copiesWrites === true) return false;
    return !USES_NODE_INTERNALS || (socket.writableLength > 0 && !this.#takesUncopied(bytes));
  }

  /** Whether so much waits that a `drain` will follow. */
  get #willDrain(): boolean {
    return this.#socket.writableLength > UNCOUNTED_BYTES_MAX;
  }

  #hold(reply: SharedReply): SharedReply {
    (this.#held ??= []).push(reply);
    return reply;
  }

  /** If much output is pending, calls back once no connection uses the memory of the latest write any more. */
  whenReleased(callback: () => void): void {
    if (this.#lent !== undefined) this.#replies!.whenUnused(this.#lent, callback);
    else if (this.#willDrain && !this.#socket.destroyed) this.#socket.once("drain", callback);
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
    this.#release();
  }

  /** Releases the replies of a destroyed socket. Node.js does not document that it has finished with their memory. */
  discard(): void {
    for (const reply of this.#held ?? []) reply.isReusable = false;
    this.#release();
  }

  #release(): void {
    const held = this.#held;
    this.#held = this.#lent = undefined;
    for (const reply of held ?? []) this.#replies!.release(reply);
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

  /**
   * Returns for how many calls a considerable output has not moved. Unlike {@link check}, it ignores what the client
   * sends, and the replies to its pings.
   */
  countStandstill(kernelBytes: number): number {
    const now = {
      pendingBytes: kernelBytes + this.#socket.writableLength,
      sentBytes: this.#sentBytes,
      calls: 0,
    };
    const before = this.#standstill;
    const isSame = (part: "pendingBytes" | "sentBytes"): boolean =>
      before !== undefined && Math.abs(now[part] - before[part]) <= OUTPUT_BYTES_SMALL;
    if (now.pendingBytes > OUTPUT_BYTES_SMALL && isSame("pendingBytes") && isSame("sentBytes"))
      return ++before!.calls;
    this.#standstill = now;
    return 0;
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
