import { describe, expect, test } from "vitest";
import { lockingQueue, plainQueue } from "../../../src/applications/queues.ts";
import { Source } from "../../../src/applications/source.ts";
import type { Thresholds } from "../../../src/applications/thresholds.ts";
import { OPEN_ACL, op } from "../../../src/client/index.ts";
import { entry, many, SERVER_KINDS, storedApplications } from "../../support/stored-applications.ts";

const FAR_FUTURE_MS = 9e12;
const delayed = (dueMs: number, n: number) =>
  entry(n).replace("100-", `100-${String(dueMs).padStart(13, "0")}-`);

describe.each(SERVER_KINDS)("a queue on a server %s", (kind) => {
  const { world, store, detail, search } = storedApplications(kind);

  test("counts the jobs and dead letters beyond its sample, and no other children", async () => {
    const root = await store({
      "entries/notes": "",
      "dead/notes": "",
      ...many(230, (n) => `entries/${entry(n)}`),
      ...many(110, (n) => `taken/${entry(n)}`),
      ...many(105, (n) => `dead/${entry(n)}-1a`),
    });
    const { application, jobs } = await detail(root);
    const { ctime } = (await world.zk.exists(`${root}/entries/${entry(110)}`))!;
    expect(application).toMatchObject({
      taken: 110,
      waiting: 120,
      deadLetters: 105,
      oldestWaitingSinceMs: ctime,
    });
    expect(jobs).toHaveLength(230);
  });

  test("adds up both kinds of jobs, and finds those that are due behind many that are not", async () => {
    const root = await store({
      ...many(3, (n) => `entries/${entry(n)}`),
      [`taken/${entry(0)}`]: "",
      ...many(105, (n) => `delayed/entries/${delayed(FAR_FUTURE_MS, n)}`),
      ...many(3, (n) => `delayed/entries/${delayed(3000 - 1000 * n, 200 + n)}`),
      [`delayed/taken/${delayed(1000, 202)}`]: "",
    });
    expect((await search(root)).applications).toMatchObject([
      { taken: 2, waiting: 4, delayed: 105, oldestWaitingSinceMs: 2000 },
    ]);
  });

  test("derives each job's state from the order of its lock, attempts and failures", async () => {
    const states = {
      lock: "taken",
      "lock start": "taken",
      claim: "taken",
      "start lock": "interrupted",
      "lock start fail": "failed",
      "start fail lock start": "taken",
      start: "interrupted",
      "start fail": "failed",
      "start fail start": "interrupted",
      nothing: "waiting",
    };
    const root = await store({ taken: "", ...many(10, (n) => `entries/${entry(n)}`) });
    for (const [n, steps] of Object.keys(states).entries())
      for (const step of steps.split(" ")) {
        if (step === "lock") await world.zk.create(`${root}/taken/${entry(n)}`);
        if (step === "start") await world.zk.set(`${root}/entries/${entry(n)}`, "");
        if (step === "claim")
          await world.zk.multi([
            op.create(`${root}/taken/${entry(n)}`),
            op.set(`${root}/entries/${entry(n)}`, ""),
          ]);
        if (step === "fail") await world.zk.setAcl(`${root}/entries/${entry(n)}`, OPEN_ACL);
      }
    const { application, jobs } = await detail(root);
    expect(jobs!.map(({ state }) => state)).toEqual(Object.values(states));
    expect(application).toMatchObject({ taken: 4, waiting: 6, retrying: 5 });
  });

  test("previews the start of each text, also behind a large or binary job", async () => {
    const data = ["x".repeat(65_537), Uint8Array.of(0xff), "y".repeat(65_536), "z"];
    const root = await store(
      Object.fromEntries(data.map((each, n) => [`entries/${entry(n, 900 - n)}`, each])),
    );
    expect((await detail(root)).jobs!.map(({ preview }) => preview)).toEqual([
      null,
      null,
      "y".repeat(200),
      "z",
    ]);
  });

  test("is incomplete if a part is denied, unlike its neighbours", async () => {
    const root = await store({
      ...many(3, (n) => `${["q0", "q1", "q1/inner"][n]}/entries/${entry(0)}`),
      "q1/dead": "",
    });
    await world.protect(`${root}/q1/dead`, "c");
    const { applications, coverage } = await search(root);
    expect(applications.map(({ isComplete }) => isComplete)).toEqual([true, false, true]);
    expect(coverage).toMatchObject({ isComplete: false, denied: { count: 1, paths: [`${root}/q1/dead`] } });
  });
});

describe("the reading of a queue", () => {
  const { world, store, search } = storedApplications();

  test.each([
    ["a job's name far behind other children", { ...many(450, (n) => `a${n}`), "qn-0000000000": "" }, []],
    ["many entries that are no jobs", many(105, (n) => `entries/a${n}`), []],
    ["empty entries among other children", { entries: "", other: "" }, []],
    ["only empty entries", { entries: "" }, ["queue "]],
    ["empty entries and locks among other children", { entries: "", taken: "", other: "" }, ["queue "]],
  ])("judges a znode with %s", async (_, znodes, found) => {
    expect((await search(await store(znodes))).found).toEqual(found);
  });

  test("omits a job that looks interrupted, and is finished before the second look", async () => {
    const root = await store({ taken: "", ...many(2, (n) => `entries/${entry(n)}`) });
    const job = `${root}/entries/${entry(0)}`;
    await world.zk.set(job, "");
    const source = Source.of(world.zk);
    const stats = source.stats.bind(source);
    source.stats = async (parent, names) => {
      if (parent?.name === "taken" && names.length > 0) await world.zk.delete(job);
      return stats(parent, names);
    };
    const queue = await lockingQueue(source, await source.firstPlace((await source.znode(root))!), {});
    expect(queue!.application).toMatchObject({ waiting: 1, retrying: 0, taken: 0 });
  });

  test("finds a queue whose last job is finished before it is listed", async () => {
    const root = await store({ taken: "", [`entries/${entry(0)}`]: "" });
    const source = Source.of(world.zk);
    const place = await source.firstPlace((await source.znode(root))!);
    await world.zk.delete(`${root}/entries/${entry(0)}`);
    expect((await lockingQueue(source, place, {}))?.application).toMatchObject({ waiting: 0 });
  });

  test("limits the table, although every locked job is counted", async () => {
    const root = await store({ entries: "", taken: "" });
    const source = Source.of(world.zk);
    const znode = (await source.znode(`${root}/taken`))!;
    source.names = async () => Object.keys(many(10_001, entry));
    source.stats = async (_, names) => new Map(names.map((name) => [name, { ...znode, name, bytes: 1e6 }]));
    const queue = (await lockingQueue(source, await source.firstPlace((await source.znode(root))!), {}))!;
    expect([queue.application, (await queue.rows()).jobs!.length]).toMatchObject([{ taken: 10_001 }, 10_000]);
  });
});

describe.each(SERVER_KINDS)("stalled work on a server %s", (kind) => {
  const { world, store, search, reader } = storedApplications(kind);
  const AT_ONCE = [{ path: "/", ms: Number.NEGATIVE_INFINITY }];
  const BACKLOG = { taken: "", ...many(2, (n) => `entries/${entry(n)}`) };
  const TAKEN = { ...BACKLOG, [`taken/${entry(0)}`]: "" };
  const STALLED = [expect.stringContaining("No job is being taken")];
  const warningsOf = async (root: string, thresholds: Thresholds) =>
    (await search(root, { thresholds })).applications[0]!.warnings;
  const recognise = async (root: string, thresholds: Thresholds, recogniser = lockingQueue) => {
    const source = Source.of(reader());
    return (await recogniser(source, await source.firstPlace((await source.znode(root))!), thresholds))!;
  };

  test.each([
    ["jobs that nobody takes", BACKLOG, STALLED],
    ["a delayed job that is due", { [`delayed/entries/${delayed(1000, 0)}`]: "" }, STALLED],
    ["a plain queue that never had a consumer", { "qn-0000000000": "" }, STALLED],
    ["a backlog with a taken job", TAKEN, []],
    ["a job that is not due", { [`delayed/entries/${delayed(FAR_FUTURE_MS, 0)}`]: "" }, []],
    ["an empty queue", { entries: "", taken: "" }, []],
  ])("is judged for %s", async (_, znodes, warnings) => {
    expect(await warningsOf(await store(znodes), { waiting: AT_ONCE })).toEqual(warnings);
  });

  test("is not reported before its threshold", async () => {
    expect(await warningsOf(await store(BACKLOG), { waiting: [{ path: "/", ms: FAR_FUTURE_MS }] })).toEqual(
      [],
    );
  });

  test.each([
    ["taken", (root: string) => world.zk.create(`${root}/taken/${entry(0)}`), []],
    ["finished", (root: string) => world.zk.delete(`${root}/entries/${entry(0)}`), []],
    ["only added", (root: string) => world.zk.create(`${root}/entries/${entry(2)}`), STALLED],
  ])("is judged again after a job was %s", async (_, change, warnings) => {
    const root = await store(BACKLOG);
    const { recheck } = await recognise(root, { waiting: AT_ONCE });
    await change(root);
    expect((await recheck!.read()).warnings).toEqual(warnings);
  });

  test("gives the consumer of a plain queue the time of a taken job", async () => {
    const root = await store(many(2, (n) => `qn-000000000${n}`));
    await world.zk.delete(`${root}/qn-0000000000`);
    expect((await recognise(root, { waiting: AT_ONCE }, plainQueue)).recheck).toBeUndefined();
    expect(await warningsOf(root, { waiting: AT_ONCE, taken: AT_ONCE })).toEqual(STALLED);
  });

  test("marks only the taken job as stuck in the table", async () => {
    const { jobs } = await (await recognise(await store(TAKEN), { taken: AT_ONCE })).rows();
    expect(jobs!.map(({ isStuck }) => isStuck)).toEqual([true, false]);
  });

  test("counts a taken job's age from its lock", async () => {
    const root = await store(BACKLOG);
    const { stat } = await world.zk.create(`${root}/taken/${entry(0)}`);
    expect((await recognise(root, { taken: AT_ONCE })).application).toMatchObject({
      oldestTakenSinceMs: stat.ctime,
      warnings: [expect.stringContaining("has not finished")],
    });
  });

  test.each([
    [1, []],
    [2, ["1 job running again after repeated failures"]],
  ])("is judged for a running job after %i failures", async (failures, warnings) => {
    const root = await store(TAKEN);
    const job = `${root}/entries/${entry(0)}`;
    for (let n = 0; n < failures; n++) await world.zk.setAcl(job, OPEN_ACL);
    for (let n = 0; n <= failures; n++) await world.zk.set(job, "");
    expect(await warningsOf(root, {})).toEqual(warnings);
  });
});
