// Derives the jobs of .github/workflows/ci.yml from the steps, so that both CIs run the same with the same rights.

import { STEPS } from "./steps.mjs";

/** The jobs that are divided among several machines. */
const SHARDS = { interop: 2 };

const withNeeds = (name) => [...(STEPS[name].needs ?? []).flatMap(withNeeds), name];

/** Returns each job's name, its arguments for .ci/run, and the options of its container. */
export function jobsOf(isFull) {
  const names = Object.keys(STEPS).filter((name) => STEPS[name].job && (isFull || !STEPS[name].isFull));
  return [...new Set(names.map((name) => STEPS[name].job))].flatMap((job) => {
    const steps = [...new Set(names.filter((name) => STEPS[name].job === job).flatMap(withNeeds))];
    const options = steps.some((name) => STEPS[name].isPrivileged) ? "--init --privileged" : "--init";
    const args = [...(isFull ? ["--full"] : []), ...steps].join(" ");
    if (SHARDS[job] === undefined) return [{ name: job, args, options }];
    const shards = Array.from({ length: SHARDS[job] }, (_, at) => `${at + 1}/${SHARDS[job]}`);
    return shards.map((shard) => ({ name: `${job} ${shard}`, args: `${args} --shard ${shard}`, options }));
  });
}
