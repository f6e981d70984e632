import { randomBytes } from "node:crypto";
import { setMaxListeners } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "../../src/client/index.ts";
import { freePort } from "../../test/support/free-port.ts";
import { fourLetterWord } from "../../test/support/servers/four-letter-word.ts";
import { MemoryCgroup } from "../../test/support/servers/memory-cgroup.ts";
import { ServerProcess } from "../../test/support/servers/server-process.ts";
import { saveText } from "../reports/files.ts";
import { type CheckVerdict, count, MIB } from "../reports/report.ts";
import { FEATURES, type FeatureUse, type FullEnsemble } from "./features.ts";
import { fill, metric, watchPeak } from "./measure.ts";

const FULL_DURATION_MS = 600_000;
const BACKUP_WAIT_MS = 180_000;
const IDS = [1, 2, 3];
/** The share of the tree that consists of znodes with 100 bytes. The others have 100 kB. */
const SMALL_SHARE = 0.05;

/** Fills three servers, each in a cgroup of its own, and then uses all features at once. */
export async function allFeatures(
  memoryBytes: number,
  durationMs: number,
  folder: string,
  signal: AbortSignal,
): Promise<CheckVerdict[]> {
  const root = mkdtempSync(join(tmpdir(), "all-features-"));
  const cgroups: MemoryCgroup[] = [];
  const servers: ServerProcess[] = [];
  try {
    const config = await sharedConfig(root, durationMs);
    const adminPorts = new Map<ServerProcess, number>();
    for (const id of IDS) {
      const cgroup = new MemoryCgroup(`server${id}`, memoryBytes);
      const adminPort = await freePort();
      cgroups.push(cgroup);
      const options = { config: { ...config, "admin.serverPort": adminPort }, readyTimeoutMs: 300_000 };
      const server = new ServerProcess(
        "menagerie",
        { ...options, launcher: cgroup.launcher },
        await freePort(),
      );
      writeFileSync(join(server.dataDir, "myid"), `${id}\n`);
      servers.push(server);
      adminPorts.set(server, adminPort);
    }
    await Promise.all(servers.map((server) => server.start()));
    const peaks = servers.map(watchPeak);
    const adminUrl = (server: ServerProcess, command: string) =>
      `http://127.0.0.1:${adminPorts.get(server)}/commands/${command}`;
    const ensemble = { ...(await fillEnsemble(servers)), scale: memoryBytes / (1024 * MIB), adminUrl };
    const states: string[] = [];
    ensemble.zk.on("state", (state) => states.push(`it became ${state}`));
    const fullZxid = (await ensemble.zk.exists("/bulk"))!.pzxid;

    const ended = abortedAfter(durationMs, signal);
    setMaxListeners(FEATURES.length, ended);
    const verdicts = await Promise.all(
      FEATURES.map((feature) => repeat(feature, ensemble, durationMs, ended)),
    );
    verdicts.push({ check: "a client of the leader", scope: "stays connected", findings: [...states] });
    verdicts.push(await backupVerdict(ensemble.leader, fullZxid, signal));
    for (const [index, server] of servers.entries()) {
      const tree = server.isRunning ? await metric(server, "tree_memory_bytes") : 0;
      const { kills } = cgroups[index]!;
      verdicts.push({
        check: server === ensemble.leader ? "the leader's memory" : "a follower's memory",
        scope: `peak ${count(peaks[index]!() / MIB)} of ${count(memoryBytes / MIB)} MiB, tree ${count(tree / MIB)} MiB`,
        findings:
          server.isRunning && kills === 0 ? [] : [`the server has ended, and the kernel has killed ${kills}`],
      });
    }
    await ensemble.zk.close().catch(() => {});
    return verdicts;
  } finally {
    for (const [index, server] of servers.entries()) {
      await server.kill();
      saveText(folder, `server${IDS[index]}.log`, server.log());
      await server.dispose();
    }
    for (const cgroup of cgroups) cgroup.remove();
    rmSync(root, { recursive: true, force: true });
  }
}

/** `AbortSignal.any` lets the garbage collector take an `AbortSignal.timeout`, which then never fires. */
function abortedAfter(ms: number, signal: AbortSignal): AbortSignal {
  const ended = new AbortController();
  void sleep(ms, undefined, { signal, ref: false })
    .catch(() => {})
    .then(() => ended.abort());
  return ended.signal;
}

async function sharedConfig(
  root: string,
  durationMs: number,
): Promise<Record<string, string | number | boolean>> {
  const config: Record<string, string | number | boolean> = {
    initLimit: 60,
    syncLimit: 15,
    maxClientCnxns: 0,
    clientPortAddress: "127.0.0.1",
    forceSnapshotSync: true,
    "admin.enableServer": true,
    "admin.serverAddress": "127.0.0.1",
    "admin.trustLocalCallers": true,
    "admin.rateLimiterIntervalInMS": 0,
    "backup.to": join(root, "backups"),
    "backup.interval": `${Math.ceil(durationMs / 20)}ms`,
    "backup.fullInterval": `${Math.ceil(durationMs / 3)}ms`,
    "backup.keep": 2,
  };
  for (const id of IDS) config[`server.${id}`] = `127.0.0.1:${await freePort()}:${await freePort()}`;
  return config;
}

async function fillEnsemble(
  servers: readonly ServerProcess[],
): Promise<Omit<FullEnsemble, "scale" | "adminUrl">> {
  const answers = await Promise.all(servers.map(({ port }) => fourLetterWord(port, "srvr", 30_000)));
  const leader = servers[answers.findIndex((answer) => answer.includes("Mode: leader"))]!;
  const followers = servers.filter((server) => server !== leader) as [ServerProcess, ServerProcess];
  const zk = await connect(leader.address, { sessionTimeoutMs: 40_000, requestDeadlineMs: 120_000 });
  const smallBytes = SMALL_SHARE * (await metric(leader, "tree_memory_limit_bytes"));
  await zk.create("/large", { data: randomBytes(1_000_000) });
  await fill(
    zk,
    "/small",
    randomBytes(100),
    async () => (await metric(leader, "tree_memory_bytes")) > smallBytes,
  );
  const bulkData = Buffer.alloc(100_000, "bulk");
  return {
    leader,
    followers,
    zk,
    bulkData,
    bulkParents: await fill(zk, "/bulk", bulkData, async () => false),
  };
}

async function repeat(
  feature: FeatureUse,
  ensemble: FullEnsemble,
  durationMs: number,
  ended: AbortSignal,
): Promise<CheckVerdict> {
  const pauseMs = Math.max(
    Math.min(feature.pauseMs, 1000),
    feature.pauseMs * Math.min(1, durationMs / FULL_DURATION_MS),
  );
  const outcomes = new Map<string, number>();
  const findings: string[] = [];
  for (let round = 0; !ended.aborted; round++) {
    await feature.use(ensemble, round).then(
      (outcome) => outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1),
      (error) => findings.push(`${error} ${error.cause ?? ""}`.slice(0, 300)),
    );
    await sleep(pauseMs, undefined, { signal: ended }).catch(() => {});
  }
  const scope = [...outcomes].map(([outcome, times]) => `${count(times)} ${outcome}`).join(", ");
  return { check: feature.name, scope, findings };
}

/** A backup may give way to clients, but it must say so, and others must succeed. */
async function backupVerdict(
  leader: ServerProcess,
  fullZxid: number,
  signal: AbortSignal,
): Promise<CheckVerdict> {
  const storedCount = () =>
    [...leader.log().matchAll(/backup is stored.* zxid=(\w+)/g)].filter(
      ([, zxid]) => Number(zxid) >= fullZxid,
    ).length;
  // In a short run or on a slow machine, the first one may still be under way.
  const patience = abortedAfter(BACKUP_WAIT_MS, signal);
  while (storedCount() === 0 && !patience.aborted) await sleep(500);
  const stored = storedCount();
  const failures = leader.log().match(/the scheduled backup failed.*/g) ?? [];
  const findings = failures.filter((line) => !line.includes("needs at least"));
  if (stored === 0) findings.push("no backup of the full tree was stored");
  return { check: "scheduled backups", scope: `${stored} stored, ${failures.length} postponed`, findings };
}
