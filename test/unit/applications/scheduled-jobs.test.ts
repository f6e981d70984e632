import { expect, test } from "vitest";
import { formatGauges } from "../../../src/applications/gauges.ts";
import { beforeCall } from "../../support/clients/before-call.ts";
import { storedApplications } from "../../support/stored-applications.ts";

const { world, store, detail, reader } = storedApplications();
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
