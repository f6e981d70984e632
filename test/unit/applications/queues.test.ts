import { describe, expect, test } from "vitest";
import { lockingQueue } from "../../../src/applications/queues.ts";
import { Source } from "../../../src/applications/source.ts";
import { OPEN_ACL } from "../../../src/client/index.ts";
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
      "start lock": "interrupted",
      "lock start fail": "failed",
      "start fail lock start": "taken",
      start: "interrupted",
      "start fail": "failed",
      "start fail start": "interrupted",
      nothing: "waiting",
    };
    const root = await store({ taken: "", ...many(9, (n) => `entries/${entry(n)}`) });
    for (const [n, steps] of Object.keys(states).entries())
      for (const step of steps.split(" ")) {
        if (step === "lock") await world.zk.create(`${root}/taken/${entry(n)}`);
        if (step === "start") await world.zk.set(`${root}/entries/${entry(n)}`, "");
        if (step === "fail") await world.zk.setAcl(`${root}/entries/${entry(n)}`, OPEN_ACL);
      }
    const { application, jobs } = await detail(root);
    expect(jobs!.map(({ state }) => state)).toEqual(Object.values(states));
    expect(application).toMatchObject({ taken: 3, waiting: 6, retrying: 5 });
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
    const queue = await lockingQueue(source, await source.firstPlace((await source.znode(root))!));
    expect(queue!.application).toMatchObject({ waiting: 1, retrying: 0, taken: 0 });
  });

  test("limits the table, although every locked job is counted", async () => {
    const root = await store({ entries: "", taken: "" });
    const source = Source.of(world.zk);
    source.names = async () => Object.keys(many(10_001, entry));
    source.stats = async (_, names) =>
      new Map(names.map((name) => [name, { name, version: 0, bytes: 1e6 } as never]));
    const queue = (await lockingQueue(source, await source.firstPlace((await source.znode(root))!)))!;
    expect([queue.application, (await queue.rows()).jobs!.length]).toMatchObject([{ taken: 10_001 }, 10_000]);
  });
});
