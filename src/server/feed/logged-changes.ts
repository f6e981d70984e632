import { MemoryShortageError, UNLIMITED_MEMORY, type WorkingMemory } from "../../base/working-memory.ts";
import type { RecordedChange } from "../../core/feed/change-span.ts";
import { LoggedSpan } from "../../core/feed/logged-span.ts";
import { HistoryUnavailableError } from "../../history/history-errors.ts";
import type { HistoryReader } from "../../history/history-reader.ts";
import type { HistoricalChange } from "../../history/history-types.ts";
import { aclChangesAfter } from "../../history/replay/acl-changes.ts";
import type { ReadHistory } from "./historical-spans.ts";

const KINDS = { create: "created", setData: "dataChanged", setACL: "aclChanged", delete: "deleted" } as const;

/** Gives the feed the changes that are older than those in its memory. */
export function loggedChanges(
  historyReader: HistoryReader,
  memory: WorkingMemory = UNLIMITED_MEMORY,
): ReadHistory {
  return async ({ path, isRecursive }, after, through, bytesMax) => {
    // This fails while the server has no quorum or its disk lags. That is temporary, so it is no reason for a reset.
    await historyReader.open();
    const span = new LoggedSpan(after);
    const depth = isRecursive ? Number.POSITIVE_INFINITY : 0;
    const claim = memory.claim("change feed");
    try {
      for await (const changes of historyReader.within(claim).changes({ path, depth, after, through })) {
        const { zxid, timeMs: time, session, cause } = changes[0]!;
        span.add({ zxid, time, session, changes: changes.map(recorded) }, cause === "sessionEnd");
        if (span.bytes >= bytesMax) break;
      }
    } catch (error) {
      if (error instanceof HistoryUnavailableError || error instanceof MemoryShortageError)
        return error.message;
      throw error;
    } finally {
      claim.release();
    }
    if (span.bytes < bytesMax) span.through = through;
    await addLaterAcls(span, historyReader);
    return span;
  };
}

async function addLaterAcls(span: LoggedSpan, historyReader: HistoryReader): Promise<void> {
  if (span.txns.length === 0) return;
  const archive = await historyReader.open();
  for await (const change of aclChangesAfter(archive, span.through)) span.addLater(change);
  span.aclsThrough = archive.present;
}

function recorded({ kind, path, before, after, ancestorAcls }: HistoricalChange): RecordedChange {
  const formerAcl = kind === "delete" || kind === "setACL" ? before?.acl : undefined;
  return { kind: KINDS[kind], path, after, formerAcl, ancestorAcls };
}
