import { readInSteps } from "../../actions/export/export.ts";
import type { ExportedZnode } from "../../actions/export/export-format.ts";
import { currentZxid, mark, readableAncestor } from "../../actions/operation.ts";
import type { WalkStep } from "../../actions/walk/walk-step.ts";
import type { Client } from "../../client/index.ts";
import type { Responses } from "../shared/api.ts";
import { LISTABLE } from "./reads.ts";

/** The znodes of an export, without the Stats that the pages do not need. */
export async function* exportSubtree(client: Client, root: string): AsyncIterable<WalkStep<ExportedZnode>> {
  for await (const step of readInSteps(client, root, LISTABLE))
    yield { ...step, found: step.found.map(({ znode }) => znode) };
}

/** Logs the marker with which a page's import begins. */
export async function beginImport(client: Client, root: string): Promise<Responses["importBegin"]> {
  const anchor = await readableAncestor(client, root);
  if (anchor !== undefined) await mark(client, anchor, "begin");
  return { since: await currentZxid(client), anchor: anchor ?? null };
}
