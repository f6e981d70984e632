import { expect, test } from "vitest";
import { fuzz } from "../../../../reliability/fuzz/supervise.ts";

const JOB = {
  file: "test/unit/reliability/fuzz/faulty-readers.ts",
  directory: ".cache/reliability/fuzz-test",
  seed: 1,
  corpus: [],
};

test.each([
  ["allocates", "allocation", 30_000],
  ["throwsLater", "crash", 30_000],
  ["isNeverSettled", "hang", 30_000],
  ["spins", "hang", 100],
  ["waits", "hang", 100],
])("the fuzzer reports the reader %s: %s", async (name, kind, hangMs) => {
  const { findings } = await fuzz({ ...JOB, name, hangMs, inputs: 8 });
  expect(findings).toMatchObject([{ kind }]);
});

test("coverage guides the fuzzer to a crash that is guarded by six conditions", async () => {
  const { findings, inputs } = await fuzz({ ...JOB, name: "hidesACrash", hangMs: 30_000, inputs: 50_000 });
  expect(findings).toMatchObject([{ kind: "crash", text: expect.stringContaining("planted") }]);
  expect([...findings[0]!.input.subarray(0, 6)]).toEqual([1, 2, 4, 8, 2, 4]);
  expect(inputs).toBe(50_000);
});
