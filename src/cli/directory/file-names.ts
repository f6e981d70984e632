/** The file that holds the data of its folder's znode. Solr's tools use the same name. */
export const DATA_FILE = "zknode.data";
/** The folder in an exported directory that holds the manifest and the lock. */
export const STATE_FOLDER = ".menagerie-export";
/** A file is written in its own folder under this prefix and a UUID, so that it inherits from that folder. */
export const STAGED_PREFIX: string = `${STATE_FOLDER}-`;

const NAME_BYTES_MAX = 255;
/** Separators, streams, endings that Windows strips, short names, and devices. */
const INVALID_ON_WINDOWS =
  /[<>:"\\|?*]|[. ]$|~\d|^(con|conin\$|conout\$|prn|aux|nul|(com|lpt)[\d¹²³]) *(\.|$)/i;

/** Which names a file system can hold and tell apart. */
export interface NameRules {
  readonly isWindows: boolean;
  readonly ignoresCase: boolean;
  readonly ignoresNormalization: boolean;
  /** The longest path below the directory. */
  readonly pathBytesMax: number;
}

/** Equal for two paths that name the same file. */
export function fileKey(path: string, { ignoresCase, ignoresNormalization }: NameRules): string {
  // HFS+ also ignores invisible characters.
  const normalized = ignoresNormalization ? path.normalize("NFD").replace(/\p{Cf}/gu, "") : path;
  return ignoresCase ? normalized.toLowerCase().toUpperCase().toLowerCase() : normalized;
}

/** Why a znode with this name cannot become a file or a folder, or undefined if it can. */
export function nameIssue(name: string, rules: NameRules): string | undefined {
  if (["", ".", "..", DATA_FILE].includes(fileKey(name, rules)) || isExcluded(fileKey(name, rules)))
    return "its name is reserved";
  if (Buffer.byteLength(name) > NAME_BYTES_MAX) return `its name is longer than ${NAME_BYTES_MAX} bytes`;
  if (rules.isWindows && INVALID_ON_WINDOWS.test(name)) return "Windows does not allow its name";
  return undefined;
}

export function isStaged(name: string): boolean {
  return name.startsWith(STAGED_PREFIX) && /^[\da-f-]{36}$/.test(name.slice(STAGED_PREFIX.length));
}

/** Whether an import leaves out this name, which an export therefore never writes. */
export function isExcluded(name: string): boolean {
  return name === ".git" || name === STATE_FOLDER || isStaged(name);
}
