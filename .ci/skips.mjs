// Fails if a test was skipped and never ran. A variant may skip a test, as long as another step runs it.
//
//   node .ci/skips.mjs DIRECTORY      has Vitest's reports of all steps and shards, at any depth

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const directory = process.argv[2];
const reports = readdirSync(directory, { recursive: true }).filter((name) => name.endsWith(".json"));
const [ran, skipped] = [new Set(), new Set()];

for (const report of reports) {
  for (const file of JSON.parse(readFileSync(join(directory, report), "utf8")).testResults) {
    // Some steps run in a copy of the checkout.
    const path = file.name.replace(/^.*\/test\//, "test/");
    for (const { status, fullName } of file.assertionResults)
      (status === "passed" || status === "failed" ? ran : skipped).add(`${path}: ${fullName}`);
  }
}

const neverRun = [...skipped].filter((test) => !ran.has(test));
for (const test of neverRun) console.log(`no step has run ${test}`);
console.log(`${reports.length} reports: ${ran.size} tests ran, and ${neverRun.length} were only skipped`);
process.exitCode = ran.size > 0 && neverRun.length === 0 ? 0 : 1;
