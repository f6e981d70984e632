import { setTimeout as sleep } from "node:timers/promises";
import { ObjectHistory } from "../../sim/objects/object-history.ts";
import { createPrng } from "../../src/base/prng.ts";
import { FAULTS, sceneOf } from "../faults/faults.ts";
import { createTestbed } from "../faults/testbed.ts";
import { saveJson } from "../reports/files.ts";
import type { Verdict } from "../reports/report.ts";
import { linearizability } from "./checker.ts";
import { useObjects } from "./object-clients.ts";

const USED = FAULTS.filter(({ kind }) => kind === "kill" || kind === "pause" || kind === "partition");
const HOLD_MS = 1_500;

/** Checks the history of busy clients on three server processes that suffer `faults` kills, pauses and partitions. */
export async function checkProcesses(faults: number, seed: number, folder: string): Promise<Verdict[]> {
  const testbed = await createTestbed();
  const history = new ObjectHistory();
  const ending = new AbortController();
  const rng = createPrng(seed);
  try {
    await testbed.heal();
    const servers = testbed.ensemble.members.map(({ address }) => address);
    const load = useObjects({ servers, history, rng, reads: "fenced", beatMs: 15, signal: ending.signal });
    for (let i = 0; i < faults; i++) {
      await sleep(HOLD_MS);
      await USED[i % USED.length]!.inject(await sceneOf(testbed, rng));
      await sleep(HOLD_MS);
      await testbed.heal();
    }
    await sleep(HOLD_MS);
    ending.abort();
    await load;
  } finally {
    await testbed.dispose();
  }
  saveJson(folder, "objects", [...history.operations]);
  return linearizability("processes", [...history.operations], folder);
}
