import { describe, expect, test } from "vitest";
import {
  type DeadLetterQuery,
  listDeadLetterIds,
  readDeadLetters,
  repairDeadLetters,
} from "../../../src/applications/dead-letters.ts";
import { parseAcl } from "../../../src/client/index.ts";
import { beforeCall } from "../../support/clients/before-call.ts";
import { entry, many, SERVER_KINDS, storedApplications } from "../../support/stored-applications.ts";

const id = (n: number) => `${entry(n)}-1a`;
const LETTERS = {
  [`dead/${id(2)}`]: "four",
  [`dead/${id(2)}/failure`]: { attempts: 9, error: "c" },
  "dead/notes": "",
  [`dead/${id(0)}`]: "large",
  [`dead/${id(0)}/failure`]: { attempts: 10, error: "a" },
  [`dead/${id(3)}/failure`]: "damaged",
  [`dead/${id(1)}`]: Uint8Array.of(0xff),
  [`dead/${id(1)}/failure`]: { attempts: 2, error: "b" },
};

describe.each(SERVER_KINDS)("dead letters on a server %s", (kind) => {
  const { world, store, reader } = storedApplications(kind);
  const read = (root: string, query: Partial<DeadLetterQuery>) =>
    readDeadLetters(reader(), root, { page: 1, pageSize: 4, ...query });

  test.each([
    ["failed", [2, 0, 3, 1]],
    ["id", [0, 1, 2, 3]],
    ["error", [3, 0, 1, 2]],
    ["attempts", [3, 1, 2, 0]],
  ] as const)("have the order %s over all pages", async (order, numbers) => {
    const root = await store(LETTERS);
    for (const direction of ["ascending", "descending"] as const) {
      const ids = (direction === "ascending" ? numbers : numbers.toReversed()).map(id);
      const pages = await Promise.all(
        [1, 2, 3].map((page) => read(root, { page, pageSize: 3, order, direction })),
      );
      expect(pages.map(({ letters }) => letters.map((letter) => letter.id))).toEqual([
        ids.slice(0, 3),
        ids.slice(3),
        [],
      ]);
      expect(pages[0]).toMatchObject({ total: 4, pages: 2 });
    }
  });

  test("have their data as text or base64, up to the limit", async () => {
    const { letters, pages } = await read(await store(LETTERS), { dataBytesMax: 4 });
    expect(letters.map(({ data, dataBase64 }) => data ?? dataBase64)).toEqual([
      "/w==",
      "",
      undefined,
      "four",
    ]);
    expect(pages).toBe(1);
  });

  test("are read although one is discarded meanwhile", async () => {
    const root = await store(LETTERS);
    beforeCall(reader(), "getMany", "failure", () => world.zk.deleteAll(`${root}/dead/${id(0)}`));
    const { letters, coverage } = await read(root, { order: "error" });
    expect(letters.map(({ error }) => error)).toEqual(["c", "b", ""]);
    expect(coverage.isComplete).toBe(true);
  });

  test.each(["", "/dead"])("do not look absent if the queue's znode %j is denied", async (path) => {
    const root = await store({ entries: "", ...LETTERS });
    await world.protect(root + path, "c");
    await expect(listDeadLetterIds(reader(), root)).rejects.toMatchObject({ code: "NOAUTH" });
  });
});

describe("a repair", () => {
  const { world, store } = storedApplications();

  test.each(["retry", "discard"] as const)(
    "by %s counts each id once, as done or missing",
    async (action) => {
      const [queue, counts] = [await store(LETTERS), { done: 0, missing: 0 }];
      await repairDeadLetters(world.zk, { queue, action, ids: [0, 7, 0, 1].map(id) }, counts);
      expect(counts).toEqual({ done: 2, missing: 1 });
    },
  );

  test("changes nothing if any id is malformed", async () => {
    const queue = await store(LETTERS);
    const repair = repairDeadLetters(
      world.zk,
      { queue, action: "discard", ids: [id(0), "notes"] },
      { done: 0, missing: 0 },
    );
    await expect(repair).rejects.toThrow('"notes" is not the id');
    expect(await listDeadLetterIds(world.zk, queue)).toHaveLength(4);
  });

  test("gives each job the ACL of its own letter, and keeps a letter whose ACL is partly masked", async () => {
    const queue = await store(many(3, (n) => `dead/${entry(n, 100 + n)}-1a`));
    const ids = await listDeadLetterIds(world.zk, queue);
    await world.zk.setAcl(`${queue}/dead/${ids[0]}`, parseAcl("world:anyone:r"));
    await world.protect(`${queue}/dead/${ids[1]}`, "r");
    const repair = repairDeadLetters(world.zk, { queue, action: "retry", ids }, { done: 0, missing: 0 });
    await expect(repair).rejects.toThrow("admin permission");
    const { children } = await world.zk.children(`${queue}/entries`);
    const acls = await Promise.all(
      children.sort().map((name) => world.zk.getAcl(`${queue}/entries/${name}`)),
    );
    expect(acls.map(({ acl }) => acl)).toEqual(["world:anyone:r", "world:anyone:cdrwa"].map(parseAcl));
  });
});

describe("a path without dead letters", () => {
  const { world, store } = storedApplications();

  test("has one empty page if it is a queue, and is rejected otherwise", async () => {
    const root = await store({ "queue/entries": "" });
    const read = (name: string) => readDeadLetters(world.zk, root + name, { page: 1, pageSize: 5 });
    expect(await read("/queue")).toMatchObject({ total: 0, pages: 1, letters: [] });
    await expect(read("")).rejects.toThrow("not a worker queue");
    await expect(read("/missing")).rejects.toMatchObject({ code: "NONODE" });
  });
});
