import { expect, test } from "vitest";
import { tablesOf } from "../../../dashboard-ui/viewers/application-tables.ts";
import { activityOf } from "../../../src/applications/wording.ts";
import { beforeCall } from "../../support/clients/before-call.ts";
import { many, storedApplications } from "../../support/stored-applications.ts";

const { world, store, detail, search, reader } = storedApplications();
const failure = (partition: string, problem = "handler-failed") => ({
  problem,
  message: `the handler of partition ${partition} has failed`,
});
const DEPLOYMENT = {
  assignments: "",
  "workers/gone": ["retired"],
  "workers/old": ["a", "b"],
  "workers/new": ["b", "c", "d"],
  "workers/new/w3": { answered: 1 },
  "workers/old/w2": { answered: 1, isLeaving: true },
  "workers/new/w1": { answered: 0 },
  "owners/b": "",
  "owners/unlisted": "",
};

test("a group has the workers and partitions of all lists that are in use", async () => {
  const { application, workers, partitions } = await detail(await store(DEPLOYMENT));
  expect(application).toMatchObject({ workers: 3, partitions: 5, unowned: 3, failingWorkers: 0 });
  expect(workers!.map(({ identifier, state }) => `${identifier} ${state}`)).toEqual([
    "w3 working",
    "w2 leaving",
    "w1 waiting",
  ]);
  expect(partitions!.flatMap(({ name, owner }) => (owner ? name : []))).toEqual(["b", "unlisted"]);
});

test("a group without workers has the partitions of its abandoned lists", async () => {
  const { application } = await detail(
    await store({ assignments: "", "workers/1": ["a"], "workers/2": ["b"] }),
  );
  expect(application).toMatchObject({
    unowned: 2,
    problems: [{ code: "no-workers" }, { code: "unowned-partitions" }],
  });
});

test("a group whose lists have been deleted says that no partition has an owner", async () => {
  const group = await detail(await store({ assignments: "", workers: "", owners: "" }));
  expect(activityOf(group.application, 0)).toBe("No partition has an owner");
  expect(tablesOf(group)[1]).toMatchObject({ title: "Partitions", empty: "No partition has an owner" });
});

test("a worker that leaves during the reading is omitted", async () => {
  const root = await store(DEPLOYMENT);
  beforeCall(reader(), "getMany", "/w2", () => world.zk.delete(`${root}/workers/old/w2`));
  expect((await detail(root)).application).toMatchObject({ workers: 2, isComplete: true });
});

test.each(["owners", "workers"])("denied %s are not reported as missing", async (name) => {
  const root = await store(DEPLOYMENT);
  await world.protect(`${root}/${name}`, "c");
  expect((await detail(root)).application).toMatchObject({ problems: [], isComplete: false });
});

test("failures and warnings come from both znodes of every worker", async () => {
  const advice = { problem: "restart-loop", message: "restarts" };
  const root = await store({
    ...DEPLOYMENT,
    "workers/new/w3": { notices: [failure("b"), advice, failure("c", "handler-stuck")] },
    "workers/old/w2": { failedRounds: 1 },
    "assignments/w1": {
      quarantineMs: 60_000,
      partitions: ["d"],
      notices: [advice, { ...advice, message: "other" }],
    },
  });
  const { application, workers, partitions } = await detail(root);
  expect(application).toMatchObject({ failingWorkers: 3, warnings: ["restarts", "other"] });
  expect(application.problems.at(-1)!.message).toMatch(
    /partition b .*partition c .*worker w2 .*; and 1 more$/,
  );
  expect(workers![2]).toMatchObject({ state: "quarantined", partitions: 1 });
  expect(partitions!.flatMap(({ name, isFailing }) => (isFailing ? name : []))).toEqual(["b", "c"]);
});

test("all pages of workers are counted, even behind more abandoned lists than are read", async () => {
  const root = await store({
    assignments: "",
    ...many(51, (n) => `workers/list${n}`, ["a"]),
    ...many(450, (n) => `workers/list50/w${n}`, {}),
  });
  const { applications, coverage } = await search(root);
  expect(applications).toMatchObject([{ workers: 450, isComplete: false }]);
  expect(coverage.cutShort.paths).toEqual([`${root}/workers`]);
});

test("a worker that may not be read is not reported as missing", async () => {
  const root = await store({ assignments: "", "workers/1": ["a"], "workers/1/w": {}, "owners/a": "" });
  await world.protect(`${root}/workers/1/w`, "c");
  expect((await detail(root)).application).toMatchObject({ problems: [], isComplete: false });
});

test.each(["null", "5", "[]", "damaged"])(
  "a failing partition with blanks in its name is found beside the assignment %s",
  async (assignment) => {
    const root = await store({
      "assignments/w": assignment,
      "workers/1": ["a", "a b"],
      "workers/1/w": { notices: [null, failure("a b")] },
    });
    expect((await detail(root)).partitions!.map(({ isFailing }) => isFailing)).toEqual([false, true]);
  },
);

test("an owner's token and age are those of its lock's creation", async () => {
  const root = await store({ assignments: "", "workers/1": ["a"], owners: "" });
  const { path, stat } = await world.zk.create(`${root}/owners/a`, { mode: "ephemeral" });
  await world.zk.set(path, "later");
  expect((await detail(root)).partitions![0]!.owner).toEqual({
    path,
    session: String(world.zk.session!.id),
    fencingToken: stat.czxid,
    sinceMs: stat.ctime,
  });
});
