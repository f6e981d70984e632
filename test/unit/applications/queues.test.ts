import { describe, expect, test } from "vitest";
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
