import { readInSteps } from "../../actions/export/export.ts";
import type { ExportedZnode } from "../../actions/export/export-format.ts";
import { clientTarget } from "../../actions/import/client-target.ts";
import { decide, type ImportCounts } from "../../actions/import/import-plan.ts";
import { currentZxid, mark, readableAncestor } from "../../actions/operation.ts";
import type { WalkStep } from "../../actions/walk/walk-step.ts";
import type { Client } from "../../client/index.ts";
import type { Answers } from "../shared/api.ts";
import { LISTABLE } from "./reads.ts";

/** The znodes of an export, without the Stats that the pages do not need. */
export async function* exportSubtree(client: Client, root: string): AsyncIterable<WalkStep<ExportedZnode>> {
  for await (const step of readInSteps(client, root, LISTABLE))
    yield { ...step, found: step.found.map(({ znode }) => znode) };
}

/** One batch of an import. The paths are absolute, and their parents exist. */
export interface ImportBatch {
  readonly znodes: readonly ExportedZnode[];
  readonly existing: "keep" | "overwrite";
  readonly run: "preview" | "write";
}

/** Writes a batch, or only counts what writing it would do. The pages use `planImport`, which checks a whole file. */
export async function importBatch(
  client: Client,
  { znodes, existing, run }: ImportBatch,
): Promise<ImportCounts> {
  const target = clientTarget(client);
  const decisions = (await target.inspect(znodes)).map((found, index) =>
    decide(znodes[index]!, found, existing),
  );
  if (run === "write") await target.write(decisions.flatMap(({ write }) => write ?? []));
  const counts = { created: 0, updated: 0, unchanged: 0, kept: 0 };
  for (const { outcome } of decisions) counts[outcome]++;
  return counts;
}

/** Logs the marker with which a page's import begins. */
export async function beginImport(client: Client, root: string): Promise<Answers["importBegin"]> {
  const anchor = await readableAncestor(client, root);
  if (anchor !== undefined) await mark(client, anchor, "begin");
  return { since: await currentZxid(client), anchor: anchor ?? null };
}
