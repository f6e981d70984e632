import type { Ready } from "../core/ready.ts";
import type { ClientServices } from "./clients/client-services.ts";
import type { StorageManager } from "./disk/storage-manager.ts";
import type { ServerFeed } from "./feed/start-feed.ts";
import type { HistoryService } from "./history/history-service.ts";
import type { Lazy } from "./lazy.ts";
import { reportEvent } from "./logging/machine-log.ts";
import { ProcessorShare } from "./processor-share.ts";
import { type IoHandlers, Replica, type ReplicaOptions } from "./replica.ts";
import { ExitCode } from "./startup/exit-code.ts";

/** Creates the host loop that carries out a machine's decisions with this log and these clients. */
export function createReplica<In, Out extends Ready>(
  { ports, machine, metrics, failed, gateway, audit, tickets, feed, history, hold, timeline }: ClientServices,
  storageManager: StorageManager,
  options: Pick<ReplicaOptions<In, Out>, "machine" | "late" | "busy"> &
    Pick<IoHandlers<Out>, "performMember">,
): Replica<In, Out> {
  const { clock, timer, log } = ports;
  /** Passes a request to a service that may not be loaded yet. A malformed request closes the connection. */
  const serve = (
    what: string,
    service: Lazy<ServerFeed | HistoryService>,
    { connection, body }: { connection: number; body: Uint8Array },
  ): void => {
    service
      .load()
      .then(async ({ wire }) => {
        while (hold?.isHolding) await hold.passed();
        await wire.serve(connection, body);
      })
      .catch(({ message }: Error) => {
        log.warn({ connection }, `closing the connection after a request for ${what}: ${message}`);
        gateway.closeConnection(connection);
      });
  };
  const handlers: IoHandlers<Out> = {
    performMember: options.performMember,
    append: (entries) => storageManager.append(entries),
    send: (output) => gateway.send(output),
    whenReleased: (connection, callback) => gateway.get(connection)?.whenReleased?.(callback),
    pauseReading: (connection) => gateway.pauseReading(connection),
    resumeReading: (connection) => gateway.resumeReading(connection),
    reportTaken: (connection) => gateway.reportTaken(connection),
    report(event) {
      if (event.kind === "outputQueried") gateway.checkOutput(event.connection);
      if (event.kind === "outputExtended") gateway.extendOutput(event.connection);
      if (event.kind === "ticketPresented") tickets.check(event);
      if (event.kind === "feedRequested") serve("the change feed", feed, event);
      if (event.kind === "historyRequested") serve("history", history, event);
      reportEvent(event, log, audit);
      timeline.observe(event);
    },
  };
  const processor = ports.processorMs && new ProcessorShare(ports.processorMs, machine().stats.processor);
  return new Replica({
    ...options,
    clock,
    timer: ports.admission?.outputTimer ?? timer,
    isDeferring: () => ports.admission?.round !== undefined,
    handlers,
    failed: (error) => failed(ExitCode.unexpected, "the server's state machine failed", error),
    observe(inputCount, stepMs, performMs, nowMs) {
      metrics.turn(inputCount, stepMs, performMs, nowMs);
      processor?.turnEnded(stepMs + performMs, nowMs);
    },
  });
}
