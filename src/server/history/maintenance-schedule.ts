import type { Lazy } from "../lazy.ts";
import { repeat } from "../timers.ts";
import type { HistoryContext } from "./history-context.ts";
import type { HistoryMaintenance } from "./history-maintenance.ts";
import type { HistoryService } from "./history-service.ts";

const INDEX_INTERVAL_MS = 10_000;
const JOURNAL_INTERVAL_MS = 1_000;

/**
 * Keeps the history index and the journal of audited sessions up to date. Their code is loaded only when there is work,
 * so that it costs a start nothing. Returns a function that stops the work and waits for it.
 */
export function startHistoryMaintenance(
  { config, ports, machine }: Pick<HistoryContext, "config" | "ports" | "machine">,
  history: Lazy<HistoryService>,
): () => Promise<void> {
  let loading: Promise<HistoryMaintenance> | undefined;
  let lastProblem = "";
  const run = (work: (maintenance: HistoryMaintenance) => Promise<void>): Promise<void> => {
    loading ??= history.load().then(({ maintenance }) => maintenance);
    return loading.then(work).catch(({ message }: Error) => {
      if (message !== lastProblem) ports.log.warn({}, `the files for history were not updated: ${message}`);
      lastProblem = message;
    });
  };
  const stopIndex = repeat(ports, INDEX_INTERVAL_MS, () => {
    if (machine().database.lastProcessedZxid > 0) void run((maintenance) => maintenance.updateIndex());
  });
  const hasJournal = config.audit.isEnabled || config.audit.recordsClients;
  const stopJournal = hasJournal
    ? repeat(ports, JOURNAL_INTERVAL_MS, () => void run((maintenance) => maintenance.saveWriters()))
    : undefined;
  return async () => {
    stopIndex();
    stopJournal?.();
    if (loading !== undefined || hasJournal) await run((maintenance) => maintenance.stop());
  };
}
