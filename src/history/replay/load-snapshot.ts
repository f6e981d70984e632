import { plantSystemZnodes } from "../../core/tree/system-znodes.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import { CONFIG_PATH } from "../../protocol/path.ts";
import { DIGEST_VERSION, type ZxidDigest } from "../../protocol/txn.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import type { SnapshotName } from "../../storage/directory/file-names.ts";
import { isMissing } from "../../storage/disk-errors.ts";
import { NewerSnapshotError } from "../../storage/snapshot/snapshot-decoder.ts";
import type { SnapshotSink } from "../../storage/snapshot/snapshot-port.ts";
import { readSnapshot } from "../../storage/snapshot/snapshot-reader.ts";
import type { HistoryFiles } from "../history-files.ts";
import { SLICE_BYTES } from "../index/scan-segment.ts";
import { NodeSkipper } from "./node-skipper.ts";
import { type Held, PartialTree } from "./partial-tree.ts";

/** Represents the tree before the very first txn, which needs no file. */
export const EMPTY_SNAPSHOT: SnapshotName = { name: "", zxid: ZXID_ZERO, compression: "" };

/** A part of a snapshot. */
export interface LoadedSubtree {
  readonly tree: PartialTree;
  /** The highest zxid that the file mentions. A snapshot is fuzzy: it may show effects of the txns up to this one. */
  readonly zxidMax: Zxid;
  /** Whether the file says at which zxid it was finished. */
  readonly statesItsEnd: boolean;
  /** The digest of the whole tree, if the file has one and is not fuzzy. */
  readonly digest: string | undefined;
}

type Step = (tree: PartialTree) => void;

interface Recording {
  readonly steps: readonly Step[];
  readonly bytes: number;
  readonly facts: Omit<LoadedSubtree, "tree">;
}

/** A query may start from one snapshot several times. Its znodes are recorded if they are few, so that it reads the file once. */
const RECORDINGS = new WeakMap<Held, Map<string, Recording>>();
/** For all snapshots of one query. */
const RECORDED_BYTES_MAX = 4 * 1024 * 1024;
const STEP_BYTES = 300;

/** Loads the znodes of a scope. Returns undefined if the snapshot is damaged, unfinished or gone. */
export async function loadSnapshot(
  { disk, directory, copyBytesMax, claim, checkWanted }: HistoryFiles,
  file: SnapshotName,
  held: Held,
): Promise<LoadedSubtree | undefined> {
  const tree = new PartialTree(held, copyBytesMax, claim);
  if (file === EMPTY_SNAPSHOT) {
    plantSystemZnodes(tree);
    tree.loaded();
    return { tree, zxidMax: ZXID_ZERO, statesItsEnd: true, digest: undefined };
  }
  const recordings = RECORDINGS.get(held) ?? new Map<string, Recording>();
  const earlier = recordings.get(file.name);
  if (earlier !== undefined) {
    for (const step of earlier.steps) step(tree);
    tree.loaded();
    return { ...earlier.facts, tree };
  }
  const steps: Step[] = [];
  const spareBytes = [...recordings.values()].reduce((rest, { bytes }) => rest - bytes, RECORDED_BYTES_MAX);
  let recordableBytes = spareBytes;
  const record = (bytes: number, step: () => Step): void => {
    recordableBytes -= STEP_BYTES + bytes;
    if (recordableBytes >= 0) steps.push(step());
  };
  let seen: number = file.zxid;
  let end: ZxidDigest | undefined;
  const skipper = new NodeSkipper(held);
  const sink: SnapshotSink = {
    session() {},
    acl(id, acl) {
      tree.acl(id, acl);
      record(acl.length * STEP_BYTES, () => (to) => to.acl(id, acl));
    },
    node(path, data, aclId, stat) {
      // The mzxid of the configuration is its version, and need not belong to a txn.
      if (path !== CONFIG_PATH) seen = Math.max(seen, stat.mzxid, stat.pzxid);
      tree.node(path, data, aclId, stat);
      if (recordableBytes < 0 || !tree.holds(path || "/")) return;
      record(path.length + (data?.length ?? 0), () => {
        const [ownData, ownStat] = [data && new Uint8Array(data), { ...stat }];
        return (to) => to.node(path, ownData, aclId, ownStat);
      });
    },
    encodedNodes(bytes, start) {
      checkWanted?.();
      return skipper.skip(bytes, start);
    },
    digest(digest) {
      end = digest;
    },
  };
  try {
    const { lastZxid } = await readSnapshot(file, sink, {
      disk,
      directory: directory.snapDir,
      chunkBytes: SLICE_BYTES,
    });
    tree.loaded();
    const zxidMax = Math.max(seen, skipper.zxidMax, lastZxid ?? 0, end?.zxid ?? 0) as Zxid;
    const hasDigest = end?.version === DIGEST_VERSION && end.zxid > 0 && zxidMax === file.zxid;
    const digest = hasDigest ? end?.treeDigest.key : undefined;
    const facts = { zxidMax, statesItsEnd: (lastZxid ?? end) !== undefined, digest };
    if (recordableBytes >= 0)
      RECORDINGS.set(held, recordings.set(file.name, { steps, bytes: spareBytes - recordableBytes, facts }));
    return { ...facts, tree };
  } catch (error) {
    if (isMissing(error) || error instanceof JuteError || error instanceof NewerSnapshotError)
      return undefined;
    throw error;
  }
}
