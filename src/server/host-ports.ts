import type { Clock, Disk, Log, Rng, Timer } from "../base/ports.ts";
import type { WorkingMemory } from "../base/working-memory.ts";
import type { MemoryBudget } from "../core/memory/memory-budget.ts";
import type { MeasureDisk } from "../storage/disk-room.ts";
import type { TlsEndpoint } from "../transport/tls/tls-endpoint.ts";
import type { OptionalDisks } from "./disk/optional-disks.ts";

/** The machine on which a server runs, real or simulated. */
export interface HostPorts {
  readonly disk: Disk;
  readonly optionalDisks?: OptionalDisks;
  readonly clock: Clock;
  readonly timer: Timer;
  readonly rng: Rng;
  readonly log: Log;
  /** The memory of a real machine. Without it, only a configured `treeMemoryLimit` applies. */
  readonly budget?: MemoryBudget;
  /** What that memory leaves to background work. By default there is no limit. */
  readonly workingMemory?: WorkingMemory;
  /** The processor time that the process has used. Absent unless {@link clock} is the real one. */
  readonly processorMs?: (() => number) | undefined;
  /** The open TLS endpoints of a real server. */
  readonly tlsEndpoints?: Set<TlsEndpoint>;
  /** Absent if the data is not on a real disk. */
  readonly measureDisk?: MeasureDisk | undefined;
}

export type TimePorts = Pick<HostPorts, "clock" | "timer">;
export type ServicePorts = Pick<HostPorts, "clock" | "timer" | "log">;
