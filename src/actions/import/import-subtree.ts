import type { Client } from "../../client/index.ts";
import type { SubtreeExport } from "../export/export-format.ts";
import { type ActionOptions, asOneOperation, trackWrites } from "../operation.ts";
import { clientTarget } from "./client-target.ts";
import {
  applyImport,
  type ImportCounts,
  type ImportOptions,
  type ImportPlan,
  planImport,
} from "./import-plan.ts";

export interface ImportSubtreeOptions extends ActionOptions, Omit<ImportOptions, "signal"> {
  /** Only checks and counts. */
  readonly dryRun: boolean;
  /** Called where the result differs from the export, as early as that is known. */
  readonly onWarning: (text: string) => void;
}

/**
 * Creates the znodes of an export, after the server has checked every write.
 * @throws ImportError if a write would fail. Nothing has been written then.
 * @throws IncompleteError
 */
export async function importSubtree(
  client: Client,
  exported: SubtreeExport,
  options: ImportSubtreeOptions,
): Promise<ImportCounts> {
  const plan = await planImport(clientTarget(client), exported, options);
  for (const warning of plan.warnings.splice(0)) options.onWarning(warning);
  if (options.dryRun) return plan.counts;
  const write = () => writeImport(client, options.root, plan, options);
  await (plan.writes.length > 1 ? asOneOperation(client, options.root, write) : write());
  for (const warning of plan.warnings) options.onWarning(warning);
  return plan.counts;
}

/** Carries out a plan for the subtree at `root`. @throws IncompleteError */
export async function writeImport(
  client: Client,
  root: string,
  plan: ImportPlan,
  { signal, onProgress, finish }: ActionOptions & { readonly finish?: string },
): Promise<void> {
  const undo = { path: topOf(root, plan) };
  await trackWrites(client, { path: root, verb: "written", finish, undo, onProgress }, async (report) => {
    let written = 0;
    const target = clientTarget(client, () => report(++written, plan.writes.length));
    report(0, plan.writes.length);
    for await (const _ of applyImport(target, plan, signal));
  });
}

/** The root, or the highest ancestor that the plan creates. */
function topOf(root: string, { writes: [first] }: ImportPlan): string {
  return first !== undefined && first.path.length < root.length ? first.path : root;
}
