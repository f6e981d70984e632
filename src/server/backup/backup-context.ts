import type { AssembledServer } from "../assembled-server.ts";
import type { HistoryService } from "../history/history-service.ts";

/** What backups and restores need from the running server. */
export interface ServerBackupContext
  extends Pick<
    AssembledServer,
    | "config"
    | "ports"
    | "storage"
    | "metrics"
    | "view"
    | "machine"
    | "snapshots"
    | "restorer"
    | "timeline"
    | "waits"
  > {
  readonly history: HistoryService;
}
