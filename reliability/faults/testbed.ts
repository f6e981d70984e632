import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { EnsembleProcesses } from "../../test/support/ensemble/ensemble.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";
import { until } from "../../test/support/until.ts";
import { BadMachine } from "./bad-machine.ts";
import { isIsolated, Namespaces } from "./namespaces.ts";

const SIDS = [1, 2, 3];
const RECOVERY_DEADLINE_MS = 120_000;
/** Small logs make snapshots, new log files and preallocation happen during the faults. */
const CONFIG = { snapCount: 5_000, "snapshot.minInterval": 60_000, preAllocSize: 64, initLimit: 20 };

/** Three server processes whose network, disks and clocks can be broken. */
export interface Testbed {
  readonly ensemble: EnsembleProcesses;
  /** Absent where namespaces are not allowed. Proxies then carry the links between the servers. */
  readonly namespaces: Namespaces | undefined;
  machine(member: ServerProcess): BadMachine;
  /** Silently stops the traffic in one direction. */
  drop(from: ServerProcess, to: ServerProcess): void;
  /** Clears all faults, starts any stopped servers, and resolves when all are serving. */
  heal(): Promise<void>;
  dispose(): Promise<void>;
}

/** Prepares the servers. The first {@link Testbed.heal} starts them. */
export async function createTestbed(): Promise<Testbed> {
  const directory = mkdtempSync(join(tmpdir(), "faults-"));
  const machines = SIDS.map((sid) => new BadMachine(directory, sid));
  const namespaces = isIsolated() ? new Namespaces(directory, SIDS) : undefined;
  const ensemble = await EnsembleProcesses.create({
    members: SIDS.map((sid) => ({
      kind: "menagerie",
      host: namespaces?.host(sid),
      launcher: [...(namespaces?.launcher(sid) ?? []), ...machines[sid - 1]!.launcher],
    })),
    links: namespaces === undefined ? "proxied" : "direct",
    config: CONFIG,
  });
  for (const { dataDir } of ensemble.members) namespaces?.mountDisk(dataDir);
  return {
    ensemble,
    namespaces,
    machine: ({ sid }) => machines[sid - 1]!,
    drop(from, to) {
      if (namespaces === undefined) ensemble.link(from.sid, to.sid).silence(from.sid);
      else namespaces.drop(from.sid, to.sid);
    },
    async heal() {
      for (const machine of machines) machine.set();
      for (const link of ensemble.links) link.heal();
      for (const member of ensemble.members) {
        namespaces?.heal(member.sid);
        member.resume();
        if (!member.isRunning) member.launch();
      }
      await until("all servers serve again", () => allServe(ensemble), RECOVERY_DEADLINE_MS);
    },
    async dispose() {
      namespaces?.unmount();
      await ensemble.dispose();
      rmSync(directory, { recursive: true });
    },
  };
}

/** Sleeps before each check, so that polling adds no load. */
async function allServe(ensemble: EnsembleProcesses): Promise<boolean> {
  await sleep(250);
  return [...(await ensemble.roles()).values()].sort().join() === "follower,follower,leader";
}
