import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { decodeText, SAVE_AS_UTF8 } from "../../base/decode-text.ts";
import { replaceFileSync } from "../../base/replace-file.ts";
import { makeDirectory } from "../../storage/node-directory.ts";
import { permissionsOf } from "../posix-acl.ts";
import { CertsError } from "./certs-error.ts";

type Files = Readonly<Record<string, string | Buffer>>;

/** Only the owner may read what is written here: the file may hold a key. */
const OWNER_ONLY = { mode: 0o600, flag: "wx", flush: true } as const;

/**
 * Creates a folder with these files: all of them, or none.
 * @throws CertsError if that name already exists
 */
export function makeFolder(parent: string, name: string, files: Files): void {
  const folder = join(parent, name);
  if (existsSync(folder)) throw new CertsError(`${folder} already exists, and was not changed`);
  makeDirectory(parent, 0o700);
  // mkdtemp makes the folder accessible to its owner only.
  const unfinished = mkdtempSync(join(parent, ".new-"));
  try {
    for (const [file, content] of Object.entries(files))
      writeFileSync(join(unfinished, file), content, OWNER_ONLY);
    renameSync(unfinished, folder);
  } catch (error) {
    rmSync(unfinished, { recursive: true, force: true });
    throw error;
  }
}

/** Replaces each file atomically, so that a server never reads a half-written one. Its permissions are kept. */
export function replaceFiles(folder: string, files: Files): void {
  for (const [file, content] of Object.entries(files)) {
    const path = join(folder, file);
    // A fixed name, so that the next run removes a key that a crash has left behind.
    const temporary = `${path}.new`;
    rmSync(temporary, { force: true });
    replaceFileSync(path, content, { temporary, like: permissionsOf(path) });
  }
}

export function readIfThere(...path: string[]): string | undefined {
  const file = join(...path);
  if (!existsSync(file)) return undefined;
  const text = decodeText(readFileSync(file));
  // In UTF-16, a list of revoked certificates would seem to have none.
  if (text.includes("\0")) throw new CertsError(`${file} is not UTF-8. ${SAVE_AS_UTF8}`);
  return text;
}
