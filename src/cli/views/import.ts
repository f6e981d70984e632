import { ImportError, type SubtreeExport } from "../../actions/export/export-format.ts";
import { importSubtree } from "../../actions/import/import-subtree.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { withProgressBar } from "../print/progress-bar.ts";
import type { ViewContext } from "./view-context.ts";

export interface ImportRequest {
  readonly root: string;
  readonly overwrite?: boolean;
  readonly dryRun?: boolean;
}

/**
 * Imports a subtree and prints the counts. Resolves with the result for `--json`.
 * @param overwriteFlag how the command spells the option that overwrites data
 */
export async function runImport(
  verb: "import" | "copy",
  exported: SubtreeExport,
  { root, overwrite, dryRun = false }: ImportRequest,
  { client, signal, isJson, out, err }: ViewContext,
  overwriteFlag = "--overwrite",
): Promise<object> {
  const done = verb === "copy" ? "Copied" : "Imported";
  const warnings: string[] = [];
  const onWarning = (text: string): void => {
    warnings.push(text);
    err(text);
  };
  const options = { root, existing: overwrite ? "overwrite" : "keep", dryRun, signal, onWarning } as const;
  const counts = await withProgressBar(verb, isJson, (onProgress) =>
    importSubtree(client, exported, { ...options, onProgress }),
  ).catch((error: unknown) => {
    if (!(error instanceof ImportError)) throw error;
    throw new CliError(`Nothing was ${done.toLowerCase()}: ${error.message}`, CliExit.failed, error.code);
  });
  const { created, updated, unchanged, kept } = counts;
  const hint = kept > 0 ? ` (kept: they exist with other data; ${overwriteFlag} overwrites them)` : "";
  out(
    `${dryRun ? `Would ${verb}` : done} to ${root}: ${created} created, ${updated} updated, ${unchanged} unchanged, ${kept} kept${hint}`,
  );
  return { path: root, dryRun, ...counts, ...(warnings.length > 0 && { warnings }) };
}
