// npm run prove -- NAME [options]: runs one of the proofs in proof/. docs/reliability.md describes them.
import { existsSync, readdirSync } from "node:fs";
import { REPOSITORY, runBundled } from "./run-bundled.mjs";

process.chdir(REPOSITORY);
const names = readdirSync("proof").filter((name) => existsSync(`proof/${name}/main.ts`));
const [name, ...words] = process.argv.slice(2);
if (names.includes(name)) await runBundled(`proof/${name}/main.ts`, `.cache/proof/${name}.mjs`, words);
else {
  console.error(`Name one of the proofs: ${names.join(", ")}`);
  process.exitCode = 2;
}
