import { ImportError, type SubtreeExport } from "../../actions/export/export-format.ts";
import { MixtureError } from "../../actions/import/import-plan.ts";
import {
  type ImportChange,
  type ImportResult,
  type ImportSubtreeOptions,
  importSubtree,
} from "../../actions/import/import-subtree.ts";
import { VERSIONS_NOTE } from "../../actions/versions-note.ts";
import { counted } from "../../base/text.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { withProgressBar } from "../print/progress-bar.ts";
import type { ViewContext } from "./view-context.ts";
import { confirmWidening, type WideningConsent } from "./widening.ts";

const PREVIEWED_PATHS_MAX = 20;

export interface ImportRequest
  extends Pick<
    ImportSubtreeOptions,
    | "prunes"
    | "prefersAtomic"
    | "acl"
    | "defaultAcl"
    | "origin"
    | "acceptsData"
    | "raisesOnlyWithWrites"
    | "requiresAll"
    | "files"
    | "onPlanned"
    | "onApplied"
  > {
  readonly root: string;
  readonly consent?: WideningConsent;
  /** What the caller has found in the source. */
  readonly sourceWarnings?: readonly string[];
  /** How many znodes of the source were left out, because they are ephemeral. */
  readonly ephemerals?: number;
  readonly overwrite?: boolean;
  readonly keepExisting?: boolean;
  readonly dryRun?: boolean;
}

/**
 * Imports a subtree and prints the counts. Resolves with the result for `--json`.
 * @param flags how the command spells the options that decide about existing znodes
 */
export async function runImport(
  verb: "import" | "copy",
  exported: SubtreeExport,
  {
    root,
    overwrite,
    keepExisting,
    dryRun = false,
    sourceWarnings = [],
    ephemerals = 0,
    consent,
    ...settings
  }: ImportRequest,
  { client, signal, isJson, out, err }: ViewContext,
  flags = { overwrite: "--overwrite", keepExisting: "--keep-existing" },
): Promise<ImportResult & { readonly path: string; readonly dryRun: boolean }> {
  const done = verb === "copy" ? "Copied" : "Imported";
  const warnings: string[] = [];
  const onWarning = (text: string): void => {
    warnings.push(text);
    err(text);
  };
  for (const text of sourceWarnings) onWarning(text);
  let unpruned = 0;
  const onUnpruned = (count: number): void => {
    unpruned = count;
  };
  // A dry run lists the differences that the import would reject.
  const existing = overwrite ? "overwrite" : keepExisting || dryRun ? "keep" : "reject";
  const choice = `Add ${flags.overwrite} to replace the data of existing znodes, or ${flags.keepExisting} to leave them as they are`;
  const safeAnswer = [
    "Restrict the destination first, or choose the ACL of new znodes with --acl",
    ...(settings.prunes ? ["If a file was renamed, rename its znode with menagerie move first"] : []),
  ].join(". ");
  const onWidening = async (widening: string): Promise<void> => {
    await confirmWidening(widening, { ...consent, dryRun }, `Nothing was ${done.toLowerCase()}`, safeAnswer);
    onWarning(widening);
  };
  const options = { root, existing, dryRun, signal, onWarning, confirmWidening: onWidening } as const;
  const counts = await withProgressBar(verb, isJson, (onProgress) =>
    importSubtree(client, exported, { ...settings, ...options, onProgress, onUnpruned }),
  ).catch((error: unknown) => {
    if (error instanceof MixtureError) error.message += `. ${choice}`;
    throw rejection(error, done);
  });
  const { created, updated, unchanged, kept, deleted } = counts;
  const pruned = deleted === undefined ? "" : `${deleted} deleted, `;
  const hint = kept > 0 ? ` (kept: they exist with other data; ${flags.overwrite} overwrites them)` : "";
  const omissions = [
    ephemerals > 0 && counted(ephemerals, "ephemeral znode"),
    unpruned > 0 && `${counted(unpruned, "znode")} that pruning keeps`,
  ].filter(Boolean);
  const leftOut = omissions.length > 0 ? `. Left out: ${omissions.join(", ")}` : "";
  out(
    `${dryRun ? `Would ${verb}` : done} to ${root}: ${created} created, ${updated} updated, ${pruned}${unchanged} unchanged, ${kept} kept${hint}${leftOut}`,
  );
  if (kept > 0 && !keepExisting) onWarning(`Without a choice, this ${verb} would be refused. ${choice}`);
  // The files of a directory never had versions.
  const notes = created > 0 && settings.files === undefined ? [VERSIONS_NOTE] : undefined;
  if (notes) err(`Note: ${VERSIONS_NOTE}.`);
  return { path: root, dryRun, ...counts, ...(notes && { notes }), ...(warnings.length > 0 && { warnings }) };
}

/** Adds to an ImportError that nothing was written. Returns any other error unchanged. */
export function rejection(error: unknown, done = "Imported"): unknown {
  if (!(error instanceof ImportError)) return error;
  return new CliError(`Nothing was ${done.toLowerCase()}: ${error.message}`, CliExit.failed, error.code);
}

/** Prints the paths that differ, deletions first, and returns them for `--json`. Values may be secret, so it omits them. */
export function previewImport(
  { plan, pruning, isAtomic }: ImportChange,
  showsAll: boolean,
  out: (line: string) => void,
): object {
  const differences = {
    delete:
      pruning?.levels
        .flat()
        .map(({ path }) => path)
        .sort() ?? [],
    update: plan.writes.flatMap(({ path, version }) => (version === undefined ? [] : path)),
    create: plan.writes.flatMap(({ path, version }) => (version === undefined ? path : [])),
    keep: plan.kept ?? [],
  };
  for (const [verb, paths] of Object.entries(differences)) {
    const shown = showsAll ? paths : paths.slice(0, PREVIEWED_PATHS_MAX);
    for (const path of shown) out(`${verb.padEnd(6)} ${path}`);
    if (shown.length < paths.length) out(`… and ${paths.length - shown.length} more. --dry-run lists all.`);
  }
  if (!isAtomic)
    out("This change is not atomic, because it does not fit into one multi. Clients can see a part of it.");
  return { differences, atomic: isAtomic };
}
