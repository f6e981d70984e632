import type { AdminServer } from "../admin/http/start-admin-server.ts";
import type { DiskSpace } from "../admin/insights.ts";
import { measureAlertRoom } from "../storage/disk-room.ts";
import type { AdminContext } from "./admin/admin-context.ts";
import type { AssembledServer } from "./assembled-server.ts";
import type { ServerBackupContext } from "./backup/backup-context.ts";
import { DiskWatch } from "./disk/disk-watch.ts";
import { startPurges } from "./disk/purge-schedule.ts";
import { watchHistoryStart } from "./history/history-start.ts";
import { startHistoryMaintenance } from "./history/maintenance-schedule.ts";
import { startStallMonitor } from "./observability/stall-monitor.ts";
import { PendingSteps } from "./pending-steps.ts";
import { ExitCode } from "./startup/exit-code.ts";

type BackgroundContext = AssembledServer & Pick<AdminContext, "metricsPage">;

/**
 * The services that clients need not wait for: purges, the disk watch, the maintenance of history, the stall
 * monitor, scheduled backups and the AdminServer. They start after the client ports are open.
 */
export class BackgroundServices {
  readonly stopping: PendingSteps = new PendingSteps();
  readonly #context: BackgroundContext;
  readonly #stoppers = new Map<string, () => void | Promise<void>>();
  #admin: AdminServer | undefined;
  #diskWatch: DiskWatch | undefined;

  constructor(context: BackgroundContext) {
    this.#context = context;
    // It has worked since the recovery, so a start that fails must stop it too.
    this.#stoppers.set("a purge for space", () => context.storage.space.stop());
  }

  /** The AdminServer's bound port, or null if it has not been started. */
  get adminPort(): number | null {
    return this.#admin?.port ?? null;
  }

  /** The last measurement of the data disks. */
  get diskSpace(): readonly DiskSpace[] {
    return this.#diskWatch?.latest ?? [];
  }

  /** Starts the services that the configuration enables. */
  async start(): Promise<void> {
    const { config, ports, storage, metrics, history, timeline, machine, snapshots } = this.#context;
    this.#stoppers.set("a purge", startPurges(config.storage, ports, storage.directory, storage.owner));
    storage.space.start({
      snapshotBytes: () => machine().database.snapshotBytes,
      startSnapshot: () => snapshots.startEarly(),
      warned: (text) => timeline.add("disk_space", "warn", text),
    });
    this.#stoppers.set("set-aside files", storage.setAside.start());
    if (ports.measureDisk !== undefined) {
      const directories = [config.files.dataDir, config.files.dataLogDir];
      const watch = new DiskWatch(
        directories,
        ports.measureDisk,
        timeline,
        ports,
        (directory) => storage.space.reclaimableBytes(directory),
        async (directory, totalBytes) =>
          directory === config.files.dataDir
            ? measureAlertRoom(ports.disk, storage.directory.snapDir, totalBytes)
            : 0,
      );
      this.#diskWatch = watch;
      this.#stoppers.set("the disk watch", watch.stop);
    }
    if (ports.maintainsHistory !== false) {
      this.#stoppers.set("history", startHistoryMaintenance(this.#context, history));
      this.#stoppers.set("the start of history", watchHistoryStart(this.#context));
    }
    this.#stoppers.set("traffic reports", this.#context.traffic.startReports());
    if (config.log.watchesStalls)
      this.#stoppers.set(
        "the stall monitor",
        startStallMonitor(config.log, ports, (delayMs) => metrics.stalls.add(delayMs)),
      );
    if (config.backup.location !== null) {
      const { startBackupSchedule } = await import("./backup/backup-schedule.ts");
      this.#stoppers.set("a backup", startBackupSchedule(await this.#backupContext()));
    }
    // A simulated server has no such resources.
    if (ports.tlsEndpoints !== undefined)
      this.#stoppers.set(
        "the resource watch",
        this.#context.resources.start(() => this.diskSpace),
      );
    if (config.admin.isEnabled) await this.#startAdmin();
  }

  /** Stops the running services. Do not call it while {@link start} is in progress. */
  async stop(): Promise<void> {
    const stoppers = [...this.#stoppers];
    this.#stoppers.clear();
    await Promise.all(stoppers.map(([name, stop]) => this.stopping.track(name, stop())));
  }

  async #backupContext(): Promise<ServerBackupContext> {
    return { ...this.#context, history: await this.#context.history.load() };
  }

  async #startAdmin(): Promise<void> {
    const { config, ports, ensemble, feed, failed, adminEndpoint } = this.#context;
    try {
      const { startAdmin } = await import("./admin/start-admin.ts");
      const { BackupService } = await import("./backup/backup-service.ts");
      const backups = new BackupService(await this.#backupContext());
      const { hub } = await feed.load();
      const admin = await startAdmin({ ...this.#context, hub, backups, diskWatch: this.#diskWatch });
      this.#admin = admin;
      adminEndpoint.started(admin);
      this.#stoppers.set("the AdminServer", () => admin.close());
    } catch (error) {
      adminEndpoint.started(null);
      const what = "the AdminServer cannot be started";
      const { port } = config.admin;
      // Members on one machine often share the admin port by oversight. Apache's members continue too.
      if (ensemble === undefined) failed(ExitCode.adminServer, what, error);
      else ports.log.warn({ port }, `${what}, the server goes on without it: ${(error as Error).message}`);
    }
  }
}
