import { createHash } from "node:crypto";
import { basename, dirname } from "node:path";
import { emptyDatabase, FIELD_BYTES_MAX } from "../../backup/snapshot-stream.ts";
import { type Disk, DiskError } from "../../base/ports.ts";
import type { Database } from "../../core/tree/database.ts";
import { CONFIG_PATH } from "../../protocol/path.ts";
import { counterOf, EPOCH_MAX, epochOf, makeZxid, ZXID_ZERO } from "../../protocol/zxid.ts";
import { snapshotNames } from "../../storage/directory/file-names.ts";
import { readSnapshot } from "../../storage/snapshot/snapshot-reader.ts";
import { ToolkitError } from "../toolkits/toolkit.ts";
import type { MemberReport } from "./member-report.ts";

/**
 * A seed is the chosen tree at a zxid of a new epoch. No log contains that zxid, so a member with any other history can
 * only be synchronized with a full snapshot. Members that start from the same seed may elect any one of them.
 */

/** A lost member may have been in later epochs than the known ones, and its clients may have seen their zxids. */
const EPOCH_MARGIN = 1000;

/** Turns the kept member's tree into a seed. A seed that no server has used stays the same, so a run can be repeated. */
export function makeSeed(database: Database, members: readonly MemberReport[], endsSessions = false): void {
  if (isSeed(database) && members.every((member) => isCoveredBy(database, member))) return;
  if (endsSessions) database.endSessions();
  const epoch = Math.max(...members.map(({ highestEpoch }) => highestEpoch)) + EPOCH_MARGIN;
  if (epoch >= EPOCH_MAX)
    throw new ToolkitError(`No epoch is left above ${epoch - EPOCH_MARGIN}. Check the members' epoch files.`);
  const { tree } = database;
  // A server would resume a reconfig that it finds here. It fills the znode again from its configuration file.
  if (tree.dataLength(tree.lookup(CONFIG_PATH)) > 0) tree.setConfiguration(new Uint8Array(0), ZXID_ZERO, 0);
  tree.lastProcessedZxid = makeZxid(epoch, contentCounter(database));
}

/** Whether a member has been in no epoch that the seed does not supersede. */
export function isCoveredBy({ lastProcessedZxid }: Database, { highestEpoch, tree }: MemberReport): boolean {
  const epoch = epochOf(lastProcessedZxid);
  const lastZxid = tree?.lastZxid ?? ZXID_ZERO;
  return highestEpoch <= epoch && (lastZxid === lastProcessedZxid || epochOf(lastZxid) < epoch);
}

/** Loads the snapshot that `--keep` has written on another machine. @throws ToolkitError, DiskError */
export async function loadSeed(disk: Disk, file: string): Promise<Database> {
  const invalid = (reason: string): ToolkitError =>
    new ToolkitError(
      `${file} is not a snapshot that --keep has written: ${reason}. Copy it again, with its name.`,
    );
  const [name] = snapshotNames([basename(file)]);
  if (name === undefined) throw invalid("its name is not snapshot.<zxid>");
  const database = emptyDatabase();
  try {
    await readSnapshot(name, database, { disk, directory: dirname(file), fieldBytesMax: FIELD_BYTES_MAX });
    database.snapshotLoaded(name.zxid);
  } catch (error) {
    throw error instanceof DiskError ? error : invalid((error as Error).message);
  }
  // An ordinary snapshot is incomplete without its log.
  if (!isSeed(database)) throw invalid("its zxid does not match its content");
  return database;
}

function isSeed(database: Database): boolean {
  return counterOf(database.lastProcessedZxid) === contentCounter(database);
}

/** The counter depends on the content, so that members with different seeds do not appear to be in sync. */
function contentCounter({ tree, sessions }: Database): number {
  const content = [tree.digests.sum.toInt64().key, ...[...sessions.keys()].sort()].join();
  return 1 + createHash("sha256").update(content).digest().readUIntBE(0, 3);
}
