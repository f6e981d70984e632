import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { totalsOfStep } from "./totals.mjs";

/**
 * Reads what .ci/step.sh has stored of a step. A step without a result counts as one failure. `failures` are the logs
 * of its failed attempts, which only a record keeps.
 */
export function resultOf(folder, name) {
  const file = join(folder, `${name}.result`);
  if (!existsSync(file)) {
    const totals = { passed: 0, failed: 1, skipped: 0, reasons: [] };
    return { name, hasRun: false, seconds: 0, cpu: 0, failures: [], ...totals };
  }
  const [exit, seconds, user, system, kind] = readFileSync(file, "utf8").trim().split(" ");
  const report = kind === "suite" ? join(folder, `${name}.json`) : undefined;
  return {
    name,
    hasRun: true,
    seconds: Number(seconds),
    cpu: Number(user) + Number(system),
    failures: readdirSync(folder).filter((log) => log.startsWith(`${name}.failed-`)),
    ...totalsOfStep(name, exit === "0" ? 0 : exit, report),
  };
}
