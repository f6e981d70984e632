import { basename } from "node:path";
import { namesIn } from "../../backup/locations/disk-streams.ts";
import { type Disk, DiskError } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import { memberLines } from "../../core/quorum/membership-text.ts";
import type { Database } from "../../core/tree/database.ts";
import { skips } from "../../core/zab/lineage/lineage.ts";
import { CONFIG_PATH } from "../../protocol/path.ts";
import { epochOf, ZXID_ZERO } from "../../protocol/zxid.ts";
import { SafetyFiles } from "../../server/ensemble/safety/safety-files.ts";
import { SILENT_LOG } from "../../server/start-server.ts";
import type { DataDirectory } from "../../storage/directory/data-directory.ts";
import { EpochFiles } from "../../storage/directory/epoch-files.ts";
import {
  AWAITING_LEADER,
  installNames,
  logNames,
  pathIn,
  snapshotNames,
} from "../../storage/directory/file-names.ts";
import { findLostLog } from "../../storage/directory/log-mark.ts";
import { unlessMissing } from "../../storage/disk-errors.ts";
import { listSets, type ServerFiles, SetAside, UNKNOWN_DROP } from "../../storage/set-aside/set-aside.ts";
import { hasData, type SetFiles } from "../../storage/set-aside/set-names.ts";
import { StartRejectedError } from "../../storage/start-rejected-error.ts";
import { scanLog } from "../doctor/data/scan-log.ts";
import type { MemberReport, SetReport } from "./member-report.ts";
import { type ReadOnlyDisk, readTree } from "./readable-tree.ts";
import { TxnRanges } from "./txn-ranges.ts";

/** A member whose files are on this machine. */
export interface InspectedMember {
  readonly id: number;
  readonly location: string;
  readonly directory: DataDirectory;
  /** Undefined if only its data directory was named. */
  readonly config: Config | undefined;
}

/** The report about a member, and the tree that it describes. */
export interface MemberInspection {
  readonly report: MemberReport;
  readonly database: Database | undefined;
}

/** Reads a member's files without changing them. Its server may be running. */
export async function inspectMember(
  disk: Disk,
  member: InspectedMember,
  isRunning: boolean,
): Promise<MemberInspection> {
  const { id, location, directory, config } = member;
  // The epochs come first, so that a running server's logs reach at least as far as they say.
  const epochs = await readEpochs(new EpochFiles(disk, directory.snapDir));
  const safety = new SafetyFiles(disk, directory.snapDir, SILENT_LOG);
  const { committed, lineage } = await safety.read({
    current: epochs.current ?? 0,
    accepted: epochs.accepted ?? 0,
  });
  const names = await namesIn(disk, directory.snapDir);
  const [install] = installNames(names);
  const lostLog = install === undefined ? await findLostLog(disk, directory) : undefined;
  const logs = logNames(await namesIn(disk, directory.logDir));
  // A snapshot that waits to be installed replaces all other files at the next start.
  const snapshots = install === undefined ? snapshotNames(names) : [install];
  const paths = new Map([
    ...snapshots.map(
      ({ name }) => [name.replace(/^install\./, ""), pathIn(directory.snapDir, name)] as const,
    ),
    ...(install === undefined ? logs : []).map(({ name }) => [name, pathIn(directory.logDir, name)] as const),
  ]);
  // The sets come first, so that their trees are freed before this one is loaded.
  const setAside: SetReport[] = [];
  for (const set of await listSets({ disk, directory })) {
    const report = await inspectSet({ disk, directory }, set).catch(unlessMissing);
    if (report !== undefined && (hasData(set) || set.state === "doubtful")) setAside.push(report);
  }
  const { recovered, tree, txns, damage } = await readHistory({ disk, directory }, paths);
  const { membership, lastSeenMembership } = config?.ensemble ?? {};
  const zxids = [
    ...[...snapshotNames(names), ...snapshots, ...logs].map(({ zxid }) => zxid),
    ...[committed, txns.at(-1)?.last, recovered?.lastZxid, membership?.version, lastSeenMembership?.version],
  ];
  const notes = [
    epochs.isFenced && "Its server has marked the data as damaged.",
    names.includes(AWAITING_LEADER) && recovered === undefined && "It was discarded, and waits for a leader.",
    recovered !== undefined &&
      logs.length === 0 &&
      `There is no log in ${directory.logDir}. Check dataLogDir and its mount if you expect one.`,
    recovered !== undefined &&
      listsOtherServers(recovered.target, config) &&
      `${CONFIG_PATH} lists other servers than the configuration file, which wins after --keep.`,
  ];
  const report: MemberReport = {
    id,
    location,
    isRunning,
    serverIds: config === undefined ? null : (membership?.servers.map((server) => server.id) ?? [id]),
    acceptedEpoch: epochs.accepted,
    currentEpoch: epochs.current,
    highestEpoch: zxids.reduce<number>(
      (highest, zxid) => Math.max(highest, epochOf(zxid ?? ZXID_ZERO)),
      Math.max(epochs.accepted ?? 0, epochs.current ?? 0),
    ),
    committedZxid: committed,
    // After a crash during a sync, the stored lineage may not describe the data yet.
    lineage: lineage.epochs.filter((start) => !skips(start, recovered?.lastZxid ?? ZXID_ZERO)),
    tree,
    txns,
    damage: [...damage, ...(lostLog === undefined ? [] : [lostLog]), ...epochs.damage],
    notes: notes.filter((note) => note !== false),
    setAside,
  };
  return { report, database: recovered?.target };
}

/** Loads the tree of one of a member's sets, or undefined if its files do not yield one. */
export async function loadSet(files: ServerFiles, name: string): Promise<Database | undefined> {
  const set = (await listSets(files)).find((each) => each.name === name);
  return set && (await readHistory(files, pathsOf(files, set))).recovered?.target;
}

async function inspectSet(files: ServerFiles, set: SetFiles): Promise<SetReport> {
  const { name, state = null } = set;
  const { after } = state === null ? UNKNOWN_DROP : await new SetAside(files, name).readDrop(state);
  const history = await readHistory(files, pathsOf(files, set)).catch((error: unknown) => {
    // An unreadable set must not prevent the recovery of the member.
    if (!(error instanceof StartRejectedError || error instanceof DiskError)) throw error;
    return { tree: null, txns: [], damage: [error.message] };
  });
  return { name, state, after, tree: history.tree, txns: history.txns, damage: history.damage };
}

function pathsOf(files: ServerFiles, { name, files: names }: SetFiles): Map<string, string> {
  const set = new SetAside(files, name);
  return new Map([...snapshotNames(names), ...logNames(names)].map(({ name }) => [name, set.pathOf(name)]));
}

/** Reads snapshots and logs. `paths` maps the names that a server would look for to the actual files. */
async function readHistory({ disk, directory }: ServerFiles, paths: ReadonlyMap<string, string>) {
  const snapshots = snapshotNames([...paths.keys()]);
  const lengths = new Map<string, number>();
  for (const { name } of snapshots) {
    const size = await disk.size(paths.get(name)!);
    if (size !== undefined) lengths.set(pathIn(directory.snapDir, name), size);
  }
  const ranges = new TxnRanges();
  for (const { name } of logNames([...paths.keys()])) {
    const path = paths.get(name)!;
    const before = ranges.last;
    const { firstZxid, end } = await scanLog(disk, path, ranges);
    // An interrupted truncation leaves its set with the last records twice.
    if (basename(path) !== name && firstZxid !== undefined && ranges.last === before) continue;
    lengths.set(
      pathIn(directory.logDir, name),
      end.kind === "clean" ? end.offset : ((await disk.size(path)) ?? 0),
    );
  }
  const view: ReadOnlyDisk = {
    size: (path) => disk.size(path),
    readFile: (path) => disk.readFile(path),
    openRead: (path) => disk.openRead(paths.get(basename(path)) ?? path),
  };
  const { recovered, damage } = await readTree(view, directory, lengths);
  const tree: MemberReport["tree"] =
    recovered === undefined
      ? null
      : {
          // A recovery from the log alone reports the snapshot that it would have written.
          snapshotZxid: snapshots.find(({ zxid }) => zxid === recovered.snapshotZxid)?.zxid ?? ZXID_ZERO,
          lastZxid: recovered.lastZxid,
          znodes: recovered.target.tree.nodeCount,
        };
  return { recovered, tree, txns: ranges.result(), damage };
}

async function readEpochs(files: EpochFiles) {
  const damage: string[] = [];
  const invalid = (error: unknown): undefined => {
    if (!(error instanceof StartRejectedError)) throw error;
    damage.push(`${error.file} holds no valid epoch.`);
  };
  const accepted = (await files.readAccepted().catch(invalid)) ?? null;
  const current = (await files.readCurrent().catch(invalid)) ?? null;
  if (accepted !== null && current !== null && current > accepted)
    damage.push("currentEpoch is higher than acceptedEpoch.");
  return { accepted, current, damage, isFenced: await files.isFenced() };
}

function listsOtherServers({ tree }: Database, config: Config | undefined): boolean {
  const { membership = null, allowsReconfig = false } = config?.ensemble ?? {};
  const text = new TextDecoder().decode(tree.data(tree.lookup(CONFIG_PATH)) ?? undefined);
  if (membership === null || !allowsReconfig || text === "") return false;
  return !text.startsWith(`${memberLines(membership).join("\n")}\nversion=`);
}
