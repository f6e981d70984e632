import type { Client, GetResult } from "../../client/index.ts";
import { PREFETCH_OFFER } from "../../protocol/children-scan.ts";
import { childOf, parentOf } from "../../protocol/path.ts";
import { createOwned } from "../holds/owned-znode.ts";
import { Deadline } from "../shared/deadline.ts";
import { abandonOwned, type OwnedZnode } from "../shared/deletion.ts";
import { readZnode } from "../shared/znode-calls.ts";
import { hexGuid } from "../shared/znode-path.ts";
import { lockingPaths } from "./lock-item.ts";
import { MARKER_PREFIX } from "./queue-reads.ts";

/** A job as it was read without a lock. */
export interface ReadJob extends GetResult {
  /** The path of the worker's marker, if it had one before the read. */
  readonly marker: string | undefined;
}

/** The most data that is read ahead, judged by the size of the latest job. */
const AHEAD_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Reads the jobs that a worker is about to claim.
 *
 * A claim writes the job's data back, which must not reach a new job with the same name in a queue that was created
 * again. Menagerie's servers compare the czxid in that txn. For other servers, a worker with a backlog keeps an
 * ephemeral marker among the locks, which is deleted with the queue, and its claims check for that.
 */
export class JobReads {
  /** Set once a server has turned out to compare no czxids. */
  needsMarker = false;
  readonly #client: Client;
  readonly #locks: string;
  readonly #ahead = new Map<string, Promise<ReadJob>>();
  #marker: { znode?: OwnedZnode } | undefined;
  #aheadMax = Number.POSITIVE_INFINITY;

  constructor(client: Client, queue: string) {
    this.#client = client;
    this.#locks = lockingPaths(queue).locks;
  }

  /** Starts to read these children of `items`, and forgets its others. */
  readAhead(items: string, names: readonly string[], deadline: Deadline): void {
    const paths = new Set(names.slice(0, this.#aheadMax).map((name) => childOf(items, name)));
    for (const path of this.#ahead.keys())
      if (!paths.has(path) && parentOf(path) === items) this.#ahead.delete(path);
    if (this.needsMarker && paths.size > 0) this.#mark();
    for (const path of paths) {
      if (this.#ahead.has(path)) continue;
      const read = this.#read(path, deadline);
      read.catch(() => {});
      this.#ahead.set(path, read);
    }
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

  /** Also deletes the marker, which other workers take for a sign that this one is busy. */
  reset(): void {
    this.forgetJobs();
    if (this.#marker?.znode !== undefined) abandonOwned(this.#client, this.#marker.znode);
    this.#marker = undefined;
  }

  async #read(path: string, deadline: Deadline): Promise<ReadJob> {
    const marker = this.#marker?.znode?.path;
    this.#client[PREFETCH_OFFER]();
    const stored = await readZnode(this.#client, path, deadline);
    this.#aheadMax = Math.ceil(AHEAD_BYTES_MAX / stored.stat.dataLength);
    return { ...stored, marker };
  }

  #mark(): void {
    if (this.#marker !== undefined) return;
    const marker: { znode?: OwnedZnode } = {};
    this.#marker = marker;
    const options = {
      prefix: MARKER_PREFIX + hexGuid(),
      mode: "ephemeral",
      data: "",
      parentMode: "persistent",
    } as const;
    createOwned(this.#client, this.#locks, options, new Deadline(`marking ${this.#locks}`)).then(
      (znode) => {
        if (this.#marker === marker) marker.znode = znode;
        else abandonOwned(this.#client, znode);
      },
      // Without a marker, a claim only takes one more round trip.
      () => {},
    );
  }
}
