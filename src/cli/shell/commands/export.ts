import { checkPath } from "../../frame/path-check.ts";
import { exportToFile } from "../../views/export.ts";
import type { ShellCommand } from "../command.ts";

/** `export path [file]`: writes a subtree as JSON to a file or to standard output. Ephemeral znodes are skipped. */
export const exportTree: ShellCommand = {
  options: { rows: [] },
  argsMin: 1,
  argsMax: 2,
  run: async ({ args: [path = "", file] }, context) => exportToFile(checkPath(path), file, context),
};
