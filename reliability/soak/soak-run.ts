import { readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, ZooKeeperError } from "../../src/client/index.ts";
import { EnsembleProcesses } from "../../test/support/ensemble/ensemble.ts";
import { treeErrors } from "../../test/support/ensemble/ensemble-verdict.ts";
import { processMemory } from "../../test/support/processes/proc.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";
import { until } from "../../test/support/until.ts";
import { saveJson, saveText } from "../reports/files.ts";
import { bulkChurn, TREE_BYTES_MAX } from "./bulk-churn.ts";
import { visit } from "./churn.ts";

/** The state of the servers at one point in time. */
export interface SoakSample {
  readonly atMs: number;
  /** The requests completed since the start. */
  readonly requests: number;
  readonly servers: readonly {
    readonly rssBytes: number;
    readonly files: number;
    readonly treeBytes?: number;
  }[];
}

/** What a soak measured. It is stored as run.json. */
export interface Soak {
  readonly samples: SoakSample[];
  readonly findings: Record<"requests" | "leftovers" | "equalTrees", string[]>;
  visits: number;
}

const NOT_RUN = "the check did not run";
const SAMPLES = 360;
const COUNTS = ["zk_znode_count", "zk_ephemerals_count", "zk_watch_count", "zk_global_sessions"];

/** Runs one short-lived client per period against three server processes, and stores the measurements in the folder. */
export async function runSoak(durationMs: number, intervalMs: number, folder: string): Promise<void> {
  const soak: Soak = {
    samples: [],
    findings: { requests: [], leftovers: [NOT_RUN], equalTrees: [NOT_RUN] },
    visits: 0,
  };
  const ensemble = await EnsembleProcesses.start({
    members: ["menagerie", "menagerie", "menagerie"],
    config: { tickTime: 2_000, snapCount: 20_000, treeMemoryLimit: TREE_BYTES_MAX },
    systemProperties: { "zookeeper.extendedTypesEnabled": "true", "znode.container.checkIntervalMs": "2000" },
  });
  try {
    const founder = await connect(ensemble.connectString);
    await founder.create("/soak");
    await founder.close();
    await sleep(1_000);
    const before = await counts(ensemble.members);
    await churn(ensemble, soak, { durationMs, intervalMs, folder });
    const isEmpty = async (): Promise<boolean> =>
      (await sleep(1_000).then(() => counts(ensemble.members))) === before;
    soak.findings.leftovers = [];
    if (!(await until("the servers are empty", isEmpty, 60_000).catch(() => false)))
      soak.findings.leftovers.push(`before: ${before}; after: ${await counts(ensemble.members)}`);
    soak.findings.equalTrees = await treeErrors(ensemble);
  } catch (error) {
    soak.findings.requests.push(`the run was aborted: ${error}`);
  } finally {
    saveJson(folder, "run", soak);
    for (const member of ensemble.members) saveText(folder, `server-${member.sid}.log`, member.log());
    await ensemble.dispose();
  }
}

async function churn(
  { members, connectString }: EnsembleProcesses,
  soak: Soak,
  { durationMs, intervalMs, folder }: { durationMs: number; intervalMs: number; folder: string },
): Promise<void> {
  const resident = await connect(connectString);
  await resident.create("/bulk");
  const bulk = bulkChurn(resident);
  const start = performance.now();
  for (let requests = 0, atMs = 0; atMs < durationMs; ) {
    try {
      requests += await visit(members[soak.visits % members.length]!.address, resident, soak.visits++);
      if (!(await bulk.next()).done) requests++;
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error;
      soak.findings.requests.push(`${Math.round(atMs / 1000)} s: ${error}`);
    }
    await sleep(intervalMs - (performance.now() % intervalMs) + 1);
    atMs = performance.now() - start;
    if (atMs < (soak.samples.length * durationMs) / SAMPLES) continue;
    soak.samples.push({ atMs, requests, servers: await Promise.all(members.map(measure)) });
    saveJson(folder, "run", soak);
  }
  await resident.deleteAll("/bulk");
  await resident.close();
}

async function measure(member: ServerProcess): Promise<SoakSample["servers"][number]> {
  // A monitoring system would scrape too, so a leak in the metrics counts.
  const metrics = await member.sendCommand("mntr", 60_000);
  return {
    treeBytes: Number(/^zk_tree_memory_bytes\t(\d+)/m.exec(metrics)?.[1]),
    rssBytes: processMemory(member.pid).rssBytes,
    files: readdirSync(`/proc/${member.pid}/fd`).length,
  };
}

async function counts(members: readonly ServerProcess[]): Promise<string> {
  const lines = (await Promise.all(members.map((member) => member.sendCommand("mntr")))).join("").split("\n");
  return lines.filter((line) => COUNTS.includes(line.split("\t")[0]!)).join(", ");
}
