// Plans the undo of the deletions that a person has picked, as one plan.

import type { HistoryLine, StepLine } from "../../protocol/history.ts";
import { parentOf, pathAndAncestors } from "../../protocol/path.ts";
import { listed } from "../action-error.ts";
import { type Deletion, zxidBefore } from "./deletions.ts";
import type { SendQuery } from "./last-deletion.ts";
import { findDeletes, type UndoChoice } from "./session-deletion.ts";
import type { DeletionSearch } from "./subtree-deletion.ts";
import { planWithAncestors } from "./with-ancestors.ts";

type PathLine = Extract<HistoryLine, { type: "step" | "conflict" | "skipped" }>;

/**
 * Restores each znode as `--deleted-by` does, with any missing parents. If several of the deletions have removed the
 * same path, the newest one decides.
 */
export function pickedDeletions(
  sendQuery: SendQuery,
  { root, all }: DeletionSearch,
  picked: readonly Deletion[],
): UndoChoice & { readonly from: string; readonly to: string } {
  const deletions = [...new Set(picked)].sort((a, b) => Number(a.first.zxid) - Number(b.first.zxid));
  const from = zxidBefore(deletions[0]!.first);
  const parents = new Set(
    deletions.flatMap(({ paths }) => [...paths.keys()].flatMap((path) => pathAndAncestors(path).slice(1))),
  );
  // A plan can restore a missing parent only if its period includes that parent's deletion.
  const to = lastOf([
    ...deletions,
    ...all.filter(({ paths }) => [...paths.keys()].some((path) => parents.has(path))),
  ]);
  // Each plan reads a snapshot, so deletions with no write between them share one.
  const groups = new Map(deletions.map(({ preceding }) => [preceding.write, [] as Deletion[]]));
  for (const each of deletions) groups.get(each.preceding.write)!.push(each);

  async function* plan(): AsyncIterable<HistoryLine> {
    const byPath = new Map<string, PathLine>();
    const others = new Map<string, HistoryLine>();
    for (const group of [...groups.values()].reverse()) {
      /** The znodes that a newer deletion restores with another ACL, which may not protect this one's names. */
      const differing = new Set<string | undefined>();
      for await (const line of planOf(sendQuery, root, group, to)) {
        if (line.type !== "step" && line.type !== "conflict" && line.type !== "skipped") {
          if (line.type !== "range") others.set(JSON.stringify(line), line);
          continue;
        }
        const { path } = line;
        const newer = byPath.get(path);
        if (newer !== undefined) {
          if (line.type === "step" && (newer.type !== "step" || aclOf(newer) !== aclOf(line)))
            differing.add(path);
        } else if (line.type === "step" && differing.has(parentOf(path))) {
          differing.add(path);
          byPath.set(path, {
            type: "conflict",
            path,
            reason: "its parent is not restored with the same ACL",
          });
        } else byPath.set(path, line);
      }
    }
    // A parent's path is a prefix of its child's, so it sorts first.
    yield* [...byPath.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
    yield* others.values();
    yield { type: "range", from, fromTime: deletions[0]!.first.time, to };
  }
  return { from, to, notes: notesAboutRepeats(deletions), plan };
}

function notesAboutRepeats(deletions: readonly Deletion[]): string[] {
  const seen = new Set<string>();
  const repeated = new Set<string>();
  for (const { paths } of deletions)
    for (const path of paths.keys()) (seen.has(path) ? repeated : seen).add(path);
  if (repeated.size === 0) return [];
  return [`Several of these deletions have removed ${listed([...repeated])}. Only the last value returns`];
}

async function* planOf(
  sendQuery: SendQuery,
  root: string,
  group: readonly Deletion[],
  to: string,
): AsyncIterable<HistoryLine> {
  const deletes = new Set(group.flatMap(({ paths }) => [...paths].map(([path, zxid]) => `${zxid} ${path}`)));
  const period = { from: zxidBefore(group[0]!.first), to: lastOf(group) };
  const { from, paths, revise } = await findDeletes(sendQuery, root, period, ({ zxid, path }) =>
    deletes.has(`${Number(zxid)} ${path}`),
  );
  const ancestors = new Set([...paths].flatMap((path) => pathAndAncestors(path).slice(1)));
  async function* lines(): AsyncIterable<HistoryLine> {
    for await (const line of planWithAncestors(sendQuery, { queryType: "undo", path: root, from, to })) {
      const isParent = line.type === "step" && ancestors.has(line.path);
      // A parent that exists keeps its data. The server has planned its children for its old ACL, so that step matters.
      if (isParent && (line.op === "create" || line.op === "setACL")) yield line;
      else if ((line.type !== "step" && line.type !== "conflict") || paths.has(line.path)) yield line;
    }
  }
  yield* revise(lines());
}

function lastOf(deletions: readonly Deletion[]): string {
  return deletions.reduce((a, b) => (Number(b.last.zxid) > Number(a.last.zxid) ? b : a)).last.zxid;
}

function aclOf({ after }: StepLine): string {
  return JSON.stringify(after?.acl);
}
