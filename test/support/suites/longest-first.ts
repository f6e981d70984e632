import { BaseSequencer, type TestSpecification } from "vitest/node";

/**
 * Files and folders of test/ that take long, roughly longest first. Vitest knows durations only from an earlier run,
 * which a clean clone lacks. The list is only a hint: other files run after these.
 */
export const LONGEST = [
  "interop/apply/",
  "interop/clients/kazoo-suite.test.ts",
  "interop/differential/",
  "interop/recipes/",
  "interop/reliability/",
  "interop/ensemble/",
  "interop/sasl/",
  "interop/feed/",
  "interop/dashboard/",
  "interop/operator/",
  "package/commands.test.ts",
  "docs/commands/",
  "scenario/cli/flags.test.ts",
  "scenario/cli/guarantees.test.ts",
  "scenario/server/server-ends.test.ts",
  "scenario/ensemble/self-repair.test.ts",
  "scenario/ensemble/recover.test.ts",
  "scenario/server/zkserver.test.ts",
  "scenario/ensemble/",
  "simulation/ensemble.test.ts",
  "simulation/planted-bugs.test.ts",
  "simulation/ensemble-modes.test.ts",
  "simulation/reconfig-crashes.test.ts",
];

function rankOf({ moduleId }: TestSpecification): number {
  const rank = LONGEST.findIndex((path) => moduleId.includes(`/test/${path}`));
  return rank === -1 ? LONGEST.length : rank;
}

/** Starts long files first, so that no run ends with one worker busy and the others idle. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b));
  }
}
