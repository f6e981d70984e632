import { decodeRule, restrictsReads } from "../../core/access/rules/stored-rules.ts";
import { ROOT_PATH } from "../../protocol/path.ts";
import { RULES_PATH } from "../../protocol/rules.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { Archive } from "./archive.ts";
import { replayAfter } from "./reach.ts";
import { Replay } from "./replay.ts";

const RULES = { path: RULES_PATH, depth: 1 };

/** A subtree that a rule has hidden until a txn. */
export type EndedRule = readonly [top: string, zxid: Zxid];

/**
 * The `read=` rules whose znodes were deleted above `after` up to `through`. Where the files do not tell, such a rule may
 * have covered the whole tree.
 */
export async function endedRules(archive: Archive, after: Zxid, through: Zxid): Promise<EndedRule[]> {
  if (through <= after) return [];
  let replay =
    (await Replay.before(archive, RULES, after, through)) ?? (await replayAfter(archive, RULES, -1, through));
  while (replay !== undefined && replay.end < through)
    replay = await replayAfter(archive, RULES, replay.end, through);
  if (replay === undefined) return [[ROOT_PATH, through]];
  const ended: EndedRule[] = [[ROOT_PATH, replay.exactFrom]];
  await replay.skipTo(Math.max(after, replay.exactFrom) as Zxid);
  for await (const changes of replay.changes(RULES, through)) {
    for (const { zxid, before } of changes.filter(({ kind }) => kind === "delete")) {
      const content = decodeRule(before!.data);
      if (restrictsReads(content)) ended.push([content.rule!.name, zxid]);
    }
  }
  return ended;
}
