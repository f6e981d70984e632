// Rewrites the list of the files that `npm test` runs, from the CPU times that `.ci/run quick unit integration` has
// recorded, or from other logs of TEST_CPU_LOG.
//
//   node scripts/choose-quick-files.mjs [LOG...]

import { existsSync, writeFileSync } from "node:fs";
import { testFilesIn } from "../.ci/cpu-time.mjs";
import { chooseQuickFiles, QUICK_LIST } from "./quick-files.mjs";

const CI_LOGS = ["quick", "unit", "integration"].map((step) => `.cache/ci/${step}.cpu`);
const logs = process.argv.length > 2 ? process.argv.slice(2) : CI_LOGS;
const missing = logs.filter((log) => !existsSync(log));
if (missing.length > 0) {
  console.error(`${missing.join(", ")} not found. Run .ci/run quick unit integration first`);
  process.exit(1);
}

const files = chooseQuickFiles(logs.flatMap(testFilesIn).filter(({ path }) => existsSync(path)));
const list = { generatedBy: "npm run test:choose-quick", files };
writeFileSync(QUICK_LIST, `${JSON.stringify(list, null, 2)}\n`);
console.log(`npm test runs ${files.length} files`);
