import { OpCode } from "../../../protocol/opcode.ts";
import type { LoggedTxn, TxnBody } from "../../../protocol/txn.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { Reads } from "../replies/reads.ts";

/** The paths of one turn. They take about one default slice. */
export const PATHS_PER_TURN = 256;
/** Further reads run without interruption, because each sliced one holds its unfinished reply in memory. */
export const SLICED_READS_MAX = 4;
/** After this time the rest runs without interruption, because the client's pings wait behind the read. */
export const SLICING_MAX_MS = 500;
/** A txn with a longer path counts as a conflict, so that comparing its ancestors stays cheap. */
const PATH_CHARS_MAX = 1024;
/** Txns change znodes below this path without naming them, such as the usage of a quota. */
const SYSTEM_PATH = "/zookeeper";

interface SlicedRead {
  readonly steps: Iterator<string | null, void>;
  readonly startedAtMs: number;
  /** The paths that have been read so far. The root is the empty string. */
  readonly paths: Set<string>;
  /** Further paths, which are indexed only if a txn arrives before the read is complete. */
  readonly unindexed: string[];
  readsSystemZnodes: boolean;
}

/**
 * Spreads reads of many paths over several turns. Such a read is still atomic: it completes, with its reply, before any
 * txn is applied that changes a znode that it has read, or a descendant of one. Its result is therefore the one that it
 * would have had if it had run at the time of its reply.
 */
export class SlicedReads {
  readonly #context: Context;
  readonly #complete: (request: Request) => void;
  readonly #reads = new Map<Request, SlicedRead>();

  /** @param complete replies to a request at the head of its queue */
  constructor(context: Context, complete: (request: Request) => void) {
    this.#context = context;
    this.#complete = complete;
  }

  /** Runs one slice of the read at the head of a queue. Returns whether the read must be completed now. */
  advance(request: Request, connection: Connection): boolean {
    const { elapsedMs } = this.#context.turn;
    const read = this.#reads.get(request) ?? this.#start(request, connection);
    if (read === undefined) return true;
    for (let count = 0; count < PATHS_PER_TURN || elapsedMs - read.startedAtMs >= SLICING_MAX_MS; count++) {
      const step = read.steps.next();
      if (step.done) return this.#reads.delete(request);
      read.unindexed.push(step.value ?? "");
    }
    return false;
  }

  /** Completes a read that cannot wait for further turns, if it has begun. */
  complete(request: Request): void {
    const read = this.#reads.get(request);
    if (read === undefined) return;
    this.#reads.delete(request);
    // A closed connection must get no further watches.
    if (request.connection?.phase === "open") while (!read.steps.next().done);
  }

  /** Completes the reads whose results `txn` could change. Call it before the txn is applied. */
  beforeTxn({ header, body }: LoggedTxn): void {
    if (this.#reads.size === 0) return;
    for (const read of this.#reads.values()) indexPaths(read);
    const { tree } = this.#context.database;
    const deletesEphemerals = body.type === OpCode.closeSession && tree.ephemeralCountOf(header.clientId) > 0;
    this.#completeIf((read) => deletesEphemerals || read.readsSystemZnodes || conflicts(body, read.paths));
  }

  /** Completes all reads that have begun, because their progress cannot pass to the next role. */
  completeAll(): void {
    this.#completeIf(() => true);
  }

  #completeIf(isDue: (read: SlicedRead) => boolean): void {
    for (const [request, read] of this.#reads) {
      if (request.connection?.phase !== "open") this.#reads.delete(request);
      else if (isDue(read)) this.#complete(request);
    }
  }

  #start(request: Request, connection: Connection): SlicedRead | undefined {
    this.#completeIf(() => false);
    if (this.#reads.size >= SLICED_READS_MAX) return undefined;
    const read: SlicedRead = {
      steps: new Reads(this.#context).collect(request, connection),
      startedAtMs: this.#context.turn.elapsedMs,
      paths: new Set(),
      unindexed: [],
      readsSystemZnodes: false,
    };
    this.#reads.set(request, read);
    return read;
  }
}

function indexPaths(read: SlicedRead): void {
  for (const path of read.unindexed.splice(0)) {
    if (path.startsWith(SYSTEM_PATH)) read.readsSystemZnodes = true;
    else if (path.length <= PATH_CHARS_MAX) read.paths.add(path === "/" ? "" : path);
  }
}

function conflicts(body: TxnBody, paths: ReadonlySet<string>): boolean {
  if (body.type === OpCode.multi) return body.txns.some((part) => conflicts(part, paths));
  if (body.type === OpCode.closeSession) return (body.paths2Delete?.length ?? 0) > 0;
  if (!("path" in body)) return false;
  let path = body.path;
  if (path === null || path.length > PATH_CHARS_MAX) return true;
  while (path !== "" && !paths.has(path)) path = path.slice(0, Math.max(0, path.lastIndexOf("/")));
  return paths.has(path);
}
