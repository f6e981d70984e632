import { constants } from "node:buffer";
import { constants as fileConstants } from "node:fs";
import { access, lstat, realpath, stat, writeFile } from "node:fs/promises";
import { isMasked } from "../../actions/acl-entry.ts";
import { readSubtree } from "../../actions/export/export.ts";
import { EXPORT_FORMAT, type ExportedZnode } from "../../actions/export/export-format.ts";
import { replaceFile } from "../../base/replace-file.ts";
import { escapeControls } from "../../base/text.ts";
import { copyAcl, involvesAcl } from "../../tools/posix-acl.ts";
import { CliError } from "../frame/cli-error.ts";
import { withProgressBar } from "../print/progress-bar.ts";
import type { ViewContext } from "./view-context.ts";

/** Writes a subtree as JSON to a file, or to standard output without one or for `-`. Ephemeral znodes are skipped. */
export async function exportToFile(
  path: string,
  file: string | undefined,
  context: ViewContext,
): Promise<object> {
  const { client, signal, isJson } = context;
  const subtree = await withProgressBar("export", isJson, (update) =>
    readSubtree(client, path, update, signal, lengthCheck(path)),
  );
  const exported = { format: EXPORT_FORMAT, ...subtree };
  const masked = subtree.znodes.filter(({ acl }) => acl?.some(isMasked)).length;
  if (masked > 0)
    throw new CliError(
      `Nothing was exported: the server hides the password hashes in ${masked} of the ACLs, so import could not create those znodes. Log in as a user with the admin permission, or export only the data with menagerie export --dir`,
    );
  let text: string;
  try {
    text = escapeControls(JSON.stringify(exported, null, 2));
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw tooLarge(path);
  }
  if (file === undefined || file === "-") {
    context.out(text);
    return exported;
  }
  try {
    await writePrivately(file, `${text}\n`);
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException;
    const advice =
      code === "EACCES" ? ". Allow writes to its directory too, or redirect standard output" : "";
    throw new CliError(`cannot write ${file}: ${message}${advice}`);
  }
  context.out(`Exported ${exported.znodes.length} znodes of ${path} to ${file}`);
  return { path, file, znodes: exported.znodes.length };
}

/** A new file is for its owner alone. An existing one keeps its permissions, and also its contents if the write fails. */
async function writePrivately(file: string, text: string): Promise<void> {
  if ((await lstat(file).catch(() => undefined)) === undefined) return replaceFile(file, text);
  const old = await stat(file).catch(() => undefined);
  // A pipe, a device and a link without a target have no contents to keep.
  if (!old?.isFile()) return writeFile(file, text, { mode: 0o600 });
  const target = await realpath(file);
  await access(target, fileConstants.W_OK);
  const like = { ...old, copyAcl: involvesAcl([target]) ? copyAcl.bind(undefined, target) : undefined };
  return replaceFile(target, text, { like });
}

/** Stops a read as soon as its JSON is certain to be too long. Three bytes of data give at least one character. */
export function lengthCheck(
  path: string,
  lengthMax: number = constants.MAX_STRING_LENGTH,
): (znode: ExportedZnode, unreadBytes: number) => void {
  let length = 0;
  return (znode, unreadBytes) => {
    length += JSON.stringify(znode).length;
    if (length + unreadBytes / 3 > lengthMax) throw tooLarge(path);
  };
}

function tooLarge(path: string): CliError {
  return new CliError(
    `The export of ${path} exceeds the limit of 512 MiB of JSON. Export smaller subtrees, or use menagerie copy or backup`,
  );
}
