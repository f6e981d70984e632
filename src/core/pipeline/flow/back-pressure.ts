import { OUTPUT_BYTES_MAX } from "../../../protocol/flow-control.ts";
import { LARGE_REPLY_BYTES, type MemoryBudget } from "../../memory/memory-budget.ts";
import { OWNER_THIS_SERVER } from "../../session/session-tracker.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import type { Connection, Request } from "../connections/connection.ts";
import { expectedReplyBytes } from "../fairness/request-cost.ts";
import { OUTPUT_BYTES_LARGE, type Outbox, type WaitRank } from "../replies/outbox.ts";
import type { LimitOptions } from "../server-options.ts";
import type { OutstandingLimit } from "./outstanding-limit.ts";
import { RequestLoad } from "./request-load.ts";

/**
 * When requests in flight exceed this many bytes, the connections that sent them have to wait.
 * `globalOutstandingLimit` alone would let a thousand 1 MB writes wait for the disk, each held in memory three times.
 */
export const REQUEST_BYTES_MAX: number = 64 * 1024 * 1024;

/**
 * When the large outputs of one turn of the event loop reach this many bytes, further reads wait until the host has
 * sent them.
 */
const TURN_OUTPUT_BYTES_FULL = 32 * 1024 * 1024;
/**
 * A read that is queued before a write of its session cannot wait, because it must not see that write. Such a read is
 * *forced*. If the large replies of one turn exceed this limit, the connection of a forced read is closed.
 */
const FORCED_TURN_BYTES_MAX = 512 * 1024 * 1024;
/** On a small machine, that limit is this multiple of `bufferBytesMax`, which makes a quarter of the memory. */
const FORCED_TURN_BUFFERS = 16;

/**
 * While several clients are busy, each connection may still have this many requests in flight, because so few commits
 * do not delay other clients.
 */
const FLOOD_REQUESTS_MIN = 500;
/**
 * While the server is above its lowered `OutstandingLimit`, only connections with more than this many requests in
 * flight have to wait. Delaying the other connections would only cost them time.
 */
const PIPELINE_DEPTH = 8;

/**
 * Counts the requests in flight, and decides how many each connection may have. That number is its *window*
 * (client-protocol 7.7, docs/internals/flow-control.md#what-can-delay-a-request).
 *
 * The queued requests of a client that does not read its replies are waiting only for that client, so they count
 * towards no limit. Otherwise one slow client could stall all others indefinitely.
 */
export class BackPressure {
  /** Whether several clients are busy. Then none may have more than half of `globalOutstandingLimit`. */
  isContended = false;
  /** Called when a connection has gained or lost a request. */
  changed: (connection: Connection) => void = () => {};
  readonly #limits: LimitOptions;
  readonly #outbox: Outbox;
  readonly #outstandingLimit: Pick<OutstandingLimit, "requests">;
  /** All requests in flight from this server's own clients. */
  readonly #all = new RequestLoad();
  /**
   * The requests in the pipeline whose connections wait until the host reports that their output has been taken. They
   * are subtracted from `#all` wherever a limit is checked.
   */
  readonly #untaken = new RequestLoad();
  /** The number of requests waiting in the `Throttle` stage. */
  #throttled = 0;
  /** The number of requests in flight from the clients of other servers. */
  #foreign = 0;
  readonly #budget: Pick<MemoryBudget, "bufferBytesMax" | "output">;

  /** @param budget lowers {@link REQUEST_BYTES_MAX} on a machine with little memory */
  constructor(
    limits: LimitOptions,
    outbox: Outbox,
    outstandingLimit: Pick<OutstandingLimit, "requests">,
    budget: Pick<MemoryBudget, "bufferBytesMax" | "output"> = { bufferBytesMax: REQUEST_BYTES_MAX },
  ) {
    this.#budget = budget;
    this.#limits = limits;
    this.#outbox = outbox;
    this.#outstandingLimit = outstandingLimit;
  }

  /** The number of requests from this server's clients that are accepted but not yet completed. */
  get inProcess(): number {
    return this.#all.count;
  }

  /** {@link inProcess} plus requests from other servers' clients, which those servers limit themselves. */
  get total(): number {
    return this.#all.count + this.#foreign;
  }

  /** The number of requests being worked on, excluding those that are throttled or waiting for a slow client. */
  get inPipeline(): number {
    return this.#all.count - this.#throttled - this.#untaken.count;
  }

  /** Returns the reason why a frame of this size must be rejected now, or undefined if it can be accepted. */
  rejectionOf(frameBytes: number): string | undefined {
    const { largeRequestThresholdBytes, largeRequestsMaxBytes } = this.#limits;
    if (largeRequestThresholdBytes < 0 || frameBytes <= largeRequestThresholdBytes) return undefined;
    const largeBytes = this.#all.largeBytes - this.#untaken.largeBytes;
    if (largeBytes + frameBytes <= largeRequestsMaxBytes) return undefined;
    return (
      `a request of ${frameBytes} bytes is above largeRequestThreshold, and with ${largeBytes} bytes of such requests ` +
      `in process it would pass largeRequestMaxBytes = ${largeRequestsMaxBytes}`
    );
  }

  /** Records that `request` has entered the throttle queue. */
  throttled(request: Request): void {
    this.#throttled++;
    this.#add(request);
  }

  /** Records that `request` has left the throttle queue. */
  unthrottled(request: Request): void {
    this.#throttled--;
    this.#remove(request);
  }

  /** Records that `request` has entered the pipeline and will complete later. */
  accepted(request: Request): void {
    if (request.owner !== OWNER_THIS_SERVER) {
      this.#foreign++;
      return;
    }
    const { connection } = request;
    if (connection !== null) {
      const largeBytes = this.#largeBytesOf(request);
      connection.load.add(request.frame.length, largeBytes);
      if (connection.flow.awaitsHost) this.#untaken.add(request.frame.length, largeBytes);
    }
    this.#add(request);
  }

  /** Records that `request` has left the pipeline, with or without a reply. */
  finished(request: Request): void {
    if (request.owner !== OWNER_THIS_SERVER) {
      this.#foreign--;
      return;
    }
    const { connection } = request;
    if (connection !== null) {
      const largeBytes = this.#largeBytesOf(request);
      connection.load.remove(request.frame.length, largeBytes);
      if (connection.flow.awaitsHost) this.#untaken.remove(request.frame.length, largeBytes);
    }
    this.#remove(request);
  }

  /** Whether a read may run now. If not, the host will report `outputTaken` for the connection. */
  admitsRead(request: Request, connection: Connection, tree: DataTree): boolean {
    if (connection.flow.awaitsHost) return false;
    if (connection.phase !== "open") return true;
    if (this.#outbox.largeBytes < TURN_OUTPUT_BYTES_FULL && !this.#lacksMemory(request, connection, tree))
      return true;
    this.awaitOutput(connection);
    return false;
  }

  #lacksMemory(request: Request, { id, flow }: Connection, tree: DataTree): boolean {
    const { output } = this.#budget;
    const turnBytes = this.#outbox.largeBytes;
    // A read does not wait for memory after its socket has closed. Its reply is dropped, and the writes behind it must
    // still run.
    if (output === undefined || turnBytes < output.roomBytes || flow.service === "ended") return false;
    const bytes = expectedReplyBytes(request, tree);
    return bytes >= LARGE_REPLY_BYTES && output.delays(id, bytes, turnBytes, request.receivedAtMs);
  }

  /** Whether the connection's next read waits until other clients have taken their replies. */
  awaitsMemory({ id }: Connection): boolean {
    return this.#budget.output?.isDelaying(id) === true;
  }

  /** Returns the reason to close a connection after a read that had to run before a write, if there is one. */
  rejectionOfForcedRead(connection: Connection): string | undefined {
    const bytes = connection.output?.length ?? 0;
    if (bytes < OUTPUT_BYTES_LARGE) return undefined;
    const cause = `the reads before a write have ${bytes} bytes of replies`;
    if (bytes > OUTPUT_BYTES_MAX) return `${cause} (limit ${OUTPUT_BYTES_MAX} bytes)`;
    const sum = this.#outbox.largeBytes;
    const sumMax = Math.min(FORCED_TURN_BUFFERS * this.#budget.bufferBytesMax, FORCED_TURN_BYTES_MAX);
    if (sum <= sumMax) return undefined;
    return `${cause}, and all clients together have ${sum} (limit ${sumMax} bytes)`;
  }

  /** Delays the connection's requests until the host reports `outputTaken`, at the earliest after this turn. */
  awaitOutput(connection: Connection, rank: WaitRank = "postponed"): void {
    if (connection.flow.awaitsHost) return;
    this.#outbox.postpone(connection, rank);
    connection.flow.awaitHost();
    this.#untaken.include(connection.load);
  }

  /** Records that the connection's client takes its output too slowly. */
  outputBlocked(connection: Connection): void {
    this.awaitOutput(connection, "served");
    connection.flow.outputBlocked();
  }

  /** Records that the connection's output has drained. */
  outputTaken(connection: Connection): void {
    if (!connection.flow.awaitsHost) return;
    connection.flow.outputTaken();
    this.#untaken.exclude(connection.load);
  }

  #add(request: Request): void {
    this.#all.add(request.frame.length, this.#largeBytesOf(request));
    const { connection } = request;
    if (connection === null) return;
    connection.requestBytes += request.frame.length;
    if (request.xid > 0) connection.outstanding++;
    this.changed(connection);
  }

  #remove(request: Request): void {
    this.#all.remove(request.frame.length, this.#largeBytesOf(request));
    const { connection } = request;
    if (connection === null) return;
    connection.requestBytes -= request.frame.length;
    if (request.xid > 0) connection.outstanding--;
    this.changed(connection);
  }

  /** Whether the requests in flight exceed {@link REQUEST_BYTES_MAX}. */
  get hasTooManyRequestBytes(): boolean {
    return this.#all.bytes - this.#untaken.bytes > Math.min(this.#budget.bufferBytesMax, REQUEST_BYTES_MAX);
  }

  /**
   * Whether the connection may add a request. A connection without a request in flight always may: only the completion
   * of one of its own requests ends a wait for the window, so it would never be resumed.
   */
  hasRoom({ outstanding, requestBytes }: Connection): boolean {
    return requestBytes === 0 || (outstanding <= this.#window() && !this.hasTooManyRequestBytes);
  }

  /**
   * The number of requests in flight above which a connection has to wait. It is 0 while the server is above
   * `globalOutstandingLimit`, so that each connection has only one request at a time.
   */
  #window(): number {
    const { outstandingMax } = this.#limits;
    const requests = this.#all.count - this.#untaken.count;
    if (requests > outstandingMax) return 0;
    if (requests > this.#outstandingLimit.requests) return PIPELINE_DEPTH;
    return this.isContended ? Math.max(FLOOD_REQUESTS_MIN, outstandingMax / 2) : Number.POSITIVE_INFINITY;
  }

  #largeBytesOf({ frame }: Request): number {
    const { largeRequestThresholdBytes } = this.#limits;
    return largeRequestThresholdBytes >= 0 && frame.length > largeRequestThresholdBytes ? frame.length : 0;
  }
}
