import type { Config } from "../../../config/config.ts";
import type { Peer } from "../../../core/zab/peer.ts";
import type { PeerInput } from "../../../core/zab/peer-io.ts";
import type { DataDirectory } from "../../../storage/directory/data-directory.ts";
import type { StorageFactory } from "../../disk/storage-factory.ts";
import type { HostPorts } from "../../host-ports.ts";
import type { Timeline } from "../../observability/timeline.ts";

/** The interval between reminders in the log that a member is still waiting or halted. */
export const REMINDER_MS = 60_000;

/** What the repair of data, the vote screen and the safety halt need from the running member. */
export interface RepairContext {
  readonly config: Config;
  readonly ports: HostPorts;
  readonly storage: { readonly storageFactory: StorageFactory; readonly directory: DataDirectory };
  readonly timeline: Timeline;
  readonly machine: Peer;
  /** Sends on the election link to a member. */
  readonly notify: (to: number, payload: Uint8Array) => void;
  readonly step: (input: PeerInput) => void;
}

/** For how many ticks a message counts that its sender repeats on every tick. */
export function validityTicks({ config }: RepairContext): number {
  return Math.max(3, config.ensemble.syncLimitTicks);
}
