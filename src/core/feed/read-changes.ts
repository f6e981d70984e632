import {
  type ChangeEvent,
  type FeedPosition,
  type FeedScope,
  feedStartText,
  isInScope,
} from "../../protocol/feed.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type ChangeSpan, imageBytes } from "./change-span.ts";
import type { ReadAccess } from "./read-access.ts";

/** What it costs, in bytes of a page, to pass over a change. This bounds the time for a page without events too. */
const SKIPPED_BYTES = 32;

/** The zxid up to which a reader at this position has everything. */
export function completeThrough({ zxid, part }: FeedPosition): Zxid {
  return part === undefined ? zxid : ((zxid - 1) as Zxid);
}

/** Returns about `bytesMax` of the events after `from`, which must lie within the span, and the position after them. */
export function readChanges(
  span: ChangeSpan,
  from: FeedPosition,
  scope: FeedScope,
  access: ReadAccess,
  bytesMax: number,
): { events: ChangeEvent[]; position: FeedPosition } {
  const events: ChangeEvent[] = [];
  const { lastAcls } = span;
  let bytes = 0;
  for (let index = span.indexAfter(completeThrough(from)); index < span.txns.length; index++) {
    const { zxid, time, changes } = span.txns.at(index)!;
    // Parts are counted before the ACLs are checked, so that an id keeps its meaning when an ACL changes.
    const parts = changes.filter(({ path }) => isInScope(scope, path));
    const last = parts.findLastIndex((change) => access.allowsChange(change, zxid, lastAcls));
    for (let at = zxid === from.zxid ? from.part! : 0; at <= last; at++) {
      const more = at < last;
      if (more && !access.allowsChange(parts[at]!, zxid, lastAcls)) continue;
      const { kind, path, after, formerAcl } = parts[at]!;
      const shown =
        formerAcl === undefined || access.allowsResult(parts[at]!, zxid, lastAcls) ? after : undefined;
      const position = more ? { zxid, part: at + 1 } : { zxid };
      const id = feedStartText(position);
      const data = shown === undefined ? null : access.dataOf(path, shown);
      events.push({ kind, id, path, zxid, time, data, stat: shown?.stat ?? null, more });
      bytes += imageBytes(path, shown);
      if (bytes >= bytesMax) return { events, position };
    }
    bytes += changes.length * SKIPPED_BYTES;
    if (bytes >= bytesMax) return { events, position: { zxid } };
  }
  return { events, position: { zxid: span.through } };
}
