import { join } from "node:path";
import { configFromEntries, type Log, type RunningServer, startServer } from "../../../src/server/index.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";

/** Starts a standalone server that writes `safety.log-elsewhere` and `backup.last`. All its folders are in `root`. */
export function startMarkedServer(root: string, log: Log = SILENT_LOG): Promise<RunningServer> {
  const config = configFromEntries({
    dataDir: join(root, "data"),
    dataLogDir: join(root, "log"),
    "backup.to": join(root, "backups"),
    preAllocSize: "1",
    clientPort: "0",
    clientPortAddress: "127.0.0.1",
    "admin.enableServer": "false",
  });
  return startServer(config, { log });
}
