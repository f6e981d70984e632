import type { Client } from "../../client/index.ts";
import { clientTarget } from "../../subtree/client-target.ts";
import { isExported } from "../../subtree/export.ts";
import { type ExportedZnode, relativePath } from "../../subtree/export-format.ts";
import { decide, type ImportCounts } from "../../subtree/import-plan.ts";
import { exportedZnode } from "../../subtree/znode-values.ts";
import type { WalkStep } from "../shared/api.ts";
import { withData } from "./reads.ts";
import { pacedWalk } from "./walk.ts";

/** A subtree as the shell exports it: without ephemerals, and without /zookeeper if the root is exported. */
export async function* exportSubtree(client: Client, root: string): AsyncIterable<WalkStep<ExportedZnode>> {
  let deniedLeaves = 0;
  for await (const step of pacedWalk(client, root)) {
    const kept = step.found.filter(({ path, stat }) => isExported(root, path, stat));
    const acls = new Map(kept.map(({ path, acl }) => [path, acl]));
    // The admin permission shows a znode's ACL but not its data. The walk only notices that if there are children.
    const countLeaf = (forbidden: string): void => {
      if (kept.some(({ path, stat }) => path === forbidden && stat.numChildren === 0)) deniedLeaves++;
    };
    if (kept.length === 0) yield { ...step, found: [], denied: step.denied + deniedLeaves };
    for await (const batch of withData(client, kept, countLeaf)) {
      const found = batch.map(({ path, data }) =>
        exportedZnode(relativePath(root, path), data, acls.get(path)!),
      );
      yield { ...step, found, denied: step.denied + deniedLeaves };
    }
  }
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
