// Without a lineage, zxids do not show whether a leader's snapshot continues a member's history. The root does: its
// cversion counts all creates below it, and never decreases.
import type { DataTree } from "../../core/tree/data-tree.ts";
import { parentOf } from "../../protocol/path.ts";
import type { StatPersisted } from "../../protocol/records/data.ts";
import { decodeTxn } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type SnapshotName, snapshotNames } from "../../storage/directory/file-names.ts";
import { readLog } from "../../storage/log/log-reader.ts";
import type { DataFiles } from "../../storage/repair/log-hole.ts";
import { readSnapshot } from "../../storage/snapshot/snapshot-reader.ts";

/** How far the log is searched for the first create below the root. */
const RECORDS_MAX = 10_000;

/** Creates below the root that are old enough to count as committed. */
interface KnownCreates {
  readonly count: number;
  /** Whether a child of the root may be one of them. */
  includes(child: { readonly czxid: number; readonly ctime: number }): boolean;
}

/**
 * Whether the leader's tree has seen fewer of the member's early creates below the root than the member's files hold.
 * True proves that it is another history. It reads only the start of a snapshot and a log, so false proves nothing.
 *
 * @param last the last txn in the member's files
 */
export async function lacksEarlyCreate(files: DataFiles, last: Zxid, leader: DataTree): Promise<boolean> {
  // Unreadable files are no evidence, and must not prevent the install that replaces them.
  const known = await knownCreates(files, last).catch(() => undefined);
  const root = leader.lookup("/");
  const creates = leader.cversion(root);
  if (known === undefined || creates < 0) return false;
  const children = leader.childNames(root).map((name) => leader.stat(leader.lookup(`/${name}`)));
  const others = children.filter((child) => child.czxid > 0 && !known.includes(child));
  return creates - others.length < known.count;
}

async function knownCreates(files: DataFiles, last: Zxid): Promise<KnownCreates | undefined> {
  const { disk, directory, recordBytesMax } = files;
  const [snapshot] = snapshotNames(await disk.list(directory.snapDir));
  const root = snapshot && (await rootIn(files, snapshot));
  if (root === undefined) return undefined;
  if (root.cversion !== 0)
    return { count: root.cversion, includes: ({ czxid }) => czxid <= Math.max(root.pzxid, snapshot!.zxid) };
  // The last txn is left out, because a leader may have failed just after proposing it.
  const range = { from: snapshot!.zxid, through: (last - 1) as Zxid };
  let read = 0;
  for await (const records of readLog({ disk, directory: directory.logDir, recordBytesMax, ...range })) {
    for (const { bytes } of records) {
      const { header, body } = decodeTxn(bytes, bytes.length);
      if ("parentCVersion" in body && body.path !== null && parentOf(body.path) === "/")
        return { count: 1, includes: ({ czxid, ctime }) => czxid === header.zxid && ctime === header.time };
      if (++read === RECORDS_MAX) return undefined;
    }
  }
  return undefined;
}

/** Reads a snapshot only up to its first znode, which is the root. */
async function rootIn(
  { disk, directory }: DataFiles,
  file: SnapshotName,
): Promise<StatPersisted | undefined> {
  let root: StatPersisted | undefined;
  const ignore = (): void => {};
  const node = (_path: string, _data: unknown, _aclId: number, stat: StatPersisted): never => {
    root = stat;
    throw new Error("the root has been read");
  };
  const sink = { session: ignore, acl: ignore, digest: ignore, node };
  await readSnapshot(file, sink, { disk, directory: directory.snapDir }).catch(ignore);
  return root;
}
