import { stat } from "node:fs/promises";
import { undoArguments } from "../../../actions/action-error.ts";
import { checkedAcl } from "../../../actions/set-acl.ts";
import { aclToEntries } from "../../../actions/znode-values.ts";
import { counted } from "../../../base/text.ts";
import { parseAcl } from "../../../client/acl.ts";
import { type ImportSource, readDirectory } from "../../directory/read-directory.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { confirm } from "../../frame/confirmation.ts";
import type { Invocation } from "../../frame/definition.ts";
import { checkPath } from "../../frame/path-check.ts";
import { plainConsole } from "../../print/output.ts";
import { withSession } from "../../session/with-session.ts";
import { decodeExport } from "../../views/export-input.ts";
import { type ImportRequest, previewImport, rejection, runImport } from "../../views/import.ts";
import { viewOutput } from "../../views/view-context.ts";
import type { ImportFlags } from "./transfer-commands.ts";
import { readFileOrInput } from "./write-commands.ts";

/** The exit code of `--dry-run --exit-code` if there are differences. 1 and 2 are failures. */
const DRIFT_EXIT_CODE = 3;

export interface ImportCommandFlags extends ImportFlags {
  readonly prune?: boolean;
  readonly yes?: boolean;
  readonly exitCode?: boolean;
  readonly acl?: string;
}

/** `menagerie import`. */
export async function importCommand(invocation: Invocation<ImportCommandFlags>): Promise<number> {
  const { args, flags } = invocation;
  const { dryRun = false, overwrite = false, acl } = flags;
  if (flags.exitCode && !dryRun) throw new CliError("--exit-code applies only with --dry-run.");
  // Parsing a large file blocks the thread, which would use up the time for connecting.
  const source = await readSource(invocation);
  const root = checkPath(args[1] ?? source.root);
  let hasDrift = false;
  // Released scripts expect the import of a file to print only its summary.
  const isSummaryOnly = source.settings === undefined && !flags.prune && !flags.exitCode;
  const prompt = await invocation.prompt();
  await withSession(invocation, async (context) => {
    const explain = (line: string): void => {
      if (!isSummaryOnly) context.out(line);
      else if (prompt !== undefined) context.err(line);
    };
    let preview: object | undefined;
    let undo: string | undefined;
    const request: ImportRequest = {
      root,
      overwrite,
      dryRun,
      prunes: flags.prune,
      prefersAtomic: true,
      ...source.settings,
      ...(acl !== undefined && { defaultAcl: aclToEntries(checkedAcl(parseAcl(acl), root)) }),
      async onPlanned(change) {
        preview = previewImport(change, dryRun, explain);
        if (dryRun) return;
        const count = change.pruning?.count ?? 0;
        if (count > 0 && !flags.yes)
          await confirm(prompt, `Import, and delete ${counted(count, "znode")}?`, "Nothing was imported");
        context.deferTermination();
      },
      onApplied(target) {
        undo = `menagerie ${undoArguments(target)}`;
      },
    };
    const result = await runImport("import", source, request, context);
    if (undo !== undefined) explain(`To revert this, run: ${undo}`);
    hasDrift = result.created + result.updated + result.kept + (result.deleted ?? 0) > 0;
    return { file: args[0], ...result, ...preview, undo };
  });
  return flags.exitCode && hasDrift ? DRIFT_EXIT_CODE : CliExit.ok;
}

async function readSource(invocation: Invocation<ImportCommandFlags>): Promise<ImportSource> {
  const { args, flags, output } = invocation;
  const [file = "", path] = args;
  if (file === "-" || !(await stat(file).catch(() => undefined))?.isDirectory()) {
    const { err } = viewOutput(plainConsole(output), flags.json === true);
    return decodeExport(await readFileOrInput(file, invocation), file === "-" ? "The input" : file, err);
  }
  if (path === undefined) throw new CliError(`${file} is a directory. Name the znode to import it to.`);
  return readDirectory(file, checkPath(path), flags.prune === true).catch((error: unknown) =>
    Promise.reject(rejection(error)),
  );
}
