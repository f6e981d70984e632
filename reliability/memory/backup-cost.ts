import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "../../src/client/index.ts";
import { processCpuSeconds } from "../../test/support/processes/proc.ts";
import { type ServerProcess, startServerProcess } from "../../test/support/servers/server-process.ts";
import { type CheckVerdict, count, MIB } from "../reports/report.ts";
import { anonymousBytes, fill, logged, metric, watchPeak } from "./measure.ts";

const ADDED_BYTES_MAX = 64 * MIB;
const ADDED_SHARE_MAX = 0.1;

/**
 * Measures what scheduled backups add to the memory of a server, compared with the same server without them. The
 * incremental backup is the most expensive one that there is: it creates every znode of the tree.
 */
export async function backupCost(
  treeBytes: number,
  valueBytes: number,
  signal: AbortSignal,
): Promise<CheckVerdict[]> {
  const root = mkdtempSync(join(tmpdir(), "backup-cost-"));
  const withServer = async <T>(
    config: Record<string, string>,
    work: (server: ServerProcess) => Promise<T>,
  ): Promise<T> => {
    const options = { dataDir: join(root, "data"), readyTimeoutMs: 300_000 };
    const server = await startServerProcess("menagerie", {
      ...options,
      config: { forceSync: "no", clientPortAddress: "127.0.0.1", ...config },
    });
    return work(server).finally(() => server.stop().then(() => server.dispose()));
  };
  const backedUp = async (server: ServerProcess): Promise<void> => {
    while (server.isRunning && logged(server, "the scheduled backup") === 0)
      await sleep(200, undefined, { signal });
    if (logged(server, "backup is stored") === 0)
      throw new Error(`no backup was stored: ${server.log().slice(-500)}`);
  };
  try {
    const series = { "backup.to": join(root, "series") };
    await withServer(series, async (server) => {
      await backedUp(server);
      const zk = await connect(server.address, { requestDeadlineMs: 120_000 });
      const isEnough = async () => signal.aborted || (await metric(server, "tree_memory_bytes")) >= treeBytes;
      await fill(zk, "/data", randomBytes(valueBytes), isEnough).finally(() => zk.close());
    });
    const idle = await withServer({}, async (server) => {
      await sleep(1000);
      return { bytes: anonymousBytes(server), znodes: await metric(server, "znode_count") };
    });
    const verdicts: CheckVerdict[] = [];
    for (const [check, config] of [
      ["an incremental backup", series],
      ["a full backup", { "backup.to": join(root, "full") }],
    ] as const) {
      await withServer(config, async (server) => {
        const peak = watchPeak(server);
        const cpuSeconds = processCpuSeconds(server.pid);
        await backedUp(server);
        const added = peak() - idle.bytes;
        const cost = `adds ${count(added / MIB)} MiB and ${count(processCpuSeconds(server.pid) - cpuSeconds)} CPU s`;
        const scope = `${cost} to ${count(idle.bytes / MIB)} MiB, with ${count(idle.znodes)} znodes`;
        const fits = added <= Math.max(ADDED_BYTES_MAX, ADDED_SHARE_MAX * treeBytes);
        verdicts.push({
          check,
          scope,
          findings: fits ? [] : ["that is more than 64 MiB and 10 % of the tree"],
        });
      });
    }
    return verdicts;
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}
