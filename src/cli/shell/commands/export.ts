import { writeFile } from "node:fs/promises";
import { isMasked } from "../../../actions/acl-entry.ts";
import { readSubtree } from "../../../actions/export/export.ts";
import { EXPORT_FORMAT } from "../../../actions/export/export-format.ts";
import { CliError } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { progressBar } from "../../print/progress-bar.ts";
import type { ShellCommand } from "../command.ts";

/** `export path [file]`: writes a subtree as JSON to a file or to standard output. Ephemeral znodes are skipped. */
export const exportTree: ShellCommand = {
  options: { rows: [] },
  argsMin: 1,
  argsMax: 2,
  async run(args, context) {
    const [path = "", file] = args.args;
    const bar = await progressBar("export", context.isJson);
    const subtree = await readSubtree(context.client, checkPath(path), bar.update, context.signal).finally(
      () => bar.end(),
    );
    const exported = { format: EXPORT_FORMAT, ...subtree };
    const masked = subtree.znodes.filter(({ acl }) => acl?.some(isMasked)).length;
    if (masked > 0)
      context.err(
        `The server hides the password hashes in ${masked} of the ACLs, so import cannot create those znodes. Log in as a user with the admin permission and export again`,
      );
    const text = `${JSON.stringify(exported, null, 2)}\n`;
    if (file === undefined) {
      context.out(text.trimEnd());
      return exported;
    }
    try {
      await writeFile(file, text);
    } catch (error) {
      throw new CliError(`cannot write ${file}: ${(error as Error).message}`);
    }
    context.out(`Exported ${exported.znodes.length} znodes of ${path} to ${file}`);
    return { path, file, znodes: exported.znodes.length };
  },
};
