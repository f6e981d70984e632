import type { RequestObserver } from "../../core/pipeline/accounting/request-observer.ts";
import type { ServerStats } from "../../core/pipeline/accounting/server-stats.ts";
import { bindMachineStats } from "../../metrics/machine-metrics.ts";
import { MetricsRegistry } from "../../metrics/metrics-registry.ts";
import { HandshakeCounts } from "../../transport/client-port/client-handshakes.ts";
import type { LogObserver } from "../disk/log-worker.ts";
import type { StorageObserver } from "../disk/storage-factory.ts";
import type { TurnObserver } from "../replica.ts";
import { quotaGauges } from "./quota-gauges.ts";
import { type GaugeSources, serverGauges } from "./server-gauges.ts";

/** The metrics of one server, with the callbacks through which the parts of the host feed them. */
export class ServerMetrics {
  /** How often session expiry has waited, by reason. Undefined on a standalone server. */
  expiryWaits: Readonly<Record<string, number>> | undefined;
  readonly registry = new MetricsRegistry();
  /** Slow writes of the log since `srst` (`fsync.warningthresholdms`). */
  slowSyncs = 0;
  /** The connections that a limit of the client ports has rejected. */
  rejectedAtAccept = 0;
  readonly handshakes = new HandshakeCounts();
  #stats: ServerStats | undefined;
  #digestMismatches = 0;

  readonly #fsyncTime = this.registry.summary("fsynctime");
  readonly snapshotTime = this.registry.summary("snapshottime");
  readonly #databaseInitTime = this.registry.summary("dbinittime");
  readonly #snapshotLoadTime = this.registry.summary("startup_snap_load_time");
  readonly #replayTime = this.registry.summary("startup_txns_load_time");
  readonly #startupTxns = this.registry.summary("startup_txns_loaded");
  readonly #turnInputs = this.registry.summary("prep_processor_queue_size");
  readonly #stepTime = this.registry.summary("prep_process_time");
  readonly #performTime = this.registry.summary("proposal_process_time");
  readonly #logQueue = this.registry.summary("sync_processor_queue_size");
  readonly #logBatch = this.registry.summary("sync_processor_batch_size");
  readonly #logQueued = this.registry.counter("sync_processor_request_queued");
  readonly #logWait = this.registry.summary("sync_processor_queue_time_ms");
  readonly #logFlush = this.registry.summary("sync_processor_queue_flush_time_ms");
  readonly #logAppendTime = this.registry.summary("sync_process_time");
  readonly #logTotal = this.registry.summary("sync_processor_queue_and_flush_time_ms");
  readonly stalls = this.registry.summary("jvm_pause_time_ms");
  readonly dropped = this.registry.counter("connection_drop_count");
  readonly unrecoverable = this.registry.counter("unrecoverable_error_count");

  readonly storage: StorageObserver = {
    synced: (elapsedMs) => this.#fsyncTime.add(elapsedMs),
    slowSync: () => void this.slowSyncs++,
    digestMismatch: () => void this.#digestMismatches++,
    recovered: (snapshotMs, replayMs, txns) => {
      this.#databaseInitTime.add(snapshotMs + replayMs);
      this.#snapshotLoadTime.add(snapshotMs);
      this.#replayTime.add(replayMs);
      this.#startupTxns.add(txns);
    },
  };

  readonly turn: TurnObserver = (inputCount, stepMs, performMs) => {
    this.#turnInputs.add(inputCount);
    this.#stepTime.add(stepMs);
    this.#performTime.add(performMs);
  };

  readonly log: LogObserver = {
    appended: (records, waiting, elapsedMs) => {
      this.#logQueued.add(records);
      this.#logAppendTime.add(elapsedMs);
      this.#logQueue.add(waiting);
    },
    flushed: (records, waitedMs, flushMs) => {
      this.#logBatch.add(records);
      this.#logWait.add(waitedMs);
      this.#logFlush.add(flushMs);
      this.#logTotal.add(waitedMs + flushMs);
    },
  };

  /** Makes the core report requests to `observer`. Call it after {@link bind}. */
  observeRequests(observer: RequestObserver): void {
    this.#stats!.observer = observer;
  }

  /**
   * Binds the machine's counters and the gauges. A member has a new machine in each role, but all of them count in the
   * same `stats`.
   */
  bind(sources: GaugeSources): void {
    const { stats } = sources.machine();
    const { registry } = this;
    this.#stats = stats;
    bindMachineStats(registry, stats);
    const { counters } = stats;
    registry.bindCounter("connection_rejected", () => counters.connection_rejected + this.rejectedAtAccept);
    registry.bindCounter("digest_mismatches_count", () => this.#digestMismatches);
    registry.bindCounter("unsuccessful_handshake", () => this.handshakes.failed);
    registry.bindCounter("abandoned_handshake", () => this.handshakes.abandoned);
    registry.bindCounter("tls_handshake_exceeded", () => this.handshakes.exceeded);
    registry.bindCounter("cnxn_closed_without_zk_server_running", () => this.handshakes.droppedEarly);
    registry.registerGauges(serverGauges(sources, this.handshakes));
    registry.registerGaugeSets(quotaGauges(() => sources.machine().database.tree));
  }
}
