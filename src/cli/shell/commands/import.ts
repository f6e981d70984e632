import { isUtf8 } from "node:buffer";
import { readFile } from "node:fs/promises";
import { gunzipSync } from "node:zlib";
import { ImportError, parseExport, type SubtreeExport } from "../../../actions/export/export-format.ts";
import { clientTarget } from "../../../actions/import/client-target.ts";
import { applyImport, planImport } from "../../../actions/import/import-plan.ts";
import { decodeFile } from "../../../base/decode-text.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { progressBar } from "../../print/progress-bar.ts";
import type { CommandContext, ShellCommand } from "../command.ts";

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
    const exported = await readExport(file, context.err);
    const root = checkPath(path ?? exported.root);
    const options = {
      root,
      overwrite: args.has("f"),
      dryRun: args.has("n"),
      verb: "import",
      flag: "-f",
    } as const;
    return { file, ...(await writeExport(exported, options, context)) };
  },
};

/** How {@link writeExport} writes and reports. */
export interface WriteExportOptions {
  readonly root: string;
  readonly overwrite: boolean;
  readonly dryRun: boolean;
  readonly verb: "import" | "copy";
  /** The option that overwrites data. Default: `--overwrite`. */
  readonly flag?: string;
}

/** Checks all writes, makes them, and prints the counts. Resolves with the result for `--json`. */
export async function writeExport(
  exported: SubtreeExport,
  { root, overwrite, dryRun, verb, flag = "--overwrite" }: WriteExportOptions,
  context: CommandContext,
): Promise<object> {
  const { signal } = context;
  const done = verb === "copy" ? "Copied" : "Imported";
  const target = clientTarget(context.client);
  const existing = overwrite ? "overwrite" : "keep";
  const plan = await planImport(target, exported, { root, existing, signal }).catch((error: unknown) => {
    if (!(error instanceof ImportError)) throw error;
    throw new CliError(`Nothing was ${done.toLowerCase()}: ${error.message}`, CliExit.failed, error.code);
  });
  for (const warning of plan.warnings.splice(0)) context.err(warning);
  if (!dryRun) {
    const bar = await progressBar(verb, context.isJson);
    try {
      for await (const count of applyImport(target, plan, signal)) bar.update(count, plan.writes.length);
    } finally {
      bar.end();
    }
    for (const warning of plan.warnings) context.err(warning);
  }
  const { created, updated, unchanged, kept } = plan.counts;
  const hint = kept > 0 ? ` (kept: they exist with other data; ${flag} overwrites them)` : "";
  context.out(
    `${dryRun ? `Would ${verb}` : done} to ${root}: ${created} created, ${updated} updated, ${unchanged} unchanged, ${kept} kept${hint}`,
  );
  return { path: root, dryRun, ...plan.counts };
}

/**
 * Reads and decodes a text file.
 * @param warn called if the file is neither UTF-8 nor UTF-16, so that its encoding has to be guessed
 */
export async function readText(file: string, warn?: (line: string) => void): Promise<string> {
  return textOf(await readBytes(file), file, warn);
}

async function readBytes(file: string): Promise<Uint8Array> {
  try {
    return await readFile(file);
  } catch (error) {
    throw new CliError(`cannot read ${file}: ${(error as Error).message}`);
  }
}

function textOf(bytes: Uint8Array, file: string, warn?: (line: string) => void): string {
  const { text, encoding } = decodeFile(bytes);
  if (!encoding.startsWith("utf16") && !isUtf8(bytes))
    warn?.(
      `${file} is not saved as UTF-8: it is read as Western European text. If characters are wrong, save it as UTF-8 and import it again with -f`,
    );
  return text;
}

/** Reads and validates an export file. `warn` is passed to {@link readText}. */
export async function readExport(file: string, warn?: (line: string) => void): Promise<SubtreeExport> {
  return decodeExport(await readBytes(file), file, warn);
}

/** A string cannot be much longer. */
const UNZIPPED_BYTES_MAX = 500 * 1024 * 1024;

/** ZooNavigator's exports are gzipped. */
function unzipped(bytes: Uint8Array, file: string): Uint8Array {
  if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) return bytes;
  try {
    return gunzipSync(bytes, { maxOutputLength: UNZIPPED_BYTES_MAX });
  } catch (error) {
    throw new CliError(
      `${file} is a damaged gzip file, or holds more than 500 MiB: ${(error as Error).message}`,
    );
  }
}

/** Validates the content of an export file. */
export function decodeExport(bytes: Uint8Array, file: string, warn?: (line: string) => void): SubtreeExport {
  const text = textOf(unzipped(bytes, file), file, warn);
  try {
    return parseExport(text, file);
  } catch (error) {
    throw error instanceof ImportError ? new CliError(error.message) : error;
  }
}
