import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { ProxyProcess } from "../../support/servers/proxy-process.ts";
import { until } from "../../support/until.ts";
import { DEADLINE_MS, JavaProcess } from "../support/java-process.ts";

/** Returns how often a job restarted during a rolling restart of the ensemble. */
async function jobRestarts(usesProxy: boolean): Promise<number> {
  await using ensemble = await EnsembleProcesses.start({
    members: ["menagerie", "menagerie", "menagerie"],
    config: { tickTime: 2000 },
  });
  await using proxy = usesProxy ? await ProxyProcess.start(ensemble.connectString) : undefined;
  const directory = mkdtempSync(join(tmpdir(), "application-"));
  const flink = new JavaProcess("flink", directory, [
    "FlinkDriver",
    proxy?.address ?? ensemble.connectString,
  ]);
  const counts = async (): Promise<number[]> => (await flink.request("counts")).split(" ").map(Number);
  /** A completed checkpoint is a write to ZooKeeper by the current leader. */
  const checkpoints = async (): Promise<void> => {
    const before = (await counts())[1]!;
    await until("the job completes checkpoints", async () => (await counts())[1]! > before + 2, DEADLINE_MS);
  };
  try {
    await checkpoints();
    const leader = await ensemble.leader();
    for (const member of [...ensemble.members.filter((each) => each !== leader), leader]) {
      await member.stop();
      await ensemble.startMembers(member.sid);
      await checkpoints();
    }
    if (proxy !== undefined) expect(await proxy.figure("Moves"), proxy.log).toBeGreaterThan(0);
    return (await counts())[0]! - 1;
  } catch (error) {
    console.error(flink.logTail());
    throw error;
  } finally {
    await flink.kill();
    if (process.env.INTEROP_KEEP === undefined) rmSync(directory, { recursive: true, force: true });
  }
}

test("a Flink job with default settings runs through a rolling restart behind the proxy", async () => {
  expect(await jobRestarts(true)).toBe(0);
});

test("the same job restarts without the proxy", async () => {
  expect(await jobRestarts(false)).toBeGreaterThan(0);
});
