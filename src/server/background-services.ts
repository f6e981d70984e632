import type { AdminServer } from "../admin/http/start-admin-server.ts";
import type { AdminFoundation } from "./admin/admin-foundation.ts";
import { startPurges } from "./disk/purge-schedule.ts";
import { startHistory } from "./history/start-history.ts";
import { startStallMonitor } from "./observability/stall-monitor.ts";
import type { ServerFoundation } from "./server-parts.ts";
import { ExitCode } from "./startup/exit-code.ts";

/** The running server, as its background services need it. */
type Server = AdminFoundation & Pick<ServerFoundation, "failed">;

/**
 * The parts of a server that clients need not wait for: purges, the upkeep of history, the stall monitor, scheduled
 * backups and the AdminServer. They start after the client ports are open.
 */
export class BackgroundServices {
  readonly #server: Server;
  readonly #stoppers: (() => void | Promise<void>)[] = [];
  #admin: AdminServer | undefined;

  constructor(server: Server) {
    this.#server = server;
  }

  /** The AdminServer's bound port, or null if it has not been started. */
  get adminPort(): number | null {
    return this.#admin?.port ?? null;
  }

  /** Starts the services that the configuration asks for. */
  async start(): Promise<void> {
    const { config, ports, storage } = this.#server;
    this.#stoppers.push(startPurges(config.storage, ports, storage.directory));
    // A simulated server has no real disk, and must not load code while it runs.
    if (ports.measureDisk !== undefined) this.#stoppers.push(startHistory(this.#server));
    if (config.log.watchesStalls) this.#stoppers.push(this.#watchStalls());
    if (config.backup.location !== null) {
      const { startBackupSchedule } = await import("./backup/backup-schedule.ts");
      this.#stoppers.push(startBackupSchedule(this.#server));
    }
    if (config.admin.isEnabled) await this.#startAdmin();
  }

  /** Stops the running services. Do not call it while {@link start} is in progress. */
  async stop(): Promise<void> {
    await Promise.all(this.#stoppers.splice(0).map((stop) => stop()));
  }

  #watchStalls(): () => void {
    const { config, ports, metrics } = this.#server;
    return startStallMonitor({
      clock: ports.clock,
      timer: ports.timer,
      log: ports.log,
      sampleMs: config.log.stallSampleMs,
      infoMs: config.log.stallInfoMs,
      warnMs: config.log.stallWarnMs,
      observe: (delayMs) => metrics.stalled(delayMs),
    });
  }

  async #startAdmin(): Promise<void> {
    const { config, ports, parts, failed } = this.#server;
    try {
      const { startAdmin } = await import("./admin/start-admin.ts");
      const admin = await startAdmin(this.#server);
      this.#admin = admin;
      this.#stoppers.push(() => admin.close());
    } catch (error) {
      const what = "the AdminServer cannot be started";
      const { port } = config.admin;
      // Members on one machine often share the admin port by oversight. Apache's members continue too.
      if (parts.ensemble === undefined) failed(ExitCode.adminServer, what, error);
      else ports.log.warn({ port }, `${what}, the server goes on without it: ${(error as Error).message}`);
    }
  }
}
