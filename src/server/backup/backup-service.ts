import type { AdminCredential } from "../../admin/admin-view.ts";
import {
  BackupError,
  type BackupQuery,
  type BackupReply,
  type Backups,
  type Restored,
  type RestoreOptions,
  type TakenSnapshot,
} from "../../admin/backups.ts";
import type { HttpCaller } from "../../admin/dashboard-host.ts";
import { NO_QUORUM, NOT_SERVING } from "../../admin/not-serving.ts";
import type { Position } from "../../backup/checkpoint.ts";
import type { Disk } from "../../base/ports.ts";
import { type MemoryClaim, MemoryShortageError, UNLIMITED_MEMORY } from "../../base/working-memory.ts";
import { hasRequiredLogin } from "../../core/access/port-policy.ts";
import type { Database } from "../../core/tree/database.ts";
import { zxidText } from "../../protocol/zxid.ts";
import { identitiesOf, isNamedAdministrator } from "../admin/authorize-caller.ts";
import { nextTurn } from "../timers.ts";
import type { ServerBackupContext } from "./backup-context.ts";
import { ExactSnapshot } from "./exact-snapshot.ts";

type Command = "snapshot" | "restore";

const RESTORE_ADVICE =
  "Nothing was changed. A running server holds both trees during a restore: give it more memory, or restore into its data directory";
const UNRELATED =
  "This snapshot may be of another ensemble: it has none of this server's top-level znodes, and this server's log does not prove it to be its own. " +
  "Nothing was changed. Check the snapshot and the server. To replace this server's data anyway, add allow_unrelated=true to the URL, " +
  "or use `menagerie restore --allow-unrelated` of this server's version";
const READ_BYTES = 256 * 1024;

/** Runs the commands for backups. `snapshot` and `restore` run one at a time and within their rate limits. */
export class BackupService implements Backups {
  readonly #context: ServerBackupContext;
  readonly #allowedAtMs = { snapshot: Number.NEGATIVE_INFINITY, restore: Number.NEGATIVE_INFINITY };
  #running: Command | undefined;

  constructor(context: ServerBackupContext) {
    this.#context = context;
  }

  /**
   * These commands bypass the ACLs of all znodes, and any made-up password counts as `world:anyone`. So the default ACL
   * of `/` is not enough, unless the operator says so.
   */
  rejection(credential: AdminCredential, isLocalProgram: boolean): string | undefined {
    const { config, machine } = this.#context;
    if (isNamedAdministrator(credential, machine())) return undefined;
    const { requiredSchemes } = config.auth;
    // Every application has a SASL password, so it must not lift the ACLs that separate them.
    const ids = identitiesOf(credential, machine()).filter(
      ({ scheme }) => scheme !== "sasl" || config.auth.skipsAcl,
    );
    if (!hasRequiredLogin(requiredSchemes, ids)) {
      return `Clients must authenticate by ${requiredSchemes.join(" or ")}. Call as a super user, or as the administrator that \`menagerie init-admin USER\` creates`;
    }
    if (config.admin.admitsAllCallers || (config.admin.trustsLocalCallers && isLocalProgram))
      return undefined;
    if (config.auth.skipsAcl)
      return "With skipACL=yes no user can be verified. Remove that setting, or set admin.trustLocalCallers=true and call from the server's machine";
    return "world:anyone is not enough. Create an administrator with `menagerie init-admin USER`, and call as that user";
  }

  get trustsLocalCallers(): boolean {
    return this.#context.config.admin.trustsLocalCallers;
  }

  snapshot(caller: HttpCaller): Promise<TakenSnapshot> {
    const { config, ports, storage, machine, view, snapshots } = this.#context;
    return this.#run("snapshot", config.admin.allowsSnapshot, caller, async () => {
      await this.#requireSpace(machine().database.tree.approximateDataBytes);
      const { checkedSnapshot } = await import("./checked-snapshot.ts");
      const { path, zxid, bytes } = await snapshots.onRequest(async () => {
        if (!view.isServing()) throw new BackupError(503, NOT_SERVING);
        if (view.serverState() === "read-only") throw new BackupError(503, NO_QUORUM);
        const snapshot = new ExactSnapshot(machine, ports);
        const checked = checkedSnapshot(snapshot, { znodes: machine().database.tree.nodeCount });
        return storage.snapshots.write(checked).finally(() => snapshot.close());
      });
      return { zxid, bytes, read: () => readFile(ports.disk, path) };
    });
  }

  restore(
    caller: HttpCaller,
    stream: AsyncIterable<Uint8Array>,
    { keepsSessions, allowsUnrelated }: RestoreOptions,
  ): Promise<Restored> {
    const { config, ports, metrics, restorer, timeline } = this.#context;
    return this.#run("restore", config.admin.allowsRestore, caller, async () => {
      const startedMs = ports.clock.now().elapsedMs;
      this.#requireRestorable();
      const claim = (ports.workingMemory ?? UNLIMITED_MEMORY).claim("restore");
      const { database, bytes, warnings, lastWrite } = await this.#receive(stream, claim).finally(() =>
        claim.release(),
      );
      if (!allowsUnrelated) await this.#requireRelated(database, lastWrite);
      const snapshotZxid = database.lastProcessedZxid;
      if (!keepsSessions) {
        const { checkpointOf } = await import("../../backup/checkpoint.ts");
        const { endRestoredSessions } = await import("../../backup/end-sessions.ts");
        const current = checkpointOf(this.#context.machine().database, 0);
        endRestoredSessions(database, current, { position: { zxid: snapshotZxid }, zxidMax: snapshotZxid });
      }
      await this.#requireSpace(bytes);
      const { keepRules } = await import("../../backup/keep-rules.ts");
      (await import("./server-source.ts")).noteRestored(database);
      if (this.#context.view.serverState() === "standalone") {
        const { markRestore } = await import("../../backup/restore-marker.ts");
        await markRestore(ports.disk, config.files.dataDir, ports.clock.now().wallMs);
      }
      this.#requireRestorable();
      keepRules(this.#context.machine().database.tree, database.tree);
      const zxid = await restorer.restore(database);
      metrics.registry.summary("restore_time").add(ports.clock.now().elapsedMs - startedMs);
      const text = `${caller.address} restored the snapshot ${zxidText(snapshotZxid)} at zxid ${zxidText(zxid)}`;
      timeline.add("restore", "warn", text);
      for (const line of [text, ...warnings]) ports.log.warn({}, line);
      return { snapshotZxid, zxid, warnings };
    });
  }

  async read(caller: HttpCaller, query: BackupQuery): Promise<BackupReply> {
    const { config, ports } = this.#context;
    if (!config.admin.allowsSnapshot) throw disabled("snapshot");
    ports.log.info({ peer: caller.address }, `admin command backup reads the ${query.part}`);
    const { serveBackup } = await import("./server-source.ts");
    return { ...(await serveBackup(this.#context, query)), restoreBytesMax: config.admin.restoreBytesMax };
  }

  async #receive(stream: AsyncIterable<Uint8Array>, claim: MemoryClaim) {
    const { config, storage } = this.#context;
    const { readBackup } = await import("./read-backup.ts");
    const database = storage.storageFactory.createDatabase();
    const limits = {
      fieldBytesMax: storage.storageFactory.fieldBytesMax,
      bytesMax: config.admin.restoreBytesMax,
      claim,
    };
    try {
      return { database, ...(await readBackup(stream, database, limits)) };
    } catch (error) {
      if (error instanceof BackupError) throw error;
      if (error instanceof MemoryShortageError)
        throw new BackupError(507, `${error.message}. ${RESTORE_ADVICE}`);
      throw new BackupError(
        500,
        `The snapshot cannot be read, and nothing was changed: ${(error as Error).message}`,
      );
    }
  }

  async #requireRelated(snapshot: Database, lastWrite: Position | undefined): Promise<void> {
    const { machine, ports } = this.#context;
    const { isForeign } = await import("../../backup/foreign-backup.ts");
    const { serverSource } = await import("./server-source.ts");
    const target = {
      current: machine().database,
      log: serverSource(this.#context),
      nextTurn: () => nextTurn(ports.timer),
    };
    if (await isForeign(snapshot, target, lastWrite)) throw new BackupError(409, UNRELATED);
  }

  #requireRestorable(): void {
    const { view, restorer } = this.#context;
    if (!view.isServing()) throw new BackupError(503, NOT_SERVING);
    const blocker = restorer.blocker();
    if (blocker !== undefined) throw new BackupError(409, blocker);
  }

  /** A full disk stops the server, so a command must not fill it. */
  async #requireSpace(bytes: number): Promise<void> {
    const { config, ports, storage } = this.#context;
    const { dataDir } = config.files;
    const needed = bytes + config.storage.preallocateBytes;
    await storage.space.makeRoom(bytes);
    const space = await ports.measureDisk?.(dataDir);
    if (!space || space.freeBytes >= needed) return;
    throw new BackupError(
      507,
      `${dataDir} has ${space.freeBytes} bytes free and needs ${needed}: purge old files`,
    );
  }

  async #run<T>(
    command: Command,
    isEnabled: boolean,
    caller: HttpCaller,
    work: () => Promise<T>,
  ): Promise<T> {
    const { config, ports, metrics } = this.#context;
    const nowMs = ports.clock.now().elapsedMs;
    this.#admit(command, isEnabled, nowMs);
    ports.log.info({ peer: caller.address }, `admin command ${command} started`);
    this.#running = command;
    try {
      const result = await work();
      // Only a success counts. An operator who sent the wrong file during an outage must not have to wait.
      this.#allowedAtMs[command] = nowMs + config.admin.rateLimiterIntervalMs;
      return result;
    } catch (error) {
      const { message } = error as Error;
      metrics.registry.counter(`${command}_error_count`).add(1);
      ports.log.warn({ peer: caller.address }, `admin command ${command} failed: ${message}`);
      throw error instanceof BackupError ? error : new BackupError(500, `The ${command} failed: ${message}`);
    } finally {
      this.#running = undefined;
    }
  }

  #admit(command: Command, isEnabled: boolean, nowMs: number): void {
    const { config, metrics } = this.#context;
    if (!isEnabled) throw disabled(command);
    if (!config.storage.writesLastProcessedZxid) {
      throw new BackupError(500, "The command needs serializeLastProcessedZxid.enabled=true");
    }
    const waitS = Math.ceil((this.#allowedAtMs[command] - nowMs) / 1000);
    if (waitS <= 0 && this.#running === undefined) return;
    metrics.registry.counter(`${command}_rate_limited_count`).add(1);
    if (waitS <= 0)
      throw new BackupError(429, `A ${this.#running} is in progress: try again when it is done`, 1);
    const limit = `admin.rateLimiterIntervalInMS allows one ${command} every ${config.admin.rateLimiterIntervalMs / 1000} seconds`;
    throw new BackupError(429, `${limit}: try again in ${waitS} s`, waitS);
  }
}

function disabled(command: Command): BackupError {
  const key = `admin.${command}.enabled`;
  return new BackupError(
    503,
    `The command is disabled by ${key}=false. Set it to true, in the container image through ZOO_CFG_EXTRA`,
  );
}

async function* readFile(disk: Disk, path: string): AsyncIterable<Uint8Array> {
  const reader = await disk.openRead(path);
  try {
    for (let position = 0; position < reader.size;) {
      const chunk = new Uint8Array(READ_BYTES);
      const count = await reader.read(chunk, position);
      if (count === 0) throw new Error(`${path} ends after ${position} of ${reader.size} bytes`);
      position += count;
      yield chunk.subarray(0, count);
    }
  } finally {
    await reader.close();
  }
}
