import type { DashboardPlugin } from "../../admin/dashboard-host.ts";
import type { Config } from "../../config/config.ts";
import type { OpenStorage, StoragePorts } from "../disk/open-storage.ts";
import type { ServerMetrics } from "../observability/server-metrics.ts";
import type { ServerParts } from "../server-parts.ts";
import type { ClientEndpoint } from "./client-admission.ts";
import type { MeasureDisk } from "./disk-watch.ts";

/** What only the AdminServer needs from the composition root. */
export interface AdminPorts {
  /** Absent if the data is not on a real disk. */
  readonly measureDisk?: MeasureDisk | undefined;
  /** Loads the dashboard. */
  readonly dashboard?: (() => Promise<DashboardPlugin>) | undefined;
}

/** The running server, as its AdminServer needs it. */
export interface AdminFoundation {
  readonly config: Config;
  readonly ports: StoragePorts & AdminPorts;
  readonly storage: OpenStorage;
  readonly metrics: ServerMetrics;
  readonly parts: ServerParts;
  readonly endpoints: () => readonly ClientEndpoint[];
  /** False once the server has begun to stop. */
  readonly isRunning: () => boolean;
}
