import type { ChangeSpan } from "../../core/feed/change-span.ts";
import type { LoggedSpan } from "../../core/feed/logged-span.ts";
import { type FeedScope, isInScope } from "../../protocol/feed.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { FeedLimits } from "./limits.ts";

/**
 * Reads the changes after `after` from the logs, up to `through` or until they fill `bytesMax`. If the logs do not have
 * them, it resolves with a sentence that says why.
 */
export type ReadHistory = (
  scope: FeedScope,
  after: Zxid,
  through: Zxid,
  bytesMax: number,
) => Promise<LoggedSpan | string>;

const SPANS_MAX = 1024;

/** The changes that were read from the logs. Readers share them, because after a failure many come back at once. */
export class HistoricalSpans {
  readonly #read: ReadHistory;
  readonly #limits: FeedLimits;
  readonly #recent: () => ChangeSpan;
  /** The least recently used span comes first. */
  readonly #scopes = new Map<LoggedSpan, FeedScope>();
  #bytes = 0;
  #reading: Promise<unknown> = Promise.resolve();

  constructor(read: ReadHistory, limits: FeedLimits, recent: () => ChangeSpan) {
    this.#read = read;
    this.#limits = limits;
    this.#recent = recent;
  }

  /** Returns a span that has the next changes after `after`, if one is in memory. */
  find(wanted: FeedScope, after: Zxid): ChangeSpan | undefined {
    for (const [span, scope] of this.#scopes) {
      if (after < span.after || after >= span.through) continue;
      if (!isInScope(scope, wanted.path) || (wanted.isRecursive && !scope.isRecursive)) continue;
      this.#scopes.delete(span);
      if (span.catchUp(this.#recent())) {
        this.#scopes.set(span, scope);
        return span;
      }
      this.#bytes -= span.bytes;
    }
    return undefined;
  }

  /**
   * Loads what {@link find} has missed, or resolves with the reason why it is gone. Only one read runs at a time.
   *
   * @param isWanted false once the reader has left
   */
  load(scope: FeedScope, after: Zxid, through: Zxid, isWanted: () => boolean): Promise<string | undefined> {
    const loading = this.#reading.then(async () => {
      if (!isWanted() || this.find(scope, after) !== undefined) return undefined;
      const span = await this.#read(scope, after, through, this.#limits.historicalReadBytesMax);
      if (typeof span === "string") return span;
      this.#keep(span, scope);
      return undefined;
    });
    this.#reading = loading.catch(() => {});
    return loading;
  }

  #keep(span: LoggedSpan, scope: FeedScope): void {
    this.#bytes += span.bytes;
    for (const oldest of this.#scopes.keys()) {
      if (this.#bytes <= this.#limits.historicalBytesMax && this.#scopes.size < SPANS_MAX) break;
      this.#bytes -= oldest.bytes;
      this.#scopes.delete(oldest);
    }
    this.#scopes.set(span, scope);
  }
}
