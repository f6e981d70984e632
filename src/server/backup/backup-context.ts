import type { AdminView } from "../../admin/admin-view.ts";
import type { Config } from "../../config/config.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { OpenStorage } from "../disk/open-storage.ts";
import type { SnapshotWorker } from "../disk/snapshot-worker.ts";
import type { HistoryService } from "../history/history-service.ts";
import type { HostPorts } from "../host-ports.ts";
import type { ServerMetrics } from "../observability/server-metrics.ts";
import type { Timeline } from "../observability/timeline.ts";
import type { Restorer } from "./restorer.ts";

/** What backups and restores need from the running server. */
export interface ServerBackupContext {
  readonly config: Config;
  readonly ports: HostPorts;
  readonly storage: Pick<OpenStorage, "storageFactory" | "snapshots">;
  readonly metrics: Pick<ServerMetrics, "registry">;
  readonly view: Pick<AdminView, "isServing" | "serverState">;
  readonly machine: () => ServerMachine;
  readonly snapshots: SnapshotWorker;
  readonly restorer: Restorer;
  readonly timeline: Timeline;
  readonly history: HistoryService;
}
