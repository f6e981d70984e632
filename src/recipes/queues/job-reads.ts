import type { Client, GetResult } from "../../client/index.ts";
import { PREFETCH_OFFER } from "../../protocol/children-scan.ts";
import { childOf, parentOf } from "../../protocol/path.ts";
import { createOwned } from "../holds/owned-znode.ts";
import type { Deadline } from "../shared/deadline.ts";
import { abandonOwned, type OwnedZnode } from "../shared/deletion.ts";
import { retryAcrossSessions } from "../shared/retry.ts";
import { readZnode } from "../shared/znode-calls.ts";
import { hexGuid } from "../shared/znode-path.ts";
import { lockingPaths } from "./lock-item.ts";
import { MARKER_PREFIX } from "./queue-reads.ts";

/** A job as it was read without a lock. */
export interface ReadJob extends GetResult {
  readonly path: string;
  /** The path of the worker's marker, which is older than the read, if the server needs one. */
  readonly marker: string | undefined;
}

/** The most data that is read ahead, judged by the size of the latest job. */
const AHEAD_BYTES_MAX = 4 * 1024 * 1024;
const AHEAD_COUNT_MAX = 256;

/**
 * Reads the jobs that a worker is about to claim.
 *
 * A claim writes the job's data back, which must not reach a new job with the same name in a queue that was created
 * again. Menagerie's servers compare the czxid in that txn. For other servers, a worker keeps an
 * ephemeral marker among the locks, which is deleted with the queue, and its claims check for that.
 */
export class JobReads {
  /** Set once a server has turned out to compare no czxids. */
  needsMarker = false;
  readonly #client: Client;
  readonly #locks: string;
  readonly #ahead = new Map<string, Promise<ReadJob>>();
  #marker: Promise<OwnedZnode> | undefined;
  #markerPath: string | undefined;
  #aheadMax = AHEAD_COUNT_MAX;

  constructor(client: Client, queue: string) {
    this.#client = client;
    this.#locks = lockingPaths(queue).locks;
  }

  /** Starts to read these children of `items`, and forgets the earlier ones. An empty list forgets all of them. */
  readAhead(items: string, names: readonly string[], deadline: Deadline): void {
    const paths = names.slice(0, this.#aheadMax).map((name) => childOf(items, name));
    for (const path of this.#ahead.keys()) {
      // Batches differ in size, so a later job is kept, or it would be read again.
      const isKept = path >= paths[0]! && (this.#ahead.size <= this.#aheadMax || paths.includes(path));
      if (!isKept && parentOf(path) === items) this.#ahead.delete(path);
    }
    for (const path of paths) {
      if (this.#ahead.has(path)) continue;
      const read = this.#read(path, deadline);
      read.catch(() => {});
      this.#ahead.set(path, read);
    }
  }

  has(path: string): boolean {
    return this.#ahead.has(path);
  }

  /** Each read serves one claim, because a claim that fails shows that the job has changed. */
  take(path: string, deadline: Deadline): Promise<ReadJob> {
    const read = this.#ahead.get(path) ?? this.#read(path, deadline);
    this.#ahead.delete(path);
    return read;
  }

  forgetJobs(): void {
    this.#ahead.clear();
  }

  /** Makes the next read create a new marker, if the one at this path is still in use. */
  forgetMarker(path: string | undefined): void {
    if (path === this.#markerPath) this.close();
  }

  close(): void {
    this.forgetJobs();
    this.#marker?.then((znode) => abandonOwned(this.#client, znode)).catch(() => {});
    this.#marker = this.#markerPath = undefined;
  }

  async #read(path: string, deadline: Deadline): Promise<ReadJob> {
    const marker = this.needsMarker ? (await (this.#marker ??= this.#mark(deadline))).path : undefined;
    this.#client[PREFETCH_OFFER]();
    const stored = await readZnode(this.#client, path, deadline);
    this.#aheadMax = Math.min(AHEAD_COUNT_MAX, Math.ceil(AHEAD_BYTES_MAX / stored.stat.dataLength));
    return { ...stored, path, marker };
  }

  #mark(deadline: Deadline): Promise<OwnedZnode> {
    const prefix = MARKER_PREFIX + hexGuid();
    const path = (this.#markerPath = childOf(this.#locks, prefix));
    const options = { prefix, mode: "ephemeral", data: "", parentMode: "persistent" } as const;
    const created = retryAcrossSessions(
      this.#client,
      () => createOwned(this.#client, this.#locks, options, deadline),
      deadline,
    );
    created.catch(() => this.forgetMarker(path));
    return created;
  }
}
