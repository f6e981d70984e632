// A global setup of vitest: bundles the programs once for all test files. `Checkout.create` copies the result.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestProject } from "vitest/node";
import { bundlePrograms } from "../repository/programs.ts";

export default async function bundleOnce(project: TestProject): Promise<(() => void) | undefined> {
  // Another project of this run has bundled them.
  if (process.env.BUNDLED_PROGRAMS !== undefined) return undefined;
  const directory = mkdtempSync(join(tmpdir(), "menagerie-programs-"));
  await bundlePrograms(directory);
  process.env.BUNDLED_PROGRAMS = directory;
  project.onTestsRerun(() => bundlePrograms(directory));
  return () => {
    delete process.env.BUNDLED_PROGRAMS;
    rmSync(directory, { recursive: true, force: true });
  };
}
