import type { Peer } from "../../core/zab/peer.ts";
import type { DurableSend, Inspection } from "../../core/zab/peer-io.ts";
import { connectStorage } from "../disk/connect-storage.ts";
import type { DatabaseServer } from "../disk/served-snapshot.ts";
import type { SnapshotWorker } from "../disk/snapshot-worker.ts";
import type { StorageManager } from "../disk/storage-manager.ts";
import { ExitCode } from "../startup/exit-code.ts";
import { DurableQueue } from "./durable-queue.ts";
import { EpochStore } from "./epoch-store.ts";
import type { MemberContext } from "./member-context.ts";
import { OracleFile } from "./oracle-file.ts";

/** Everything that a member does with its disk. */
export interface MemberStorage {
  readonly snapshots: SnapshotWorker;
  /** Appends to the log, and replaces or truncates the data when the leader says so. */
  readonly storageManager: StorageManager;
  /** Holds an acknowledgement back until what it acknowledges is on disk. */
  readonly durable: DurableQueue;
  readonly epochs: EpochStore;
  /** Checks whether the log can bring a learner up to date from `zxid`, and reports that to the machine. */
  inspection(inspection: Inspection): void;
  /**
   * Reads the file of `oraclePath`, which says whether one of two voters may lead alone, and reports the result to the
   * state machine.
   */
  queryOracle(): void;
}

/**
 * Connects the log, the snapshots, the epoch files and the configuration files of a member.
 *
 * @param send sends the packets that were waiting for the disk
 */
export function connectMemberStorage(
  context: MemberContext,
  send: (sends: readonly DurableSend[]) => void,
): MemberStorage {
  const { config, ports, storage, metrics, start, machine, step, failed } = context;
  const { initLimitTicks, observersPersist, oraclePath } = config.ensemble;
  const served = () => serverToSave(machine, observersPersist);
  const { snapshots, storageManager } = connectStorage(context, served, (zxid) => {
    // The acknowledgements are sent first, because other servers are waiting for them.
    durable.persisted(zxid);
    step({ kind: "persisted", zxid });
  });
  const epochs = new EpochStore(ports.disk, storage.directory.snapDir, start.safetyFiles, machine);
  const durable: DurableQueue = new DurableQueue({
    send,
    storeMemberships: (changed) => start.memberships.update((files) => files.store(changed)),
    storeEpochs: (changed) => epochs.store(changed),
    perform: (job) => storageManager.perform(job),
    step,
    failed: (error) => failed(ExitCode.unexpected, "the data of this server cannot be persisted", error),
  });
  metrics.registry.registerGauges({ set_aside_doubtful: () => storage.setAside.doubtful.length });
  const oracle = oraclePath === null ? undefined : new OracleFile(oraclePath, ports.disk, ports.log);
  return {
    snapshots,
    storageManager,
    durable,
    epochs,
    inspection(inspection) {
      // The learner hears nothing while the log is searched. If that took `initLimit`, it would reconnect, cause the
      // same search, and never join. A slow search is therefore abandoned for a snapshot.
      const search = new AbortController();
      const cancel = ports.timer.after((initLimitTicks * config.sessions.tickTimeMs) / 2, () =>
        search.abort(new Error("that takes more than half of initLimit, so it gets a snapshot")),
      );
      void storageManager.inspection(inspection, search.signal).finally(cancel).then(step);
    },
    queryOracle: () =>
      void oracle?.isGranted().then((isGranted) => step({ kind: "oracleChecked", isGranted })),
  };
}

/**
 * Returns the server whose tree may be written as a snapshot now, if there is one.
 *
 * A read-only server has applied txns that may never be committed, and a snapshot would make them permanent. An
 * observer that keeps no log cannot save its tree either: the tree changes while a snapshot is written, so a start
 * needs the log to make the snapshot consistent.
 */
export function serverToSave(
  { server }: Pick<Peer, "server">,
  observersPersist: boolean,
): DatabaseServer | undefined {
  if (server === null || server.role === "read-only") return undefined;
  return server.role === "observer" && !observersPersist ? undefined : server;
}
