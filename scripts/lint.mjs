// Runs Biome's linter and formatter on the repository.
//
//   node scripts/lint.mjs [--write] [PATH...]

import { spawnSync } from "node:child_process";
import { requireTool } from "./dev-tools.mjs";

const args = [requireTool.resolve("@biomejs/biome/bin/biome"), "check", ...process.argv.slice(2)];
process.exitCode = spawnSync(process.execPath, args, { stdio: "inherit" }).status ?? 1;
