import { isAsciiPath } from "../../core/tree/path-charsets.ts";
import { HistoryError } from "../../protocol/history.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { LogIndex } from "../index/log-index.ts";
import { Archive, type DigestChange } from "./archive.ts";
import { replayAt } from "./reach.ts";

const WHOLE_TREE = { path: "/", depth: Infinity };

/** A verdict takes two replays, so it is kept as long as the index of the same files. */
const VERDICTS = new WeakMap<LogIndex, Map<string, boolean>>();

/** Whether two digests describe the same tree, and differ only because their leaders had different charsets. */
export async function isCharsetChange(archive: Archive, change: DigestChange): Promise<boolean> {
  const { zxid, from, to } = change;
  const verdicts = VERDICTS.get(archive.index) ?? new Map<string, boolean>();
  VERDICTS.set(archive.index, verdicts);
  const key = `${zxid} ${from} ${to}`;
  if (verdicts.has(key)) return verdicts.get(key)!;
  try {
    const digests = await nonAsciiDigests(archive, zxid);
    // All other znodes add the same amount in every charset.
    const difference = BigInt(`0x${to}`) - BigInt(`0x${from}`);
    const isExplained = digests.some((digest) => digests.includes(digest + difference));
    verdicts.set(key, isExplained);
    return isExplained;
  } catch (error) {
    if (error instanceof HistoryError) return false;
    throw error;
  }
}

/** The digest in each charset of a tree that has only the non-ASCII paths and their ancestors. */
async function nonAsciiDigests({ files, index }: Archive, zxid: Zxid): Promise<bigint[]> {
  // A replay can read beyond its target, and must not ask for the verdict that it is part of.
  const archive = await Archive.open(
    files,
    index,
    undefined,
    async (same, change) => change.zxid < zxid && isCharsetChange(same, change),
  );
  const ancestors = await findAsciiAncestors(archive, zxid);
  if (ancestors.size === 0) return [];
  const keepsData = (path: string): boolean => !isAsciiPath(path);
  const keeps = (path: string): boolean => keepsData(path) || ancestors.has(path);
  const { tree } = await replayAt(archive, { ...WHOLE_TREE, keeps, keepsData, hasDigest: true }, zxid, zxid);
  return tree.digestsInAllCharsets().map((digest) => digest.toBigInt());
}

/** The ASCII paths above non-ASCII ones. This replay holds only the root. */
async function findAsciiAncestors(archive: Archive, zxid: Zxid): Promise<Set<string>> {
  const ancestors = new Set<string>();
  const keeps = (path: string): boolean => {
    for (let end = path.search(/[^\0-\x7f]/); end > 0;) {
      end = path.lastIndexOf("/", end - 1);
      const ancestor = path.slice(0, end) || "/";
      if (ancestors.has(ancestor)) break;
      ancestors.add(ancestor);
    }
    return path === "/";
  };
  await replayAt(archive, { ...WHOLE_TREE, keeps }, zxid, zxid);
  return ancestors;
}
