import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { readServerTree, type ServerTree } from "../../support/data/server-tree.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { treeErrors } from "../../support/ensemble/ensemble-verdict.ts";
import { until } from "../../support/until.ts";
import type { Application } from "./application.ts";
import { DEADLINE_MS } from "./java-process.ts";
import { Records } from "./records.ts";

/** Takes the application through a leader failure, a rolling restart and a failover of its own. */
export async function runScenario(application: Application): Promise<void> {
  // A production tickTime, so that the load of starting JVMs causes no elections.
  await using ensemble = await EnsembleProcesses.start({
    members: ["menagerie", "menagerie", "menagerie"],
    config: { tickTime: 2000 },
  });
  await runScenarioOn(ensemble, application);
}

/** The same on an ensemble that is already serving. */
export async function runScenarioOn(ensemble: EnsembleProcesses, application: Application): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "application-"));
  try {
    await application.start(ensemble.connectString, directory);
    await runFaults(application, ensemble);
  } catch (error) {
    console.error(
      [await ensemble.describe(), ...application.processes.map((each) => each.logTail())].join("\n"),
    );
    throw error;
  } finally {
    await Promise.all(application.processes.map((each) => each.kill()));
    if (process.env.INTEROP_KEEP === undefined) rmSync(directory, { recursive: true, force: true });
  }
  expect(await treeErrors(ensemble)).toEqual([]);
}

async function runFaults(application: Application, ensemble: EnsembleProcesses): Promise<void> {
  const readTree = async (): Promise<ServerTree> => {
    const { address, tls } = await ensemble.leader();
    return readServerTree(address, tls);
  };
  const registeredSessions = async (): Promise<bigint[]> =>
    [...(await readTree()).values()]
      .filter(({ path }) => path.startsWith(`${application.registry}/`))
      .map(({ stat }) => BigInt.asUintN(64, stat.ephemeralOwner.toBigInt()))
      .sort();
  const records = new Records(application);
  await records.addStore("before");
  await records.verify();
  const sessions = await registeredSessions();
  expect(sessions).toHaveLength(2);

  /** Injects a fault under writes. Creating a store afterwards needs working writes and watches in the ensemble. */
  const survive = async (store: string, fault: () => Promise<void>): Promise<void> => {
    await records.writeDuring("before", async () => {
      await fault();
      await ensemble.awaitServing(ensemble.members.filter((each) => each.isRunning).map(({ sid }) => sid));
      await until("both nodes resume their sessions", () => areConnected(ensemble, sessions), DEADLINE_MS);
    });
    await records.addStore(store);
    await records.verify();
  };

  const killed = await ensemble.leader();
  await survive("leader-killed", () => killed.kill());
  await ensemble.startMembers(killed.sid);

  // Restarting the leader last is the usual order, and includes a second election.
  const leader = await ensemble.leader();
  for (const member of [...ensemble.members.filter((each) => each !== leader), leader]) {
    await survive(`restarted-${member.sid}`, async () => {
      await member.stop();
      await ensemble.startMembers(member.sid);
    });
  }
  expect(await registeredSessions()).toEqual(sessions);

  // The other node learns of this only through a watch that it set before the faults.
  await application.replaceCoordinator(readTree);
  await until("one node is registered", async () => (await registeredSessions()).length === 1, DEADLINE_MS);
  await records.write("before");
  await records.verify();
}

async function areConnected(ensemble: EnsembleProcesses, sessions: readonly bigint[]): Promise<boolean> {
  const running = ensemble.members.filter((each) => each.isRunning);
  const connections = (await Promise.all(running.map((each) => each.sendCommand("cons")))).join("");
  return sessions.every((id) => connections.includes(`sid=0x${id.toString(16)},`));
}
