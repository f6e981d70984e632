// A worker queue's pause is the data of its `taken` znode. A worker checks that znode's version in the txn that starts
// an attempt, so the servers decide whether the attempt or the pause comes first. Without a pause, blanks keep room
// for one, so that a full byte quota cannot refuse it.
import { integer, nonEmptyString, options } from "../../base/arguments/index.ts";
import { type Client, type GetResult, KeeperError, op, type WriteOp } from "../../client/index.ts";
import { PREFETCH_OFFER, SET_IF_UNCHANGED } from "../../protocol/children-scan.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf, parentOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { isDenied, retryAcrossSessions } from "../shared/retry.ts";
import { parseStored } from "../shared/stored-json.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { retryWrite, sendWrite } from "../shared/writes.ts";
import { ensurePersistent, readIfExists, readLatest } from "../shared/znode-calls.ts";
import { LOCK_BYTES } from "./full-quotas.ts";
import { lockingPaths } from "./lock-item.ts";

/** Who has paused a queue, and when by that client's clock. The znode's mtime would not survive an import. */
export interface StoredPause {
  readonly pausedBy: string;
  readonly pausedAtMs: number;
}

const PAUSE = options({ pausedBy: nonEmptyString.required(), pausedAtMs: integer({ from: 0 }).required() });

/**
 * The pause for a byte quota that is nearly full, and the shortest that the workers of release 0.11.0 obey. Its text is
 * shorter than a lock's, so it fits whenever a job can start.
 */
const SHORTEST: StoredPause = { pausedBy: "?", pausedAtMs: 0 };
const SHORTEST_TEXT = JSON.stringify(SHORTEST);
/** The data of a queue that is not paused. It is no JSON, so release 0.11.0 takes it for no pause either. */
const PADDING = " ".repeat(SHORTEST_TEXT.length);
const PADDING_RETRY_MS = 1000;
const UNNAMED = "an unknown client (a full quota)";
/** In a queue without padding, a pause competes with producers and locks for the room that finished jobs leave. */
const ROOM = { triesMax: 40, intervalMs: 50 };
const NO_BYTES =
  `a hard quota has no room for the ${SHORTEST_TEXT.length} bytes of a pause, which no worker has reserved yet. ` +
  `Raise it to ${SHORTEST_TEXT.length} bytes above its usage, which is too little for a job to start, and pause again`;
const NO_ZNODE =
  "a hard quota has no room for this znode, which a pause needs, and no job can start either. " +
  "Raise it to one znode above its usage, which is too little for a job to start, and pause again";

/** Returns undefined if this `taken` znode has no pause. */
export function pauseOf(stored: Pick<GetResult, "data" | "stat"> | undefined): StoredPause | undefined {
  const pause = parseStored(PAUSE, stored?.data);
  return pause && isSamePause(pause, SHORTEST)
    ? { pausedBy: UNNAMED, pausedAtMs: stored!.stat.mtime }
    : pause;
}

export function isSamePause(one: StoredPause, other: StoredPause): boolean {
  return one.pausedBy === other.pausedBy && one.pausedAtMs === other.pausedAtMs;
}

/**
 * Stores a pause, or with undefined ends it. An existing pause is kept.
 * @param only the pause that may be ended. Any other is kept.
 * @returns the pause that the queue had before, which after a lost reply may be this call's own
 */
export function storePause(
  client: Client,
  queue: string,
  pause: StoredPause | undefined,
  deadline: Deadline,
  only?: StoredPause,
): Promise<StoredPause | undefined> {
  const { items, locks } = lockingPaths(queue);
  const text = pause === undefined ? PADDING : JSON.stringify(pause);
  let refusals = 0;
  return retryWrite(client, deadline, async () => {
    for (;;) {
      client[PREFETCH_OFFER]();
      // A server that is behind could show the wanted state after another client has ended it.
      const stored = await readLatest(client, locks, deadline);
      const before = pauseOf(stored);
      if ((before === undefined) === (pause === undefined)) return before;
      if (before !== undefined && only !== undefined && !isSamePause(before, only)) return before;
      if (stored === undefined) {
        for (const path of [items, locks])
          await ensurePersistent(client, path, deadline).catch((error) => {
            throw isCode(error, "QUOTAEXCEEDED") ? withHint(error as KeeperError, NO_ZNODE) : error;
          });
        continue;
      }
      const { dataLength } = stored.stat;
      const fitting = Buffer.byteLength(text) <= dataLength ? text : SHORTEST_TEXT;
      // While a quota is exceeded, the servers also refuse smaller data, so blanks keep the size.
      const blanks = " ".repeat(Math.max(0, dataLength - Buffer.byteLength(fitting)));
      const data = refusals === 0 ? text : fitting + blanks;
      try {
        await sendWrite(client, deadline, (call) => client[SET_IF_UNCHANGED](locks, data, stored.stat, call));
        return before;
      } catch (error) {
        if (isCode(error, "BADVERSION", "NONODE")) continue;
        if (!isCode(error, "QUOTAEXCEEDED")) throw error;
        if (++refusals > ROOM.triesMax) throw withHint(error as KeeperError, NO_BYTES);
        if (refusals > 1) await deadline.pause(ROOM.intervalMs);
      }
    }
  });
}

/** Creates a `taken` znode, with padding unless a quota would then have no room for a lock. */
async function createPadded(client: Client, path: string, deadline: Deadline): Promise<void> {
  // The servers compare each write of a txn with the usage before that txn, so the probe has both sizes.
  const probe = childOf(path, "room");
  const operations = [
    op.create(path, { data: PADDING }),
    op.create(probe, { data: PADDING + " ".repeat(LOCK_BYTES) }),
    op.delete(probe),
  ];
  try {
    await retryAcrossSessions(client, () => client.multi(operations, deadline.options), deadline);
  } catch (error) {
    if (!(error instanceof KeeperError)) throw error;
    if (error.code === "NODEEXISTS") return;
    await ensurePersistent(client, error.code === "NONODE" ? parentOf(path)! : path, deadline);
  }
}

function withHint({ code, codeNumber, path, op, zxid }: KeeperError, hint: string): KeeperError {
  return new KeeperError({ code, codeNumber, path, op, zxid, hint });
}

/** One worker's knowledge of its queue's pause. */
export class PauseWatch {
  readonly #client: Client;
  readonly #path: string;
  readonly #wakeup: Wakeup;
  readonly close: () => void;
  #read: { readonly version: number; readonly isPaused: boolean } | undefined;
  /** When the padding may be written next. */
  #paddingMs = Number.POSITIVE_INFINITY;

  /** @param notify called when the queue may have been paused or resumed */
  constructor(client: Client, queue: string, notify: () => void) {
    this.#client = client;
    this.#path = lockingPaths(queue).locks;
    this.#wakeup = new Wakeup(notify);
    this.close = this.#wakeup.notifyOnEnd(client);
  }

  /** Resolves once the queue is not paused. It sends a request only after a change. */
  async resumed(deadline: Deadline): Promise<void> {
    while (await this.#isPaused(deadline)) await this.#wakeup.wait(deadline);
  }

  async #isPaused(deadline: Deadline): Promise<boolean> {
    while (this.#read === undefined || !this.#wakeup.isUnchanged(this.#path)) {
      this.#read = undefined;
      const stored = await readIfExists(this.#client, this.#path, deadline, this.#wakeup);
      if (stored === undefined) await createPadded(this.#client, this.#path, deadline);
      else this.#read = { version: stored.stat.version, isPaused: pauseOf(stored) !== undefined };
      this.#paddingMs = stored?.stat.dataLength === 0 ? 0 : Number.POSITIVE_INFINITY;
    }
    return this.#read.isPaused;
  }

  /** Makes the next call of {@link resumed} read the pause again. */
  invalidate(): void {
    this.#read = undefined;
  }

  /** The operation that fails if the queue is paused after the last read, or undefined if it may be paused already. */
  get check(): WriteOp | undefined {
    // A znode that has been deleted and restored can have the same version with other data.
    if (this.#read?.isPaused !== false || !this.#wakeup.isUnchanged(this.#path)) return undefined;
    return op.check(this.#path, { version: this.#read.version });
  }

  /** Passes the write of the padding to `send` if the znode has no data. The version keeps it from replacing a pause. */
  pad(send: (write: WriteOp) => Promise<unknown>): void {
    const read = this.#read;
    if (performance.now() < this.#paddingMs || this.check === undefined) return;
    this.#paddingMs = Number.POSITIVE_INFINITY;
    send(op.set(this.#path, PADDING, { version: read!.version })).catch((error) => {
      // A worker needs no permission to write this znode.
      if (this.#read === read && !isCode(error, "NOAUTH"))
        this.#paddingMs = isDenied(error) ? performance.now() + PADDING_RETRY_MS : 0;
    });
  }
}
