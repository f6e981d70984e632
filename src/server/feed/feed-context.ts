import type { HistoryContext } from "../history/history-context.ts";
import type { HistoryService } from "../history/history-service.ts";

/** What the change feed needs from the running server. */
export interface FeedContext
  extends Pick<HistoryContext, "config" | "ports" | "gateway" | "hold" | "machine"> {
  /** The source of changes that are no longer in memory. */
  readonly history: HistoryService;
}
