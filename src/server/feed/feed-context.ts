import type { Clock, Log, Timer } from "../../base/ports.ts";
import type { WorkingMemory } from "../../base/working-memory.ts";
import type { Config } from "../../config/config.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { Gateway } from "../clients/gateway.ts";
import type { HoldGate } from "../clients/hold-gate.ts";
import type { HistoryService } from "../history/history-service.ts";

/** What the change feed needs from the running server. */
export interface FeedContext {
  readonly config: Config;
  readonly ports: {
    readonly clock: Clock;
    readonly timer: Timer;
    readonly log: Log;
    readonly workingMemory?: WorkingMemory;
  };
  readonly gateway: Gateway;
  readonly hold?: HoldGate | undefined;
  readonly machine: () => ServerMachine;
  /** The source of changes that are no longer in memory. */
  readonly history: HistoryService;
}
