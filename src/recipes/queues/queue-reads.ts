import { batches } from "../../base/batches.ts";
import {
  type ChildrenResult,
  type Client,
  op,
  type ReadOp,
  type ReadResult,
  type Stat,
  type Zxid,
} from "../../client/index.ts";
import { ignoreCode } from "../../protocol/is-code.ts";
import { MULTI_READ_OPS_MAX } from "../../protocol/multi.ts";
import { childOf } from "../../protocol/path.ts";
import { ZXID_ZERO } from "../../protocol/zxid.ts";
import type { Deadline } from "../shared/deadline.ts";
import { retryAcrossSessions } from "../shared/retry.ts";
import type { Wakeup } from "../shared/wakeup.ts";
import { childrenEnsured, ensurePersistent } from "../shared/znode-calls.ts";

/** The start of the name of a worker's marker, which is a child of the locks' parent but locks nothing. */
export const MARKER_PREFIX = "reader-";

/** The parents of a queue's items and, if it has locks, of those. */
export interface QueuePaths {
  readonly items: string;
  readonly locks?: string | undefined;
}

/** A queue's counters and locks, and which of the tested items exist. */
export interface QueueSample {
  /** The Stat of the items' parent. */
  readonly stat: Stat;
  readonly existing: ReadonlySet<string>;
  readonly locked: Set<string>;
}

const BATCH = { count: MULTI_READ_OPS_MAX, bytes: 128 * 1024, bytesOf: ({ path }: ReadOp) => path.length };

/** The requests with which a consumer learns the state of a queue. */
export class QueueReads {
  /** The latest listing of the locks reflects no txn after this one. */
  locksZxid: Zxid = ZXID_ZERO;
  readonly #client: Client;
  readonly #paths: QueuePaths;
  /** Servers before ZooKeeper 3.6 lack it. */
  #hasMultiRead = true;

  constructor(client: Client, paths: QueuePaths) {
    this.#client = client;
    this.#paths = paths;
  }

  /** How many sequence numbers have been reserved. Only a locking queue's parent is written for nothing else. */
  reservationCount({ version }: Stat): number {
    return this.#paths.locks === undefined ? 0 : version;
  }

  /** Lists the items' parent. With `wakeup` it watches the parent, and creates it if it is missing. */
  async items(deadline: Deadline, wakeup?: Wakeup): Promise<ChildrenResult | undefined> {
    const { items } = this.#paths;
    const list = () => this.#client.children(items, { ...deadline.options, watch: wakeup?.at(items) });
    for (;;) {
      const listed = await retryAcrossSessions(this.#client, list, deadline).catch(ignoreCode("NONODE"));
      if (listed !== undefined || wakeup === undefined) return listed;
      await ensurePersistent(this.#client, items, deadline);
    }
  }

  async locks(deadline: Deadline, wakeup?: Wakeup): Promise<Set<string>> {
    const { locks } = this.#paths;
    const names = locks === undefined ? [] : await childrenEnsured(this.#client, locks, deadline, wakeup);
    this.locksZxid = this.#client.lastZxid;
    return locksAmong(names);
  }

  /** Watches the parents without listing them. Resolves with false if they were watched already. */
  watch(deadline: Deadline, wakeup: Wakeup): Promise<boolean> {
    const { items, locks } = this.#paths;
    return wakeup.follow(this.#client, locks === undefined ? [items] : [items, locks], deadline);
  }

  /** Lists the locks and tests which of these items exist. Resolves with undefined if the caller has to list the queue. */
  async sample(names: readonly string[], deadline: Deadline): Promise<QueueSample | undefined> {
    const { items, locks } = this.#paths;
    // A multiRead has no `exists`, and `get` would return the item's data.
    const tests = names.map((name) => op.children(childOf(items, name)));
    const ofLocks = locks === undefined ? [] : [op.children(locks)];
    const results = await this.#read([...tests, ...ofLocks, op.get(items)], deadline);
    this.locksZxid = this.#client.lastZxid;
    const stat = statOf(results.pop());
    const locked = locks === undefined ? [] : childrenOf(results.pop());
    if (stat === undefined || locked === undefined) return undefined;
    const exists = results.map((result) => result.isOk || result.error.code !== "NONODE");
    return { stat, existing: new Set(names.filter((_, at) => exists[at])), locked: locksAmong(locked) };
  }

  async #read(operations: readonly ReadOp[], deadline: Deadline): Promise<ReadResult<ReadOp>[]> {
    const results: ReadResult<ReadOp>[] = [];
    for (const batch of this.#hasMultiRead ? batches(operations, BATCH) : []) {
      const read = () => this.#client.multiRead(batch, deadline.options);
      const part = await retryAcrossSessions(this.#client, read, deadline).catch(ignoreCode("UNIMPLEMENTED"));
      this.#hasMultiRead = part !== undefined;
      if (part === undefined) return [];
      results.push(...part);
    }
    return results;
  }
}

/** The children of the locks' parent without the workers' markers. */
export function locksAmong(names: readonly string[]): Set<string> {
  return new Set(names.filter((name) => !name.startsWith(MARKER_PREFIX)));
}

function childrenOf(result: ReadResult<ReadOp> | undefined): readonly string[] | undefined {
  return result !== undefined && "children" in result ? result.children : undefined;
}

function statOf(result: ReadResult<ReadOp> | undefined): Stat | undefined {
  return result !== undefined && "stat" in result ? result.stat : undefined;
}
