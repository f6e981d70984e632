import { runInNewContext } from "node:vm";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  drawMutants,
  findMutants as findWith,
  plantMutants,
} from "../../../../reliability/mutation/mutants.ts";
import { DURABILITY_OPERATORS, SLIP_OPERATORS } from "../../../../reliability/mutation/operators.ts";
import { report } from "../../../../reliability/mutation/report.ts";
import { notice } from "../../../../reliability/mutation/trial.ts";

const findMutants = (file: string, source: string) => findWith(file, source, DURABILITY_OPERATORS);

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
])("only the enabled mutant changes the code: %s", (operator, isOldEpoch, expected) => {
  const steps: string[] = [];
  const result = runInNewContext(plantMutants("a.ts", SOURCE, MUTANTS), {
    isOldEpoch,
    file: { sync: () => steps.push("synced") },
    WatchEventType: { NodeCreated: "created", NodeDeleted: "deleted" },
    isMutantOn: (index: number) => MUTANTS[index]!.operator === operator,
  });
  expect([...steps, result].join(" ")).toBe(expected);
});

test("the seed alone determines the sample", () => {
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
])("whether a test detects a mutant: it %s", async (_, withMutant, without, isNoticed) => {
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

test("a mutation site nested in another one has its own switch", () => {
  const source = "if (epoch > 1 && epoch < 3) taken.push(epoch);";
  const mutants = findMutants("a.ts", source);
  const takenWith = (on: number): number[] => {
    const taken: number[] = [];
    for (const epoch of [1, 2, 3])
      runInNewContext(plantMutants("a.ts", source, mutants), {
        epoch,
        taken,
        isMutantOn: (index: number) => index === on,
      });
    return taken;
  };
  expect([-1, 0, 1, 2].map(takenWith)).toEqual([[2], [1, 2, 3], [1], [3]]);
});

test.each([
  ["open(path, O_RDWR | O_DSYNC)", "0"],
  ["fs.fdatasync(fd, done)", "done(null)"],
  ["disk.createDurable(path)", "disk.create(path)"],
])("%s counts as a sync", (source, replacement) => {
  expect(findMutants("a.ts", source)).toMatchObject([{ operator: "sync left out", replacement }]);
});

test.each([
  [19, true, true],
  [19, false, false],
  [18, true, false],
])("the verdict on %i of 20 mutants, survivors have reasons: %s", (count, hasReasons, passes) => {
  const print = vi.spyOn(console, "log").mockImplementation(() => {});
  onTestFinished(() => print.mockRestore());
  const mutants = findMutants("a.ts", "a < b;\n".repeat(20));
  const texts = mutants.map(({ id }) => [id, "text"]);
  const progress = {
    noticed: Object.fromEntries(texts.slice(0, count)),
    tried: {},
    firstPass: [mutants[0]!.id],
  };
  expect(report([{ area: "a", mutants }], progress, hasReasons ? Object.fromEntries(texts) : {}, 0.95)).toBe(
    passes,
  );
  expect(print).toHaveBeenLastCalledWith(
    `The tests notice ${count} of 20 (${count * 5}.0 %), 1 in the first pass.`,
  );
});

test("a test that fails on every second run detects no mutant", async () => {
  let runs = 0;
  const run = async () => ({ passed: [], failure: runs++ % 2 === 0 ? { text: "wrong" } : undefined });
  const trial = { file: "a.test.ts", mutant: "m", cpuMsMax: 1, idleMsMax: 1 };
  expect(await notice({ run, stop() {} }, trial)).toBeUndefined();
});

test("each slip is planted behind its own switch, and module-level code is left alone", () => {
  const source = `note(0 < 1, "loaded");
  ((version) => {
    if (version >= 2) note("set", { version });
    note("end", version);
  })(2)`;
  const mutants = findWith("a.ts", source, SLIP_OPERATORS);
  const notesWith = (on: number): string => {
    const notes: unknown[] = [];
    runInNewContext(plantMutants("a.ts", source, mutants), {
      note: (...args: unknown[]) => notes.push(args),
      isMutantOn: (index: number) => index === on,
    });
    return JSON.stringify(notes.slice(1)).replaceAll('"', "");
  };
  expect(notesWith(-1)).toBe("[[set,{version:2}],[end,2]]");
  expect(mutants.map(({ operator }, index) => `${operator} ${notesWith(index)}`)).toEqual([
    "statement dropped [[end,2]]",
    "boundary changed [[end,2]]",
    "statement dropped [[end,2]]",
    "argument dropped [[set,{}],[end,2]]",
    "statement dropped [[set,{version:2}]]",
    "argument dropped [[set,{version:2}],[end,null]]",
  ]);
});

test.each([
  ["Equivalent: it changes no result.", true],
  ["It needs a terminal.", false],
])("a survivor with the reason %j leaves the score at 100 %%: %s", (reason, passes) => {
  const print = vi.spyOn(console, "log").mockImplementation(() => {});
  onTestFinished(() => print.mockRestore());
  const mutants = findMutants("a.ts", "a < b; c < d;");
  const progress = { noticed: { [mutants[0]!.id]: "text" }, tried: {} };
  expect(report([{ area: "a", mutants }], progress, { [mutants[1]!.id]: reason }, 1)).toBe(passes);
});
