import {
  type Catalog,
  type DamagedPart,
  isPartial,
  isReadable,
  type Part,
} from "../../../backup/backup-archive.ts";
import { BackupRejectedError } from "../../../backup/backup-rejected-error.ts";
import { branchesOf, describeBranch } from "../../../backup/branches.ts";
import { positionText } from "../../../backup/checkpoint.ts";
import { directorySource } from "../../../backup/directory-source.ts";
import { isOfEarlierSeries, seriesOf } from "../../../backup/format/part-name.ts";
import { type Hole, holesIn, holeText } from "../../../backup/holes.ts";
import { verifyBackups } from "../../../backup/restore-backup.ts";
import { takeBackup } from "../../../backup/take-backup.ts";
import { zxidText } from "../../../protocol/zxid.ts";
import { versionDirectories } from "../../../storage/directory/data-directory.ts";
import { formatTable } from "../../../tools/table.ts";
import { byteCount } from "../../print/byte-count.ts";
import { type BackupContext, EXIT_PARTIAL } from "./backup-context.ts";
import { findServer } from "./find-server.ts";
import { RemoteServer } from "./remote-server.ts";

/** `menagerie backup`. */
export async function backup(context: BackupContext): Promise<number> {
  const { flags, archive, rng, print, warn } = context;
  const { dataDir, dataLogDir } = flags;
  if (flags.forcePrune && flags.keep === undefined)
    throw new BackupRejectedError("usage", "--force-prune needs --keep");
  archive.progress(dataDir === undefined ? "Connecting" : "Reading the data directory");
  const caveats: string[] = [];
  const source = await (dataDir === undefined
    ? findServer(context)
    : directorySource(context, { dataDir, dataLogDir }, (text) => caveats.push(text)));
  const directory =
    source instanceof RemoteServer
      ? await source.directories()
      : versionDirectories({ dataDir: dataDir!, dataLogDir });
  if (directory !== undefined) context.spareDisksOf(directory);
  const policy = {
    isFull: flags.full,
    keepCount: flags.keep,
    forcesPrune: flags.forcePrune,
    allowsPartial: flags.allowPartial,
  };
  const result = await takeBackup(source, archive, rng, policy);
  const { checkpoint, added, removed } = result;
  const warnings = [...caveats, ...result.warnings];
  for (const warning of warnings) warn(warning);
  const parts = added.filter(({ name }) => !removed.includes(name)).map(partJson);
  if (added.length === 0) print("Nothing is new since the last backup.");
  for (const { kind, name, bytes } of parts) print(`Wrote the ${kind} backup ${name} (${byteCount(bytes)}).`);
  if (removed.length > 0) print(`Old backups removed: ${removed.length}.`);
  const { zxid, znodes, damage } = checkpoint;
  const holding = `${archive.store.location} holds ${znodes} znodes at ${positionText(checkpoint)}.`;
  const json = { zxid: zxidText(zxid), znodes, added: parts, removed, warnings };
  if (damage === undefined) {
    print(`Checked by restoring: ${holding}`, json);
    return 0;
  }
  warn(`The source is damaged: ${damage}`);
  print(`PARTIAL: ${holding} Acknowledged writes may be missing.`, { ...json, partial: true, damage });
  return EXIT_PARTIAL;
}

/** `menagerie backup list`. */
export async function list(context: BackupContext): Promise<number> {
  const catalog = await context.archive.filledCatalog();
  printCatalog(catalog, context);
  // It is normal for lifecycle rules and retention to remove old series.
  const isRetired = (entry: Part | DamagedPart) =>
    !isReadable(entry) &&
    ["archived", "missing"].includes(entry.problem.kind) &&
    isOfEarlierSeries(entry.name, catalog.at(-1)!.name);
  return exitCodeOf(catalog.filter((entry) => !isRetired(entry)));
}

/** `menagerie backup verify`. */
export async function verify(context: BackupContext): Promise<number> {
  const catalog = await verifyBackups(context.archive);
  printCatalog(catalog, context);
  const partialCount = catalog.filter(isPartial).length;
  const completeCount = catalog.filter(isReadable).length - partialCount;
  const partial = partialCount > 0 ? ` Partial backups: ${partialCount}.` : "";
  const holeCount = holesOf(catalog).length;
  const holes = holeCount > 0 ? ` Holes between them: ${holeCount}.` : "";
  context.print(`${completeCount} of ${catalog.length} backups can be restored.${partial}${holes}`);
  return exitCodeOf(catalog);
}

function exitCodeOf(catalog: Catalog): number {
  if (!catalog.every(isReadable)) return 1;
  return catalog.some(isPartial) ? EXIT_PARTIAL : 0;
}

function holesOf(catalog: Catalog): Hole[] {
  return branchesOf(catalog).flatMap((branch) => holesIn(branch.catalog));
}

function printCatalog(catalog: Catalog, { print }: BackupContext): void {
  const entries = catalog.map(catalogEntry);
  const heading = ["KIND", "UP TO ZXID", "UP TO TIME", "ZNODES", "SIZE", "NAME"];
  const [first, ...lines] = formatTable([heading, ...entries.map(({ cells }) => cells)]);
  print(first!);
  const holes = holesOf(catalog);
  for (const [at, { note, json }] of entries.entries()) {
    const hole = holes.find(({ after }) => after === catalog[at]);
    if (hole !== undefined) print(`  Hole: ${holeText(hole)}`);
    const end = hole && partJson(hole.before);
    const holeBefore = end && { fromZxid: end.zxid, fromTime: end.time };
    print(lines[at] + (note === undefined ? "" : `\n  ${note}`), { ...json, holeBefore });
  }
  const branches = branchesOf(catalog);
  for (const branch of branches.length > 1 ? branches : []) {
    const series = new Set(branch.parts.map(({ name }) => seriesOf(name)));
    print(`Branch ${describeBranch(branch)}: the series ${[...series].join(", ")}`);
  }
}

function catalogEntry(entry: Part | DamagedPart): { cells: string[]; note?: string; json: object } {
  const name = entry.name;
  const size = byteCount(entry.bytes);
  if (!isReadable(entry)) {
    const { kind, message } = entry.problem;
    const label = kind === "archived" ? "ARCHIVED" : "UNUSABLE";
    return { cells: [label, "", "", "", size, name], note: message, json: { name, error: kind, message } };
  }
  const json = partJson(entry);
  const cells = [json.zxid, json.time, String(json.znodes), size, name];
  if (json.damage === undefined) return { cells: [json.kind, ...cells], json };
  return { cells: ["PARTIAL", ...cells], note: `Its source was damaged: ${json.damage}`, json };
}

function partJson({ name, parent, branch, bytes, from, to }: Part) {
  return {
    name,
    kind: parent === null ? "full" : "incremental",
    fromZxid: zxidText(from.zxid),
    fromTime: new Date(from.timeMs).toISOString(),
    zxid: zxidText(to.zxid),
    time: new Date(to.timeMs).toISOString(),
    znodes: to.znodes,
    bytes,
    ...(branch !== undefined && { branch }),
    ...(to.damage !== undefined && { kind: "partial", partial: true, damage: to.damage }),
  };
}
