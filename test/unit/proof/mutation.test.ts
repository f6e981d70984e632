import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { drawMutants, findMutants, plantMutants } from "../../../proof/mutation/mutants.ts";
import { notice } from "../../../proof/mutation/trial.ts";

const SOURCE = `(() => {
  file.sync();
  if (isOldEpoch) return "refused";
  return 1 < 2 ? WatchEventType.NodeCreated : "turned";
})()`;
const MUTANTS = findMutants("a.ts", SOURCE);

test.each([
  ["none", false, "synced created"],
  ["none", true, "synced refused"],
  ["sync left out", false, "created"],
  ["epoch check removed", true, "synced created"],
  ["comparison turned round", false, "synced turned"],
  ["watch event swapped", false, "synced deleted"],
])("only the mutant that is on changes the code: %s", (operator, isOldEpoch, expected) => {
  const steps: string[] = [];
  const result = runInNewContext(plantMutants(SOURCE, MUTANTS), {
    isOldEpoch,
    file: { sync: () => steps.push("synced") },
    WatchEventType: { NodeCreated: "created", NodeDeleted: "deleted" },
    isMutantOn: (id: string) => id === MUTANTS.find((mutant) => mutant.operator === operator)?.id,
  });
  expect([...steps, result].join(" ")).toBe(expected);
});

test("the seed alone decides the draw", () => {
  const all = findMutants("a.ts", "a < b;\n".repeat(50));
  expect(drawMutants(all, 1, 10)).toHaveLength(10);
  expect(drawMutants(all, 1, 10)).toEqual(drawMutants(all.toReversed(), 1, 10));
  expect(drawMutants(all, 1, 10)).not.toEqual(drawMutants(all, 2, 10));
});

test.each([
  ["fails only with the mutant", ["wrong", "wrong"], undefined, true],
  ["fails once", ["wrong"], undefined, false],
  ["fails without the mutant too", ["wrong", "wrong"], "wrong", false],
  ["runs into its timeout", ["Test timed out in 5ms", "Test timed out in 5ms"], undefined, false],
])("whether a test notices a mutant: it %s", async (_, withMutant, without, isNoticed) => {
  const failure = await notice(
    {
      async run({ mutant }) {
        const text = mutant === undefined ? without : withMutant.shift();
        return { passed: [], failure: text === undefined ? undefined : { text } };
      },
      stop() {},
    },
    { file: "a.test.ts", mutant: "m", cpuMsMax: 1, idleMsMax: 1 },
  );
  expect(failure !== undefined).toBe(isNoticed);
});
