import { stat } from "node:fs/promises";
import { join } from "node:path";
import { listed, undoArguments } from "../../../actions/action-error.ts";
import { absolutePath, ImportError, relativePath } from "../../../actions/export/export-format.ts";
import type { ImportChange } from "../../../actions/import/import-subtree.ts";
import { inspect } from "../../../actions/inspect.ts";
import { aclToEntries } from "../../../actions/znode-values.ts";
import { counted } from "../../../base/text.ts";
import { FRAME_BYTES_MAX } from "../../../protocol/frame.ts";
import { pathAndAncestors } from "../../../protocol/path.ts";
import { rejectIgnoredFiles } from "../../directory/git-ignored.ts";
import {
  type DirectoryListing,
  type ImportSource,
  listDirectory,
  readDirectory,
} from "../../directory/read-directory.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { commandLine } from "../../frame/command-hint.ts";
import { confirm } from "../../frame/confirmation.ts";
import type { Invocation } from "../../frame/definition.ts";
import { checkPath } from "../../frame/path-check.ts";
import { plainConsole } from "../../print/output.ts";
import { type SessionContext, withSession } from "../../session/with-session.ts";
import { decodeExport } from "../../views/export-input.ts";
import { type ImportRequest, previewImport, rejection, runImport } from "../../views/import.ts";
import { viewOutput } from "../../views/view-context.ts";
import type { ImportFlags } from "./transfer-commands.ts";
import { aclArgument, readFileOrInput } from "./write-commands.ts";

/** The exit code of `--dry-run --exit-code` if there are differences. 1 and 2 are failures. */
const DRIFT_EXIT_CODE = 3;

export interface ImportCommandFlags extends ImportFlags {
  readonly prune?: boolean;
  readonly yes?: boolean;
  readonly exitCode?: boolean;
}

/** `menagerie import`. */
export async function importCommand(invocation: Invocation<ImportCommandFlags>): Promise<number> {
  const { args, flags } = invocation;
  const { dryRun = false, overwrite = false, keepExisting = false, acl } = flags;
  if (flags.exitCode && !dryRun) throw new CliError("--exit-code applies only with --dry-run.");
  // Parsing a large file blocks the thread, which would use up the time for connecting.
  const input = await readInput(invocation);
  const listing = "files" in input ? input : undefined;
  const root = checkPath("files" in input ? args[1]! : (args[1] ?? input.root));
  if (listing !== undefined) await rejectIgnoredFiles(listing, invocation.variables).catch(reject);
  const sourceWarnings = listing?.files.length === 0 ? [`There is no file in ${args[0]}`] : [];
  let hasDrift = false;
  // An export file may have a great many znodes, so its plain import prints only the summary.
  const isSummaryOnly = listing === undefined && !flags.prune && !dryRun;
  const prompt = await invocation.prompt();
  await withSession(invocation, async (context) => {
    const source = "files" in input ? await readFiles(input, root, flags, context).catch(reject) : input;
    const explain = (line: string): void => {
      if (!isSummaryOnly) context.out(line);
      else if (prompt !== undefined) context.err(line);
    };
    let preview: object | undefined;
    let undo: string | undefined;
    const request: ImportRequest = {
      root,
      overwrite,
      keepExisting,
      dryRun,
      prunes: flags.prune,
      prefersAtomic: true,
      sourceWarnings,
      consent: { widenAcls: flags.widenAcls, yes: flags.yes, prompt },
      ...source.settings,
      ...(acl !== undefined && { acl: aclToEntries(aclArgument(acl, root)) }),
      async onPlanned(change) {
        preview = previewImport(change, dryRun, explain);
        hasDrift = Boolean(change.raised?.length);
        const emptied = listing === undefined ? [] : emptiedFolders(listing, root, change);
        if (emptied.length > 0) {
          const text = `there is no file in ${listed(emptied)}, as in an uninitialised submodule or an unmounted volume`;
          if (!dryRun && (flags.yes || prompt === undefined))
            throw new ImportError(
              `${text}. To prune there, remove the folder, add a file such as .gitkeep, or confirm at a terminal without --yes`,
              "BADARGUMENTS",
            );
          context.err(`Pruning needs a confirmation at a terminal, because ${text}`);
        }
        if (dryRun) return;
        const count = change.pruning?.count ?? 0;
        if (count + emptied.length > 0 && !flags.yes)
          await confirm(prompt, `Import, and delete ${counted(count, "znode")}?`, "Nothing was imported");
        context.deferTermination();
      },
      onApplied(target) {
        undo = commandLine(undoArguments(target)!, flags);
      },
    };
    const result = await runImport("import", source, request, context);
    // Only Menagerie has inspections, and the history that an undo needs. The import has succeeded in any case.
    const hasHistory = () => inspect(context.client, "policies", root).then(Boolean, () => true);
    if (undo !== undefined && (await hasHistory())) explain(`To revert this, run: ${undo}`);
    hasDrift ||= result.created + result.updated + result.kept + (result.deleted ?? 0) > 0;
    return { file: args[0], ...result, ...preview, undo };
  });
  return flags.exitCode && hasDrift ? DRIFT_EXIT_CODE : CliExit.ok;
}

async function readInput(
  invocation: Invocation<ImportCommandFlags>,
): Promise<ImportSource | DirectoryListing> {
  const { args, flags, output } = invocation;
  const [file = "", path] = args;
  if (file === "-" || !(await stat(file).catch(() => undefined))?.isDirectory()) {
    const { err } = viewOutput(plainConsole(output), flags.json === true);
    return decodeExport(await readFileOrInput(file, invocation), file === "-" ? "The input" : file, err);
  }
  if (path === undefined) throw new CliError(`${file} is a directory. Name the znode to import it to.`);
  return listDirectory(file).catch(reject);
}

function reject(error: unknown): never {
  throw rejection(error);
}

/** Checks the size of every file before it reads the first. */
async function readFiles(
  listing: DirectoryListing,
  root: string,
  { prune = false, overwrite }: ImportCommandFlags,
  { client, requestBytesMax = FRAME_BYTES_MAX }: SessionContext,
): Promise<ImportSource> {
  for (const { path, znode, bytes } of listing.files) {
    if (bytes <= requestBytesMax) continue;
    // The file may need no write, if a client with a higher limit has stored it.
    const stored = await client.exists(absolutePath(root, znode));
    if (stored === null || (overwrite && stored.dataLength !== bytes))
      throw new ImportError(
        `${join(listing.directory, path)} has ${bytes} bytes, but jute.maxbuffer allows only ${requestBytesMax}`,
      );
  }
  return readDirectory(listing, root, prune);
}

/** The empty folders of the source for which the change deletes znodes or data. */
function emptiedFolders(
  { directory, emptyFolders }: DirectoryListing,
  root: string,
  { plan, pruning }: ImportChange,
): string[] {
  const deleted = pruning?.levels.flat().map(({ path }) => path) ?? [];
  const overwritten = [...(plan.oldLengths ?? [])].flatMap(([path, length]) => (length > 0 ? path : []));
  const affected = new Set(
    [...deleted, ...overwritten].flatMap((path) => pathAndAncestors(relativePath(root, path) || "/")),
  );
  return [...emptyFolders].flatMap((path) => (affected.has(path) ? join(directory, path) : []));
}
