// A vitest setup file. It appends each test file's CPU time to the file that TEST_CPU_LOG names, for `.ci/run`.
import { appendFileSync, readFileSync } from "node:fs";
import { relative } from "node:path";
import { afterAll, expect } from "vitest";

const TICKS_PER_SECOND = 100;

/** The CPU time of this worker. On Linux, it includes the child processes that have exited. */
function cpuSeconds(): number {
  if (process.platform !== "linux") return (process.cpuUsage().user + process.cpuUsage().system) / 1e6;
  const fields = readFileSync("/proc/self/stat", "utf8").split(") ").at(-1)!.split(" ");
  return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) / TICKS_PER_SECOND;
}

const log = process.env.TEST_CPU_LOG;
if (log !== undefined) {
  const before = cpuSeconds();
  afterAll(() => {
    appendFileSync(
      log,
      `${(cpuSeconds() - before).toFixed(2)} ${relative(".", expect.getState().testPath!)}\n`,
    );
  });
}
