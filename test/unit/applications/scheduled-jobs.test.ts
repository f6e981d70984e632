import { expect, test } from "vitest";
import { formatGauges } from "../../../src/applications/gauges.ts";
import { ScheduledJob } from "../../../src/recipes/index.ts";
import { beforeCall } from "../../support/clients/before-call.ts";
import { storedApplications } from "../../support/stored-applications.ts";

const { world, store, detail, reader, search } = storedApplications();
const record = (id: string, outcome: string) => ({
  claims: [],
  id,
  run: { dueMs: 1, identifier: id, outcome },
});

test.each([
  ["first", "running", "lost"],
  ["first", "succeeded", "succeeded"],
  ["second", "running", "running"],
  ["second", "failed", "failed"],
])(
  "if a lock is missing and the %s run is then stored as %s, it is shown as %s",
  async (id, stored, outcome) => {
    const root = await store({ "last-run": record("first", "running") });
    beforeCall(reader(), "exists", "/running", () =>
      beforeCall(reader(), "getMany", "/last-run", async () => {
        await world.zk.setJson(`${root}/last-run`, record(id, stored));
        if (outcome === "running") await world.zk.create(`${root}/running`);
      }),
    );
    expect((await detail(root)).application).toMatchObject({ lastRun: { identifier: id, outcome } });
  },
);

test("a run whose lock may not be read is not lost", async () => {
  const root = await store({ "last-run": record("first", "running"), running: "" });
  await world.protect(`${root}/running`, "c");
  expect((await detail(root)).application).toMatchObject({
    lastRun: { outcome: "running" },
    isComplete: false,
  });
});

test("a job is recognised before its first claim, with its last overlap", async () => {
  const root = await store({ "last-run": "", "last-skip": { dueMs: 7 } });
  expect((await detail(root)).application).toMatchObject({
    kind: "job",
    lastRun: null,
    lastOverlapMs: 7,
    problems: [],
  });
});

test("a late run has its session, and its age counts from its start", async () => {
  const stored = record("first", "running");
  const root = await store({ "last-run": { ...stored, run: { ...stored.run, startedAtMs: 3000 } } });
  await world.zk.create(`${root}/running`, { mode: "ephemeral" });
  const { application } = await detail(root);
  expect(application).toMatchObject({
    lastRun: { dueMs: 1, startedAtMs: 3000, endedAtMs: null, session: String(world.zk.session!.id) },
  });
  expect(formatGauges({ root, timeMs: 10_000, isComplete: true, applications: [application] })).toMatch(
    /last_run_age_seconds\{.*\} 7\n/,
  );
});

const jobOn = (root: string, identifier: string) =>
  new ScheduledJob(world.zk, root, { identifier, onError() {} });

test("a failure is a problem until a run has succeeded, on whichever machine", async () => {
  const root = await store({});
  const problems = async () => (await detail(root)).application.problems.map(({ message }) => message);
  await expect(jobOn(root, "a").run(1, () => Promise.reject(new Error("timed out")))).rejects.toThrow();
  expect(await jobOn(root, "b").run(2, problems)).toMatchObject({
    value: ["The previous run failed: timed out"],
  });
  expect(await jobOn(root, "a").run(3, problems)).toMatchObject({ value: [] });
});

test("a lost run stays a problem during the next", async () => {
  const root = await store({ "last-run": record("first", "running") });
  expect(await jobOn(root, "b").run(2, async () => (await detail(root)).application.problems)).toMatchObject({
    value: [{ message: expect.stringContaining("previous run was lost") }],
  });
});

test.each([
  ["a", 1],
  ["b", 0],
])("a run of 0.7.0 on the machine a has problems if %s is failing: %i", async (failing, count) => {
  const root = await store({
    "last-run": { ...record("a", "running"), machine: "a", failing: [failing] },
    running: "",
  });
  expect((await detail(root)).application.problems).toHaveLength(count);
});

test("only the run that has made a due time skip has a warning", async () => {
  const root = await store({});
  const warnings = async () => (await detail(root)).application.warnings;
  const overlap = () =>
    jobOn(root, "fast clock")
      .run(9, () => {})
      .then(warnings);
  expect(await jobOn(root, "a").run(1, overlap)).toMatchObject({
    value: [expect.stringContaining("skipped")],
  });
  expect(await warnings()).toEqual([]);
  expect(await jobOn(root, "a").run(2, warnings)).toMatchObject({ value: [] });
});

test("a stopped scheduler is a warning only past an age that was given for it", async () => {
  const root = await store({
    "a/last-run": record("a", "succeeded"),
    "b/last-run": record("b", "succeeded"),
  });
  const { applications } = await search(root, { thresholds: { lastRun: [{ path: `${root}/a`, ms: 1000 }] } });
  expect(applications.map(({ warnings }) => warnings)).toEqual([
    [expect.stringContaining("No run has started")],
    [],
  ]);
});
