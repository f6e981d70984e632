import { basename } from "node:path";
import { emptyDatabase, FIELD_BYTES_MAX } from "../../backup/snapshot-stream.ts";
import type { Disk } from "../../base/ports.ts";
import type { Database } from "../../core/tree/database.ts";
import { zxidText } from "../../protocol/zxid.ts";
import type { DataDirectory } from "../../storage/directory/data-directory.ts";
import { logNames, snapshotNames } from "../../storage/directory/file-names.ts";
import { LOG_HEADER_BYTES } from "../../storage/log/log-format.ts";
import { type Recovered, recover } from "../../storage/recovery/recovery.ts";
import { StartRejectedError } from "../../storage/start-rejected-error.ts";
import { frozenDisk } from "../doctor/data/frozen-disk.ts";
import { RECORD_BYTES_MAX } from "../doctor/data/scan-log.ts";

export type ReadOnlyDisk = Pick<Disk, "size" | "readFile" | "openRead">;

/** The paths of the snapshots and logs to read, each with the number of bytes to read. */
export type FileLengths = ReadonlyMap<string, number>;

/** As much of a server's data as its files can rebuild. */
export interface ReadableTree {
  readonly recovered: Recovered<Database> | undefined;
  readonly damage: readonly string[];
}

const LOG_FAULTS = ["log-corrupt", "log-gap", "log-order"];
const SNAPSHOT_FAULTS = ["snapshots-unreadable", "snapshot-missing"];

/**
 * Runs the server's own recovery without writing anything. Where a start would fail, it ignores the damaged part and
 * tries again.
 *
 * @throws StartRejectedError or DiskError if a file is inaccessible or has a newer format, because it may well be intact
 */
export async function readTree(
  disk: ReadOnlyDisk,
  directory: DataDirectory,
  all: FileLengths,
): Promise<ReadableTree> {
  const damage = new Set<string>();
  let isEmptySnapshotTrusted = false;
  const attempt = (files: FileLengths) => tryRecovery(disk, directory, files, isEmptySnapshotTrusted);
  const found = (recovered: Recovered<Database> | undefined): ReadableTree => ({
    recovered: recovered?.origin === "disk" ? recovered : undefined,
    damage: [...damage, ...(recovered === undefined ? [] : toleratedDamage(recovered))],
  });
  for (let files = all; ;) {
    const outcome = await attempt(files);
    if (!(outcome instanceof StartRejectedError)) return found(outcome);
    damage.add(outcome.finding);
    if (SNAPSHOT_FAULTS.includes(outcome.reason)) {
      if (isEmptySnapshotTrusted) return found(undefined);
      isEmptySnapshotTrusted = true;
      files = new Map([...files].filter(([path]) => snapshotNames([basename(path)]).length === 0));
      continue;
    }
    const shortened = cutAt(files, outcome);
    // The snapshot may cover the damaged records. The digest then proves that the later logs fit.
    const bridged = await attempt(shortened);
    if (!(bridged instanceof StartRejectedError) && bridged.target.validateLastTxn() === "agrees")
      return found(bridged);
    files = new Map([...shortened].filter(([path]) => !(logStart(path) > logStart(outcome.file!))));
  }
}

async function tryRecovery(
  disk: ReadOnlyDisk,
  directory: DataDirectory,
  files: FileLengths,
  isEmptySnapshotTrusted: boolean,
): Promise<Recovered<Database> | StartRejectedError> {
  try {
    const recovered = await recover({
      disk: frozenDisk(disk, files),
      directory,
      createTarget: emptyDatabase,
      isEmptySnapshotTrusted,
      recordBytesMax: RECORD_BYTES_MAX,
      fieldBytesMax: FIELD_BYTES_MAX,
    });
    const failure = recovered.skippedSnapshots.find(({ obstacle }) => obstacle)?.obstacle;
    if (failure !== undefined) throw failure;
    return recovered;
  } catch (error) {
    if (!(error instanceof StartRejectedError)) throw error;
    if (error.reason !== "data-inaccessible" && error.cause !== undefined) throw error.cause;
    if (![...LOG_FAULTS, ...SNAPSHOT_FAULTS].includes(error.reason)) throw error;
    return error;
  }
}

/** Shortens the log that a start has rejected. It always removes something, so that the attempts end. */
function cutAt(files: FileLengths, { file, offset = 0 }: StartRejectedError): FileLengths {
  const shortened = new Map(files);
  if (offset > LOG_HEADER_BYTES && offset < files.get(file!)!) shortened.set(file!, offset);
  else shortened.delete(file!);
  return shortened;
}

function logStart(path: string): number {
  return logNames([basename(path)])[0]?.zxid ?? Number.NaN;
}

/** Describes the signs of lost txns that do not make a recovery fail. */
function toleratedDamage({
  zeroed,
  epochGap,
  skippedSnapshots,
  lastZxid,
  target,
}: Recovered<Database>): string[] {
  const { fuzzyUntil, mismatches } = target.tree.digests;
  const findings = [
    zeroed &&
      `${zeroed.path} has zeroed sectors at offset ${zeroed.offset}, after ${zxidText(zeroed.after)}. The records ` +
        "after them in this file cannot be used, and are not counted.",
    epochGap &&
      `txns seem to be missing between ${zxidText(epochGap.after)} and the next epoch in ${epochGap.path}. The ` +
        "tree has the later txns without them.",
    !epochGap && mismatches > 0 && "the tree does not have the digest that was logged with its txns.",
    fuzzyUntil !== undefined &&
      `the snapshot needs the log up to ${zxidText(fuzzyUntil)}. The tree may hold parts of the missing txns.`,
    ...skippedSnapshots.map(
      ({ file, zxid, reason }) => zxid > lastZxid && `${file} cannot be used: ${reason}.`,
    ),
  ];
  return findings.filter((finding) => typeof finding === "string");
}
