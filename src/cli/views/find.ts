import {
  applyDeletion,
  DEFAULT_ZNODES_PER_SECOND,
  type DeletionPlan,
  planDeletion,
} from "../../actions/delete-found.ts";
import { type FindCriteria, type FoundZnode, findZnodes, type SearchOptions } from "../../actions/find.ts";
import { counted, shellWord } from "../../base/text.ts";
import type { Denied } from "../../protocol/children-scan.ts";
import { commandLine } from "../frame/command-hint.ts";
import { confirm, type Prompt } from "../frame/confirmation.ts";
import type { ConnectionFlags } from "../frame/flags.ts";
import { withProgressBar } from "../print/progress-bar.ts";
import type { ViewContext } from "./view-context.ts";

const PREVIEWED_PATHS_MAX = 20;
const KEPT: Readonly<Record<keyof DeletionPlan["kept"], string>> = {
  ephemeral: "ephemeral; --kind ephemeral deletes those",
  system: "part of /zookeeper",
  parent: "with children that stay",
};

export interface DeleteFoundFlags extends ConnectionFlags {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly rate?: number;
}

type SearchContext = ViewContext & Pick<SearchOptions, "onUndated">;

interface DeletionContext extends SearchContext {
  readonly prompt: Prompt | undefined;
  deferTermination(): void;
}

/** Prints one line for each match. */
export async function showFound(
  root: string,
  criteria: FindCriteria,
  context: SearchContext,
): Promise<Denied> {
  const { client, signal, isJson, onUndated } = context;
  const held: (readonly FoundZnode[])[] = [];
  // On a terminal, the paths would overwrite the progress bar.
  const onFound = (found: readonly FoundZnode[]): void => {
    if (process.stdout.isTTY && !isJson) held.push(found);
    else print(found, context);
  };
  const unreadable = await withProgressBar("Searching", isJson, (onProgress) =>
    findZnodes(client, root, criteria, { signal, onProgress, onFound, onUndated }),
  );
  for (const found of held) print(found, context);
  if (unreadable.count > 0) context.emit({ unreadable });
  return unreadable;
}

/** Previews the deletion of the matches, asks for confirmation, and deletes them. */
export async function deleteFound(
  root: string,
  criteria: FindCriteria,
  flags: DeleteFoundFlags,
  context: DeletionContext,
): Promise<Denied> {
  const { dryRun = false, yes, rate = DEFAULT_ZNODES_PER_SECOND } = flags;
  const { client, signal, isJson, out, emit, onUndated } = context;
  const plan = await withProgressBar("Searching", isJson, (onProgress) =>
    planDeletion(client, root, criteria, { signal, onProgress, onUndated }),
  );
  const { count, kept, unreadable } = plan;
  preview(plan, dryRun || isJson ? count : PREVIEWED_PATHS_MAX, context);
  if (dryRun || count === 0) {
    out(count === 0 ? "There is nothing to delete." : `Would delete ${counted(count, "znode")}.`);
    emit({ selected: count, deleted: 0, changed: 0, kept, unreadable });
    return unreadable;
  }
  if (!yes) await confirm(context.prompt, `Delete ${counted(count, "znode")}?`, "Nothing was deleted");
  context.deferTermination();
  let undo: string | undefined;
  const onDeleted = (zxid: string): void => {
    undo ??= commandLine(`undo ${zxid} ${shellWord(root)}`, flags);
  };
  const deleted = await withProgressBar("Deleting", isJson, (onProgress) =>
    applyDeletion(client, plan, { signal, onProgress, onDeleted, znodesPerSecond: rate }),
  );
  const keptCount = Object.values(kept).reduce((sum, each) => sum + each, 0);
  const leftOut = count - deleted + keptCount;
  out(
    `Deleted ${counted(deleted, "znode")}.${leftOut > 0 ? ` Left out: ${counted(leftOut, "matching znode")}.` : ""}`,
  );
  if (deleted < count) out(`Skipped ${counted(count - deleted, "znode")} that changed after the search.`);
  if (undo !== undefined) out(`To revert this, run: ${undo}`);
  emit({ selected: count, deleted, changed: count - deleted, kept, unreadable, undo });
  return unreadable;
}

function print(znodes: readonly FoundZnode[], { out, emit }: ViewContext): void {
  for (const { path, kind, owner = null, bytes, children, ctime, mtime } of znodes) {
    out(path);
    emit({ path, kind, owner, bytes, children, ctime, mtime });
  }
}

function preview({ levels, count, kept }: DeletionPlan, pathsMax: number, context: ViewContext): void {
  print(levels.flat().slice(0, pathsMax), context);
  if (count > pathsMax) context.out(`… and ${count - pathsMax} more. --dry-run lists all.`);
  for (const [reason, number] of Object.entries(kept) as [keyof typeof kept, number][])
    if (number > 0) context.out(`Keeping ${counted(number, "matching znode")}: ${KEPT[reason]}.`);
}
