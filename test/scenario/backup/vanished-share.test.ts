import { renameSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configFromEntries } from "../../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { until } from "../../support/until.ts";

test("a server reports that its backups have vanished, even across a restart, but not that backup.to is new", async () => {
  const root = directoryWith();
  async function errorsOfBackup(location: string): Promise<string[]> {
    const errors: string[] = [];
    let isStored = false;
    const log = {
      ...SILENT_LOG,
      error: (_fields: object, message: string) => void errors.push(message),
      info(_fields: object, message: string): void {
        isStored ||= message.includes("backup is stored");
      },
    };
    const entries = { dataDir: join(root, "data"), clientPort: "0", "admin.enableServer": "false" };
    const server = await startServer(configFromEntries({ ...entries, "backup.to": join(root, location) }), {
      log,
    });
    await until("the backup is stored", () => isStored, 20_000).finally(() => server.close());
    return errors;
  }
  for (const location of ["old", "share/zk", "share/zk"]) expect(await errorsOfBackup(location)).toEqual([]);
  renameSync(join(root, "share"), join(root, "unmounted"));
  expect(await errorsOfBackup("share/zk")).toEqual([expect.stringContaining("have vanished")]);
});
