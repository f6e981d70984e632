import { checkPath } from "../../frame/path-check.ts";
import { readExport } from "../../views/export-input.ts";
import { runImport } from "../../views/import.ts";
import type { ShellCommand } from "../command.ts";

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
      overwriteFlag: "-f",
    } as const;
    return { file, ...(await runImport(exported, options, context)) };
  },
};
