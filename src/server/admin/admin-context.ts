import type { Backups } from "../../admin/backups.ts";
import type { DashboardPlugin } from "../../admin/dashboard-plugin.ts";
import type { Config } from "../../config/config.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { FourLetterWordParser } from "../../transport/client-connection.ts";
import type { Gateway } from "../clients/gateway.ts";
import type { HoldGate } from "../clients/hold-gate.ts";
import type { DiskWatch } from "../disk/disk-watch.ts";
import type { OpenStorage } from "../disk/open-storage.ts";
import type { FeedHub } from "../feed/feed-hub.ts";
import type { HistoryService } from "../history/history-service.ts";
import type { HostPorts } from "../host-ports.ts";
import type { Lazy } from "../lazy.ts";
import type { Timeline } from "../observability/timeline.ts";
import type { TrafficMeter } from "../observability/traffic/traffic-meter.ts";
import type { ClientEndpoint } from "./port-rules.ts";
import type { ServerView } from "./server-view.ts";

/** What only the AdminServer needs from the composition root. */
export interface AdminPorts {
  /** Loads the dashboard. */
  readonly dashboard?: (() => Promise<DashboardPlugin>) | undefined;
}

/** What the AdminServer needs from the running server. */
export interface AdminContext {
  readonly config: Config;
  readonly ports: HostPorts & AdminPorts;
  readonly storage: Pick<OpenStorage, "storageFactory">;
  readonly view: ServerView;
  readonly machine: () => ServerMachine;
  readonly hold?: HoldGate | undefined;
  readonly gateway: Gateway;
  readonly words: FourLetterWordParser;
  readonly timeline: Timeline;
  readonly traffic: TrafficMeter;
  readonly diskWatch: DiskWatch | undefined;
  readonly history: Lazy<HistoryService>;
  readonly hub: FeedHub;
  readonly backups: Backups;
  readonly metricsPage: () => Promise<{ contentType: string; text: string }>;
  readonly endpoints: () => readonly ClientEndpoint[];
  /** False once the server has begun to stop. */
  readonly isRunning: () => boolean;
}
