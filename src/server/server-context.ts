import type { Network } from "../base/ports.ts";
import type { Config } from "../config/config.ts";
import type { ClientAddress } from "./clients/client-port.ts";
import type { OpenStorage } from "./disk/open-storage.ts";
import type { HostPorts } from "./host-ports.ts";
import type { ModulePorts } from "./lazy-modules.ts";
import type { ServerMetrics } from "./observability/server-metrics.ts";
import type { Timeline } from "./observability/timeline.ts";
import type { ExitCode } from "./startup/exit-code.ts";

/** What a standalone server or a member is assembled from. Each service takes only the fields that it needs. */
export interface ServerContext {
  readonly config: Config;
  readonly ports: HostPorts & ModulePorts & { readonly network: Network };
  readonly storage: OpenStorage;
  readonly metrics: ServerMetrics;
  readonly timeline: Timeline;
  /** Text of the configuration file; null if there is none. */
  readonly configText: string | null;
  readonly isServing: () => boolean;
  /** The bound client port. */
  readonly clientPort: () => number | null;
  /** The bound port for clients that use TLS. */
  readonly securePort: () => number | null;
  readonly fileDescriptors: () => { readonly open: number; readonly max: number } | null;
  /** Called when a reconfiguration changes this server's client address. */
  readonly clientsMoved: (to: ClientAddress) => void;
  /** Stops the server because one of its services has failed. */
  readonly failed: (exitCode: ExitCode, what: string, error: unknown) => void;
}
