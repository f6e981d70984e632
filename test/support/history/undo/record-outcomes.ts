// Prints what a release's `undo PATH --yes` makes of each seed, for test/golden/vectors/undo-0.9.0.txt. It needs
// Node.js 24 or later:
//   node test/support/history/undo/record-outcomes.ts CHECKOUT_OF_THE_RELEASE SEEDS
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { outcomeOf, playRounds } from "./oracle.ts";

const [checkout = "", seeds = ""] = process.argv.slice(2);
const { runMenagerie } = await import(
  pathToFileURL(resolve(checkout, "test/support/cli/run-menagerie.ts")).href
);
for (let seed = 1; seed <= Number(seeds); seed++) {
  const attempts = await playRounds(seed, runMenagerie, (round) => round.attempt(["--yes"]));
  console.log(`${seed} ${outcomeOf(attempts)}`.trim());
}
