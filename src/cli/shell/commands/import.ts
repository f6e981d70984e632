import { isUtf8 } from "node:buffer";
import { readFile } from "node:fs/promises";
import { decodeFile } from "../../../base/decode-text.ts";
import { clientTarget } from "../../../subtree/client-target.ts";
import { ImportError, parseExport, type SubtreeExport } from "../../../subtree/export-format.ts";
import { applyImport, type ImportCounts, planImport } from "../../../subtree/import-plan.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import { CommandError, ShellExit } from "../command-error.ts";
import { progressBar } from "../output/progress-bar.ts";
import { checkPath } from "../parsing/path-check.ts";

/**
 * `import file [path] [-f] [-n]`: restores an export at its original path or at `path`. Existing znodes are left
 * unchanged, unless `-f` overwrites their data. `-n` is a dry run. Every write is checked before the first is made.
 */
export const importTree: ShellCommand = {
  options: {
    rows: [
      { name: "f", description: "overwrite the data of znodes that exist" },
      { name: "n", description: "change nothing, only check and count" },
    ],
  },
  argsMin: 1,
  argsMax: 2,
  async run(args, context) {
    const [file = "", path] = args.args;
    const { signal } = context;
    const exported = await readExport(file, context.err);
    const root = checkPath(path ?? exported.root);
    const target = clientTarget(context.client);
    const existing = args.has("f") ? "overwrite" : "keep";
    const plan = await planImport(target, exported, { root, existing, signal }).catch((error: unknown) => {
      if (!(error instanceof ImportError)) throw error;
      throw new CommandError(`Nothing was imported: ${error.message}`, ShellExit.failed, error.code);
    });
    for (const warning of plan.warnings.splice(0)) context.err(warning);
    const isDry = args.has("n");
    if (!isDry) {
      const bar = await progressBar("import", context.isJson);
      try {
        for await (const done of applyImport(target, plan, signal)) bar.update(done, plan.writes.length);
      } finally {
        bar.end();
      }
      for (const warning of plan.warnings) context.err(warning);
    }
    tell(context, root, plan.counts, isDry);
    return { path: root, file, dryRun: isDry, ...plan.counts };
  },
};

function tell(
  context: CommandContext,
  root: string,
  { created, updated, unchanged, kept }: ImportCounts,
  isDry: boolean,
): void {
  const what = isDry ? "Would import" : "Imported";
  const hint = kept > 0 ? ` (kept: they exist with other data; -f overwrites them)` : "";
  context.out(
    `${what} to ${root}: ${created} created, ${updated} updated, ${unchanged} unchanged, ${kept} kept${hint}`,
  );
}

/**
 * Reads and decodes a text file.
 * @param warn called if the file is neither UTF-8 nor UTF-16, so that its encoding has to be guessed
 */
export async function readText(file: string, warn?: (line: string) => void): Promise<string> {
  let bytes: Uint8Array;
  try {
    bytes = await readFile(file);
  } catch (error) {
    throw new CommandError(`cannot read ${file}: ${(error as Error).message}`);
  }
  const { text, encoding } = decodeFile(bytes);
  if (!encoding.startsWith("utf16") && !isUtf8(bytes))
    warn?.(
      `${file} is not saved as UTF-8: it is read as Western European text. If characters are wrong, save it as UTF-8 and import it again with -f`,
    );
  return text;
}

/** Reads and validates an export file. `warn` is passed to {@link readText}. */
export async function readExport(file: string, warn?: (line: string) => void): Promise<SubtreeExport> {
  const text = await readText(file, warn);
  try {
    return parseExport(text, file);
  } catch (error) {
    throw error instanceof ImportError ? new CommandError(error.message) : error;
  }
}
