import { invariant } from "../../base/invariant.ts";

/** The open files that clients cannot have. A server at work uses about 30 for its log, snapshots, peers and threads. */
const FILES_RESERVED = 128;
/** The event loop of an I/O thread has descriptors of its own. */
const FILES_PER_THREAD = 8;

/**
 * Limits the client sockets of all ports of a server to what the process can afford. If clients took the last file
 * descriptor, the next log file or snapshot could not be opened, and the server would have to stop.
 */
export class SocketBudget {
  readonly #filesMax: number;
  readonly #socketsMax: number;
  readonly #memoryShortage: (sockets: number) => string | undefined;
  #sockets = 0;

  /**
   * @param filesMax how many files the process may have open; -1 if that is unlimited or unknown
   * @param memoryShortage returns why there is no memory for more than this many sockets, if that is so
   */
  constructor(
    filesMax: number,
    memoryShortage: (sockets: number) => string | undefined = () => undefined,
    ioThreads = 0,
  ) {
    this.#memoryShortage = memoryShortage;
    this.#filesMax = filesMax;
    const files = Math.max(0, filesMax - ioThreads * FILES_PER_THREAD);
    this.#socketsMax =
      filesMax < 0 ? Number.POSITIVE_INFINITY : Math.max(files - FILES_RESERVED, files >>> 1);
  }

  /** Counts one more socket, or returns the reason to reject it. */
  take(): string | undefined {
    if (this.#sockets >= this.#socketsMax) {
      const limit = `a limit of ${this.#filesMax} open files leaves room for ${this.#socketsMax} clients`;
      return `too many connections: ${limit}; raise it (ulimit -n)`;
    }
    const shortage = this.#memoryShortage(this.#sockets);
    if (shortage === undefined) this.#sockets++;
    return shortage;
  }

  /** One counted socket is closed. */
  release(): void {
    invariant(this.#sockets > 0, "more sockets are released than were taken");
    this.#sockets--;
  }
}
