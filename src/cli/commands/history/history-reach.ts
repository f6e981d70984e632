import { localTimeText } from "../../../history/point-in-time.ts";
import { HistoryError } from "../../../protocol/history.ts";
import { childOf } from "../../../protocol/path.ts";
import type { HistoricalContext, QueryHistory } from "./historical-context.ts";

/** The part of the past that a member's files cover. */
interface Reach {
  readonly from: string;
  readonly fromTime?: string | undefined;
  /** Whether txns are missing after `from`. */
  readonly hasGap: boolean;
}

/**
 * Says how far the history reaches, and names a member whose history reaches further, in sentences without a full stop.
 * It explains a query that has found nothing, so a member that fails is left out.
 */
export async function notesAboutReach(
  path: string,
  { sendQuery, onEachMember }: HistoricalContext,
): Promise<string[]> {
  const own = await reachOf(sendQuery, path).catch((error: unknown) =>
    error instanceof HistoryError ? undefined : Promise.reject(error),
  );
  const notes = own === undefined ? [] : [`The history here reaches back to ${textOf(own)}`];
  if (own !== undefined && Number(own.from) === 0 && !own.hasGap) return notes;
  const members = (await onEachMember?.((send) => reachOf(send, path))) ?? [];
  const [best] = members
    .filter(
      ({ result }) =>
        own === undefined || Number(result.from) < Number(own.from) || (own.hasGap && !result.hasGap),
    )
    .sort(
      (a, b) =>
        Number(a.result.hasGap) - Number(b.result.hasGap) || Number(a.result.from) - Number(b.result.from),
    );
  if (best === undefined) return notes;
  const { address, result } = best;
  return [
    ...notes,
    `The history of ${address} reaches back to ${textOf(result)}. To use it, give --server ${address}`,
  ];
}

/** A list of changes ends with the range that it covers. That of an unused path is empty, and so cheap. */
async function reachOf(sendQuery: QueryHistory, path: string): Promise<Reach | undefined> {
  let hasGap = false;
  let reach: Reach | undefined;
  for await (const line of sendQuery({
    queryType: "changes",
    path: childOf(path, "~unused"),
    dataBytesMax: 0,
  })) {
    if (line.type === "note" && reach === undefined) hasGap = true;
    if (line.type === "range") reach = { from: line.from, fromTime: line.fromTime, hasGap };
  }
  return reach;
}

function textOf({ from, fromTime, hasGap }: Reach): string {
  const time = fromTime === undefined ? "" : ` (${localTimeText(Date.parse(fromTime))})`;
  return `${Number(from) === 0 ? "the beginning" : from + time}${hasGap ? ", but has a gap" : ""}`;
}
