import { describe, expect, test } from "vitest";
import { entry, SERVER_KINDS, storedApplications } from "../../support/stored-applications.ts";

describe.each(SERVER_KINDS)("on a server %s", (kind) => {
  const { world, store, search } = storedApplications(kind);
  const thresholds = { waiting: [{ path: "/", ms: Number.NEGATIVE_INFINITY }] };
  const STALLED = [expect.stringContaining("No job is being taken")];

  test.each([
    ["an active ClickHouse replica", "replicas/one", "is_active", []],
    ["an inactive ClickHouse replica", "replicas/one", "log_pointer", STALLED],
    ["another program", "shops/one", "is_active", STALLED],
  ])("an old entry is judged in the queue of %s", async (_, parent, sibling, warnings) => {
    const root = await store({ [`${parent}/queue/queue-0000000000`]: "", [`${parent}/${sibling}`]: "" });
    expect((await search(root, { thresholds })).applications).toMatchObject([{ waiting: 1, warnings }]);
  });

  test.each(["busy/locks", "busy/inner/locks"])(
    "the lockPath %s of a Curator queue is no queue, and shows that its own job is taken",
    async (locks) => {
      const item = "queue-0000000000";
      const root = await store({ [`busy/queue/${item}`]: "", [`idle/${item}`]: "", [locks]: "" });
      await world.zk.create(`${root}/${locks}/${item}`, { mode: "ephemeral" });
      expect((await search(root, { thresholds })).applications).toMatchObject([
        { path: `${root}/busy/queue`, taken: 1, waiting: 0, warnings: [] },
        { path: `${root}/idle`, taken: 0, warnings: STALLED },
      ]);
    },
  );

  test.each([`entries/${entry(0)}`, "delayed/entries/entry-100-0000000001000-0000000000"])(
    "a queue named delayed with %s is not taken for a part of its parent",
    async (job) => {
      const root = await store({ "delayed/entries": "", "delayed/taken": "", [`delayed/${job}`]: "" });
      expect((await search(root, { thresholds })).applications).toMatchObject([
        { path: `${root}/delayed`, waiting: 1, warnings: STALLED },
      ]);
    },
  );

  test("a znode whose entries are no jobs hides no application below them", async () => {
    const root = await store({ taken: "", "entries/bob/qn-0000000000": "" });
    expect((await search(root)).applications).toMatchObject([{ path: `${root}/entries/bob` }]);
  });
});
