import { type Catalog, isReadable, type Part } from "../../backup/backup-archive.ts";
import { positionText } from "../../backup/checkpoint.ts";
import { directorySource } from "../../backup/directory-source.ts";
import { verifyBackups } from "../../backup/restore-backup.ts";
import { takeBackup } from "../../backup/take-backup.ts";
import { zxidText } from "../../protocol/zxid.ts";
import { byteCount } from "../shell/byte-count.ts";
import type { BackupContext } from "./backup-context.ts";
import { findServer } from "./find-server.ts";

/** `menagerie backup`. */
export async function backup(context: BackupContext): Promise<number> {
  const { flags, archive, rng, print, warn } = context;
  const { dataDir, dataLogDir } = flags;
  archive.progress(dataDir === undefined ? "Connecting" : "Reading the data directory");
  const doubts: string[] = [];
  const source = await (dataDir === undefined
    ? findServer(context)
    : directorySource(context, { dataDir, dataLogDir }, (text) => doubts.push(text)));
  const policy = { isFull: flags.full, keepCount: flags.keep };
  const result = await takeBackup(source, archive, rng, policy);
  const { checkpoint, added, removed } = result;
  const warnings = [...doubts, ...result.warnings];
  for (const warning of warnings) warn(warning);
  const parts = added.filter(({ name }) => !removed.includes(name)).map(partJson);
  if (added.length === 0) print("Nothing is new since the last backup.");
  for (const { kind, name, bytes } of parts) print(`Wrote the ${kind} backup ${name} (${byteCount(bytes)}).`);
  if (removed.length > 0) print(`Old backups removed: ${removed.length}.`);
  const { zxid, znodes } = checkpoint;
  const text = `Checked by restoring: ${archive.store.location} holds ${znodes} znodes at ${positionText(checkpoint)}.`;
  print(text, { zxid: zxidText(zxid), znodes, added: parts, removed, warnings });
  return 0;
}

/** `menagerie backup list`. */
export async function list(context: BackupContext): Promise<number> {
  return printCatalog(await context.archive.filledCatalog(), context);
}

/** `menagerie backup verify`. */
export async function verify(context: BackupContext): Promise<number> {
  const catalog = await verifyBackups(context.archive);
  const code = printCatalog(catalog, context);
  context.print(`${catalog.filter(isReadable).length} of ${catalog.length} backups can be restored.`);
  return code;
}

function printCatalog(catalog: Catalog, { print }: BackupContext): number {
  print(row("KIND", "UP TO ZXID", "UP TO TIME", "ZNODES", "SIZE", "NAME"));
  for (const entry of catalog) {
    const [name, size] = [entry.name, byteCount(entry.bytes)];
    if (isReadable(entry)) {
      const json = partJson(entry);
      print(row(json.kind, json.zxid, json.time, String(json.znodes), size, name), json);
    } else {
      const { kind, message } = entry.problem;
      print(`${row("UNUSABLE", "", "", "", size, name)}\n  ${message}`, { name, error: kind, message });
    }
  }
  return catalog.every(isReadable) ? 0 : 1;
}

const COLUMN_CHARS = [11, 12, 24, 8, 8];

function row(...cells: readonly string[]): string {
  return cells.map((cell, at) => cell.padEnd(COLUMN_CHARS[at] ?? 0)).join("  ");
}

function partJson({ name, parent, bytes, from, to }: Part) {
  return {
    name,
    kind: parent === null ? "full" : "incremental",
    fromZxid: zxidText(from.zxid),
    fromTime: new Date(from.timeMs).toISOString(),
    zxid: zxidText(to.zxid),
    time: new Date(to.timeMs).toISOString(),
    znodes: to.znodes,
    bytes,
  };
}
