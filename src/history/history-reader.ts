import type { Timer } from "../base/ports.ts";
import type { MemoryClaim } from "../base/working-memory.ts";
import { counterOf, type Zxid } from "../protocol/zxid.ts";
import type { LogRecord } from "../storage/log/log-format.ts";
import { HistoryUnavailableError } from "./history-errors.ts";
import type { HistoryFiles } from "./history-files.ts";
import type { HistoricalChange, Scope } from "./history-types.ts";
import { keysOfScope } from "./index/keys.ts";
import { LogIndex } from "./index/log-index.ts";
import { Archive } from "./replay/archive.ts";
import { isCharsetChange } from "./replay/charset-change.ts";
import { completeSpan, replayAt } from "./replay/reach.ts";
import { heldFor } from "./replay/replay.ts";

/** What a {@link HistoryReader} reads. */
export interface HistoryReaderOptions extends HistoryFiles {
  /** Present inside a running server. */
  readonly server?: {
    /** The last committed zxid. Later txns are never shown, because they may still be discarded. */
    readonly committed: () => Zxid;
    readonly timer: Timer;
  };
}

/** How long to wait, again and again, for a txn that other members have committed before this one has logged it. */
const LOG_WAITS_MS = [5, 20, 100, 400, 1500, 3000];

/**
 * Reconstructs history from snapshots and logs, which a server may be writing meanwhile. It does not check ACLs. Every
 * method throws `HistoryUnavailableError` rather than return a result that the files do not prove.
 */
export class HistoryReader {
  readonly index: LogIndex;
  readonly #options: HistoryReaderOptions;

  constructor(options: HistoryReaderOptions, index: LogIndex = new LogIndex(options)) {
    this.#options = options;
    this.index = index;
  }

  /** Returns a reader of the same files whose copies of subtrees count towards `claim`. */
  within(claim: MemoryClaim, checkWanted?: () => void): HistoryReader {
    return new HistoryReader({ ...this.#options, claim, checkWanted }, this.index);
  }

  /** Lists the files as they are now. `copyBytesMax` limits each subtree that is loaded from them. */
  async open(copyBytesMax = Infinity): Promise<Archive> {
    const { server } = this.#options;
    const committed = server?.committed();
    for (const waitMs of LOG_WAITS_MS) {
      const archive = await Archive.open(
        { ...this.#options, copyBytesMax },
        this.index,
        committed,
        isCharsetChange,
      );
      const { stored, present } = archive;
      if (server === undefined || stored >= present || counterOf(present) === 0) return archive;
      await new Promise<void>((resolve) => server.timer.after(waitMs, resolve));
    }
    throw new HistoryUnavailableError(
      "This server has not logged the latest txns. Retry, or use another server",
    );
  }

  /** Yields all changes in a scope, as one array for each txn above `after` up to `through`. */
  async *changes(
    query: Scope & { readonly after: Zxid; readonly through: Zxid },
  ): AsyncGenerator<readonly HistoricalChange[]> {
    const { after, through } = query;
    const archive = await this.open();
    const concerned = archive.records(await completeSpan(archive, after, through), after, keysOfScope(query));
    // Often nothing has changed, and then no snapshot needs to be read.
    if ((await concerned.next()).done) return;
    await concerned.return(undefined);
    const replay = await replayAt(archive, heldFor(query, true), after, through);
    yield* replay.changes(query, through);
  }

  /** Yields the log records above `after` up to `through`, each exactly once. */
  async *txns(after: Zxid, through: Zxid): AsyncGenerator<readonly LogRecord[]> {
    const archive = await this.open();
    yield* archive.records(await completeSpan(archive, after, through), after);
  }
}
