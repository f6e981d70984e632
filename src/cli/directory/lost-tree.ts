// In a rebuilt ensemble, the root is created again without its descendants. Their files stay, because deleting them
// would take the configuration from every machine at once.
import type { MirroredZnode } from "../../actions/follow/subtree-mirror.ts";
import { parentOf, pathAndAncestors } from "../../protocol/path.ts";
import type { DirectoryWriter } from "./directory-writer.ts";
import type { FileLayout } from "./file-layout.ts";
import type { Manifest, ZnodeIdentity } from "./manifest.ts";

/** Identifies a tree by its root. The server's own root is never created, so its persistent children stand for it. */
export function treeIdentity(root: string, znodes: ReadonlyMap<string, MirroredZnode>): ZnodeIdentity[] {
  const { stat } = znodes.get(root)!;
  const stats =
    stat.ctime !== 0
      ? [stat]
      : [...znodes].flatMap(([path, { stat }]) =>
          parentOf(path) === root && stat.ephemeralOwner.isZero() ? stat : [],
        );
  return stats.map(({ czxid, ctime }) => [czxid, ctime]);
}

/**
 * Whether the manifest describes another tree. Manifests of earlier releases record no identity. For those, a tree is
 * new if it was created after the manifest was written.
 */
export function isNewTree({ tree, writtenAtMs }: Manifest, identity: readonly ZnodeIdentity[]): boolean {
  if (tree?.length === 0) return false;
  const recorded = new Set(tree?.map(String));
  return !identity.some((each) => (tree === undefined ? each[1] <= writtenAtMs : recorded.has(String(each))));
}

/**
 * Keeps the files of a lost tree until their znodes return. Applications create missing parents without data, so such
 * a znode does not replace a file either.
 */
export function withLostFiles(
  layout: FileLayout,
  lost: readonly string[],
  writer: DirectoryWriter,
): FileLayout {
  if (lost.length === 0) return layout;
  const kept = new Set<string>();
  for (const path of lost) {
    const entry = layout.entries.get(path);
    const kind = writer.kindOf(path);
    const hasReturned =
      entry !== undefined &&
      (kind === "folder"
        ? entry.data === null
        : entry.data !== null && (!entry.isPlaceholder || writer.hasContent(path, entry)));
    if (kind === undefined || hasReturned) continue;
    for (const each of pathAndAncestors(path).slice(0, -1))
      if (each === path || layout.entries.get(each)?.data !== null) kept.add(each);
  }
  const entries = [...layout.entries].filter(
    ([path]) => !pathAndAncestors(path).some((each) => kept.has(each)),
  );
  return { ...layout, entries: new Map(entries), kept };
}
