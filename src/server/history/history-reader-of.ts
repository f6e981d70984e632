import { HistoryUnavailableError } from "../../history/history-errors.ts";
import { HistoryReader } from "../../history/history-reader.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { AdminFoundation } from "../admin/admin-foundation.ts";

/** The running server, as its history needs it. */
export type HistoryFoundation = Pick<AdminFoundation, "config" | "ports" | "storage" | "parts">;

const MACHINES = new WeakMap<object, HistoryReader>();

/** The one time machine of a running server. It shows committed txns only, and saves its index beside the logs. */
export function historyReaderOf(server: HistoryFoundation): HistoryReader {
  const machine = MACHINES.get(server.storage) ?? createHistoryReader(server);
  MACHINES.set(server.storage, machine);
  return machine;
}

function createHistoryReader(server: HistoryFoundation): HistoryReader {
  const { disk, timer, log } = server.ports;
  let hasWarned = false;
  return new HistoryReader({
    disk,
    directory: server.storage.directory,
    savesIndex: true,
    onSaveFailed({ message }) {
      if (!hasWarned)
        log.warn({}, `the history index cannot be saved, so history will be slower: ${message}`);
      hasWarned = true;
    },
    server: { timer, committed: () => committedZxid(server) },
  });
}

/** Without a leader, the tree may contain txns that were logged but never committed. */
function committedZxid({ parts: { view, machine } }: HistoryFoundation): Zxid {
  if (view.isServing() && view.serverState() !== "read-only") return machine().database.lastProcessedZxid;
  throw new HistoryUnavailableError(
    "This server has no quorum, so it cannot tell which txns are committed. Ask another server",
  );
}
