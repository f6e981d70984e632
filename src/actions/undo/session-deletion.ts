import type { HistoryQuery } from "../../protocol/history.ts";
import { pathAndAncestors } from "../../protocol/path.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { SendQuery } from "./last-deletion.ts";
import type { SubtreeDeletion } from "./subtree-deletion.ts";

/** Finds what one session has deleted at or below `root` in a period, and the containers that were reaped as a result. */
export async function sessionDeletion(
  sendQuery: SendQuery,
  root: string,
  session: bigint,
  period: Pick<HistoryQuery, "from" | "to">,
): Promise<Pick<HistoryQuery, "from" | "to"> & Pick<SubtreeDeletion, "notes" | "paths">> {
  const [paths, ancestors, notes] = [new Set<string>(), new Set<string>(), [] as string[]];
  let { from, to } = period;
  for await (const line of sendQuery({
    queryType: "changes",
    path: root,
    depth: -1,
    ...period,
    dataBytesMax: 0,
  })) {
    if (line.type === "note") notes.push(line.text);
    if (line.type !== "change" || line.kind !== "delete") continue;
    if (line.cause === undefined ? BigInt(line.session) !== session : !ancestors.has(line.path)) continue;
    if (paths.size === 0) from = zxidText((Number(line.zxid) - 1) as Zxid);
    to = line.zxid;
    paths.add(line.path);
    for (const path of pathAndAncestors(line.path).slice(1)) ancestors.add(path);
  }
  if (paths.has(root)) for (const path of pathAndAncestors(root)) paths.add(path);
  return { from, to, paths, notes };
}
