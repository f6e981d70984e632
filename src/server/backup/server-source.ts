import { hostname } from "node:os";
import { resolve } from "node:path";
import { BackupError, type BackupQuery, type BackupReply } from "../../admin/backups.ts";
import { NO_QUORUM } from "../../admin/not-serving.ts";
import { type Checkpoint, checkpointOf } from "../../backup/checkpoint.ts";
import { type Chunks, streamedThrough } from "../../backup/format/byte-stream.ts";
import { encodeTxnsOrGap } from "../../backup/format/txn-stream.ts";
import { encodeSource } from "../../backup/snapshot-stream.ts";
import { loggedTxns, type Source } from "../../backup/source.ts";
import type { Timer } from "../../base/ports.ts";
import { SnapshotAbandonedError } from "../disk/served-snapshot.ts";
import { nextTurn } from "../timers.ts";
import type { ServerBackupContext } from "./backup-context.ts";
import { ExactSnapshot } from "./exact-snapshot.ts";

/** The header of a part has a size limit. */
const NAMES_MAX = 9;
const NAME_LENGTH_MAX = 260;
/** By database, which a restore replaces. No file has the id, so a copy of the disks cannot inherit it. */
const treeIds = new WeakMap<object, string>();
const restoredDatabases = new WeakSet<object>();

/** Lets the backups of a database record that it stems from a restore. */
export function noteRestored(database: object): void {
  restoredDatabases.add(database);
}

/** The committed data of this server, as the source of a backup. */
export function serverSource(context: ServerBackupContext): Source {
  const { ports, view, machine, history } = context;
  const checkpoint = (): Checkpoint => {
    if (!view.isServing() || view.serverState() === "read-only") throw new BackupError(503, NO_QUORUM);
    const { database } = machine();
    if (!treeIds.has(database)) treeIds.set(database, ports.rng.bytes(8).toHex());
    const { mismatches } = database.tree.digests;
    const damage = `the server's tree has differed from the digests in its log (mismatches: ${mismatches}).`;
    return {
      ...checkpointOf(database, ports.clock.now().wallMs),
      servers: serverNames(context),
      treeId: treeIds.get(database)!,
      ...(restoredDatabases.has(database) && { restoreId: treeIds.get(database)! }),
      ...(mismatches > 0 && { damage }),
    };
  };
  return {
    name: "this server",
    checkpoint: async () => checkpoint(),
    async snapshot() {
      const now = checkpoint();
      const snapshot = new ExactSnapshot(machine, ports);
      return {
        checkpoint: now,
        chunks: streamedThrough(ports.workingMemory, chunksOf(snapshot)),
        close: () => snapshot.close(),
        queuedBytes: () => snapshot.queuedBytes,
      };
    },
    txns: (after, through) =>
      streamedThrough(ports.workingMemory, loggedTxns(history.reader, after, through)),
  };
}

/** The names by which a backup location tells an ensemble from its copies. They must fit into an HTTP header. */
function serverNames({ view, config }: ServerBackupContext): string[] {
  const members = view
    .quorum()
    ?.membership.flatMap((line) => /^server\.\d+=((?:\[.*?\]|[^:]+):\d+)/.exec(line)?.[1] ?? []);
  const named = members?.filter((address) => !/^[[\]0.:]+:\d+$/.test(address)) ?? [];
  return (named.length > 0 ? named : [`${hostname()}:${resolve(config.files.dataDir)}`])
    .slice(0, NAMES_MAX)
    .map((name) => name.replace(/[^ -~]|["\\]/g, "_").slice(-NAME_LENGTH_MAX));
}

async function* chunksOf(snapshot: ExactSnapshot): Chunks {
  try {
    yield* encodeSource(snapshot);
  } catch (error) {
    throw error instanceof SnapshotAbandonedError ? new BackupError(503, NO_QUORUM) : error;
  } finally {
    snapshot.close();
  }
}

/** Serves the admin command `backup`. */
export async function serveBackup(context: ServerBackupContext, query: BackupQuery): Promise<BackupReply> {
  const source = serverSource(context);
  const { timer } = context.ports;
  if (query.part === "snapshot") {
    const { checkpoint, chunks } = await source.snapshot();
    return { checkpoint, chunks: onePerTurn(chunks, timer) };
  }
  const checkpoint = await source.checkpoint();
  if (query.part !== "txns") return { checkpoint };
  return {
    checkpoint,
    chunks: onePerTurn(encodeTxnsOrGap(source.txns(query.after, query.through)), timer),
  };
}

/** A fast reader would otherwise keep the event loop from serving clients. */
async function* onePerTurn(chunks: Chunks, timer: Timer): Chunks {
  for await (const chunk of chunks) {
    yield chunk;
    await nextTurn(timer);
  }
}
