import { relativePath } from "../../actions/export/export-format.ts";
import type { MirroredZnode, SubtreeMirror } from "../../actions/follow/subtree-mirror.ts";
import { isParent } from "../../actions/znode-values.ts";
import { childOf, nameOf, parentOf } from "../../protocol/path.ts";
import { DATA_FILE, fileKey, type NameRules, nameIssue } from "./file-names.ts";

/** A file, or with null data a folder. */
export interface Entry {
  readonly data: Uint8Array | null;
  readonly isPublic: boolean;
  readonly isEphemeral: boolean;
  /** Whether its znode was created without data, and never written. */
  readonly isPlaceholder: boolean;
}

export type EntryKind = "file" | "folder";

/** What a directory should contain. Its paths are relative to the directory, and begin with a slash. */
export interface FileLayout {
  /** Parents come before their children. */
  readonly entries: ReadonlyMap<string, Entry>;
  /** The subtrees whose last files stay, because their znodes may not be read. */
  readonly retained: readonly string[];
  /** The files and folders that stay although their znodes are gone. */
  readonly kept: ReadonlySet<string>;
  /** A sentence for each znode that is left out with its descendants. */
  readonly omissions: readonly string[];
}

/**
 * Maps a subtree to files and folders.
 * @param isRestricted whether a rule keeps some clients from reading a znode, whatever its ACL says
 * @param writtenKind what the export has written at a path of the directory
 */
export function fileLayout(
  root: string,
  { znodes, unreadable }: Pick<SubtreeMirror, "znodes" | "unreadable">,
  rules: NameRules,
  isRestricted: (path: string) => boolean,
  writtenKind: (file: string) => EntryKind | undefined,
): FileLayout {
  const entries = new Map<string, Entry>();
  const retained: string[] = [];
  const omissions: string[] = [];
  const paths = [...znodes.keys(), ...unreadable].sort();
  const parents = new Set([root, ...paths.map(parentOf)]);
  const folders = new Set<string | undefined>();
  /** The znode that has each file name. */
  const owners = new Map<string, string>();
  for (const path of paths) {
    if (path !== root && !folders.has(parentOf(path))) continue;
    const znode = znodes.get(path);
    const file = relativePath(root, path);
    const isPublic = znode?.isPublic === true && !isRestricted(path);
    const isFolder = parents.has(path) || (znode !== undefined && staysFolder(znode, writtenKind(file)));
    const dataFile = isFolder && znode?.data?.length ? childOf(file || "/", DATA_FILE) : undefined;
    const key = fileKey(file, rules);
    let issue = path === root ? undefined : nameIssue(nameOf(path), rules);
    if (znode === undefined) {
      issue = "you may not read it";
      retained.push(file);
    }
    if (owners.has(key)) issue ??= `the file system cannot tell its name from that of ${owners.get(key)}`;
    else owners.set(key, path);
    if (Buffer.byteLength(dataFile ?? file) > rules.pathBytesMax)
      issue ??= "its path is too long for the file system";
    if (rules.isWindows && !isPublic) issue ??= "not everyone may read it, and Windows has no file modes";
    if (issue !== undefined) {
      omissions.push(`${path} is not exported, because ${issue}.`);
      continue;
    }
    const { data, stat } = znode!;
    const traits = {
      isPublic,
      isEphemeral: !stat.ephemeralOwner.isZero(),
      isPlaceholder: !data?.length && stat.version === 0,
    };
    if (isFolder) folders.add(path);
    if (path !== root) entries.set(file, { data: isFolder ? null : data, ...traits });
    if (dataFile !== undefined) entries.set(dataFile, { data, ...traits });
  }
  return { entries, retained, kept: new Set(), omissions };
}

/** A folder outlasts its last child. It becomes a file only if its data is written with or after that deletion. */
function staysFolder({ data, stat }: MirroredZnode, written: EntryKind | undefined): boolean {
  return isParent(stat) && (written === undefined ? !data?.length : written === "folder");
}
