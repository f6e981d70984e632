import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { REPOSITORY } from "../../test/support/repository/root.ts";
import type { Drill } from "./drill.ts";

export interface NamedDrill extends Drill {
  /** The name of its file. */
  readonly topic: string;
}

/** The drills that the files of named/ export as `DRILLS`. */
export async function namedDrills(): Promise<NamedDrill[]> {
  const drills: NamedDrill[] = [];
  for (const file of readdirSync(join(REPOSITORY, "reliability/drills/named")).sort()) {
    const topic = basename(file, ".ts");
    const { DRILLS } = (await import(`./named/${topic}.ts`)) as { DRILLS: readonly Drill[] };
    drills.push(...DRILLS.map((drill) => ({ ...drill, topic })));
  }
  const repeated = drills.find(({ name }, index) => drills.findIndex((other) => other.name === name) < index);
  if (repeated !== undefined) throw new Error(`two drills are named ${repeated.name}`);
  return drills;
}
