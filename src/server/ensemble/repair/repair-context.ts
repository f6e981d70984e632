import type { Config } from "../../../config/config.ts";
import type { QuorumView } from "../../../core/quorum/quorum-view.ts";
import type { PeerInput } from "../../../core/zab/peer-io.ts";
import type { DataDirectory } from "../../../storage/directory/data-directory.ts";
import type { StorageFactory, StoragePorts } from "../../disk/storage-factory.ts";
import type { Timeline } from "../../observability/timeline.ts";

/** What the repair of data and the safety halt need from the running server. */
export interface RepairContext {
  readonly config: Config;
  readonly ports: StoragePorts;
  readonly storage: { readonly storageFactory: StorageFactory; readonly directory: DataDirectory };
  readonly timeline: Timeline;
}

/** What the exchange needs from the rest of a member. */
export interface ExchangeLinks {
  readonly view: () => QuorumView;
  /** The other members, including observers. */
  readonly others: () => readonly number[];
  /** Sends on the election link to a member. */
  readonly notify: (to: number, payload: Uint8Array) => void;
  readonly step: (input: PeerInput) => void;
}
