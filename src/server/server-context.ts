import type { DashboardPlugin } from "../admin/dashboard-plugin.ts";
import type { Network } from "../base/ports.ts";
import type { Config } from "../config/config.ts";
import type { ClientEndpoint } from "../core/access/port-policy.ts";
import type { OversizeMetrics } from "../metrics/prometheus/oversize-metrics.ts";
import type { ConnectionAdmission } from "../transport/admission/connection-admission.ts";
import type { ClientListener, ClientListenerOptions } from "../transport/client-port/client-listener.ts";
import type { OpenStorage } from "./disk/open-storage.ts";
import type { HostPorts } from "./host-ports.ts";
import type { ModulePorts } from "./lazy-modules.ts";
import type { ServerMetrics } from "./observability/server-metrics.ts";
import type { Timeline } from "./observability/timeline.ts";
import type { ExitCode } from "./startup/exit-code.ts";

/** What the services of a server get from its composition root. */
export interface SystemPorts extends HostPorts, ModulePorts {
  /** Links to the other servers of an ensemble. */
  readonly network: Network;
  /** Binds a client port. */
  readonly listen: (options: ClientListenerOptions) => Promise<ClientListener>;
  /** Admits the connections of all client ports. A simulated server has none. */
  readonly admission?: ConnectionAdmission;
  /** Returns null if the operating system does not report them. */
  readonly fileDescriptors: () => { readonly open: number; readonly max: number } | null;
  /** What the client ports count for the Prometheus exporter. */
  readonly oversizeMetrics?: OversizeMetrics;
  /** Loads the dashboard. */
  readonly dashboard?: (() => Promise<DashboardPlugin>) | undefined;
  /** False to write neither the history index nor its journal in the background. The simulator sets this. */
  readonly maintainsHistory?: boolean;
}

/** Where clients connect. */
export interface ClientAddress {
  /** null: every address of this machine. */
  readonly host: string | null;
  readonly port: number;
}

/** What a standalone server or a member is assembled from. Each service takes only the fields that it needs. */
export interface ServerContext {
  readonly config: Config;
  readonly ports: SystemPorts;
  readonly storage: OpenStorage;
  readonly metrics: ServerMetrics;
  readonly timeline: Timeline;
  /** Text of the configuration file as it was read at start; null if there is none. */
  readonly configText: string | null;
  /** Whether the server has started, and has not begun to stop. */
  readonly isRunning: () => boolean;
  /** The bound client port, or null before it is bound and without one. */
  readonly clientPort: () => number | null;
  /** The same for clients that use TLS. */
  readonly securePort: () => number | null;
  readonly endpoints: () => readonly ClientEndpoint[];
  /** Called when a reconfiguration changes this server's client address. */
  readonly clientsMoved: (to: ClientAddress) => void;
  /** Stops the server because one of its services has failed. */
  readonly failed: (exitCode: ExitCode, what: string, error: unknown) => void;
}
