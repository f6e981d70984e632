import { createPrng } from "../../src/base/prng.ts";
import { modeOf } from "../modes/mode.ts";
import { type EnsembleRun, type EnsembleRunOptions, runEnsemble } from "../run/ensemble-run.ts";
import type { WorkloadAction } from "../run/ensemble-workload.ts";
import { ObjectSession, type ReadMode } from "./object-session.ts";
import { MODELS, type ObjectOperation, OperationRecorder } from "./operation-recorder.ts";

/** Clients work in bursts, and all on the same object for a while, so that their operations overlap. */
const BURST = 8;
const OPERATIONS_PER_MODEL = 24;
/** How often a burst is chosen, compared with each of a client's other actions. */
const WEIGHT = 12;

/** Runs a seed of the simulator in which the main clients also use the shared objects, and returns their history. */
export async function runWithObjects(
  options: EnsembleRunOptions,
): Promise<EnsembleRun & { readonly operations: ObjectOperation[] }> {
  const recorder = new OperationRecorder();
  const rng = createPrng(options.seed);
  const sessions = new Map<string, ObjectSession>();
  const burstOf =
    (reads: ReadMode): WorkloadAction =>
    async ({ name, client }) => {
      const key = `${name} ${reads}`;
      let session = sessions.get(key);
      if (session === undefined || session.hasEnded) {
        session?.end();
        session = new ObjectSession(client, recorder, rng, reads);
        sessions.set(key, session);
      }
      for (let i = 0; i < BURST && client.state === "connected"; i++) {
        const turn = options.seed + Math.floor(recorder.operations.size / OPERATIONS_PER_MODEL);
        await session.operate(MODELS[turn % MODELS.length]!);
      }
    };
  const actions = [...Array(WEIGHT).fill(burstOf("fenced")), ...Array(WEIGHT / 3).fill(burstOf("synced"))];
  // A read-only server and a restore both show an older state on purpose.
  const mode = modeOf(options.seed);
  const run = await runEnsemble({
    ...(mode.hasReadOnly || mode.name === "restore" ? { mode: "plain" } : {}),
    ...options,
    actions: (name) => (/^c\d$/.test(name) ? actions : []),
    partitionActions: { write: burstOf("fenced"), read: burstOf("synced") },
  });
  for (const session of sessions.values()) session.end();
  return { ...run, operations: [...recorder.operations] };
}
