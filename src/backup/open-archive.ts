import { basename, resolve } from "node:path";
import { decodeText, firstLine, isMisread } from "../base/decode-text.ts";
import type { Disk, DiskError, Rng } from "../base/ports.ts";
import { Secret } from "../base/secret.ts";
import { shownPasswordPath } from "../base/shown-path.ts";
import type { WorkingMemory } from "../base/working-memory.ts";
import { BackupArchive } from "./backup-archive.ts";
import { BackupRejectedError } from "./backup-rejected-error.ts";
import { BackupPassword } from "./format/frame-seal.ts";
import { isPartName } from "./format/part-name.ts";
import { directoryStore } from "./locations/directory-store.ts";
import { FileStore } from "./locations/file-store.ts";
import type { BackupStore } from "./locations/store.ts";
import type { Progress } from "./progress.ts";

/** How a key file, a comment, or a file in JSON, YAML, XML or INI format begins. */
const HEADER = /^\s*(-+ ?BEGIN |Bag Attributes|<\?xml|(#+|\/\/|;)(\s|$)|([{[]|---|\[[\w .-]+\])\s*$)/;

/** A backup location as an operator names it. */
export interface ArchiveSettings {
  /** A directory, a file or `s3://bucket/prefix`. */
  readonly location: string;
  readonly passwordFile?: string | null;
  readonly s3Endpoint?: string | null;
}

interface Ports {
  readonly disk: Disk;
  readonly rng: Rng;
  readonly workingMemory?: WorkingMemory;
}

/** Opens a backup location without changing it. The caller closes its store. @throws BackupRejectedError, DiskError */
export async function openArchive(
  settings: ArchiveSettings,
  ports: Ports,
  progress?: Progress,
): Promise<BackupArchive> {
  const { passwordFile = null } = settings;
  const password = passwordFile === null ? undefined : await readPassword(ports.disk, passwordFile);
  return new BackupArchive(await openStore(settings, ports), password, progress, ports.workingMemory);
}

async function readPassword(disk: Disk, path: string): Promise<BackupPassword> {
  const bytes = await disk.readFile(path).catch(({ code }: DiskError) => {
    throw new BackupRejectedError(
      "password",
      `The password file "${shownPasswordPath(path)}" cannot be read (${code}): check its path`,
    );
  });
  const password = firstLine(bytes);
  if (isMisread(password, bytes)) {
    // Encrypted backups exist whose key derives from such a file, decoded as the advice says.
    throw new BackupRejectedError(
      "password",
      `${path} is not UTF-8 text. To keep the key of existing backups, convert it with \`iconv -f WINDOWS-1252 -t UTF-8\`, ` +
        'or with -f UTF-16 if it is that. If the result does not open them, see "password file" under 0.11.0 in CHANGELOG.md',
    );
  }
  // Random bytes can have a line end near their start, which would silently make a very short password.
  if (password === "" || /[^\P{Cc}\t\r\n]/u.test(decodeText(bytes))) {
    throw new BackupRejectedError(
      "password",
      `${path} is empty or not text: write the password on its first line`,
    );
  }
  const hasMoreLines = /[\r\n]\s*\S/.test(decodeText(bytes));
  return new BackupPassword(
    new Secret(password),
    hasMoreLines ? { isHeader: HEADER.test(password) } : undefined,
  );
}

async function openStore(
  { location, s3Endpoint }: ArchiveSettings,
  { disk, rng }: Ports,
): Promise<BackupStore> {
  if (/^s3:\/\//i.test(location)) {
    const { S3Store } = await import("./locations/s3-store.ts");
    return new S3Store(location, s3Endpoint ?? undefined);
  }
  if (location === "" || /^["']?\w{2,}:\//.test(location)) {
    throw new BackupRejectedError("usage", `"${location}" is not a file, a directory or s3://bucket/prefix`);
  }
  if (s3Endpoint)
    throw new BackupRejectedError("usage", `An S3 endpoint needs s3://bucket/prefix, not "${location}"`);
  if (isPartName(basename(location))) {
    throw new BackupRejectedError("usage", `${location} is one part of a backup: name its directory instead`);
  }
  const path = resolve(location);
  const isDirectory = await disk.list(path).then(
    () => true,
    () => false,
  );
  const isFile =
    !isDirectory && (/[^\\/]\.[a-z]\w*$/i.test(location) || (await disk.size(path)) !== undefined);
  return isFile ? new FileStore(disk, rng, path) : directoryStore(disk, path);
}
