// A listing continues on a server that has no pages, such as Apache's.
import { expect, test } from "vitest";
import { listPages, positionOf } from "../../../../src/client/bulk/children-pages.ts";
import { NOT_OFFERED } from "../../../../src/client/bulk/server-offer.ts";
import type { Client } from "../../../../src/client/index.ts";
import { actionWorld, collect, intercept, LOST, lose, once } from "../../../support/clients/action-world.ts";
import { callContext } from "../../../support/clients/idle-client.ts";

const world = actionWorld();

async function remainingPages(client: Client, root: string, cursor: string | undefined) {
  const context = callContext({
    client,
    offer: { submit: async () => NOT_OFFERED },
    settings: { pendingCallsMax: 10 },
  });
  const pages = await collect(listPages(context, root, positionOf(cursor, "childrenPage"), 2, {}));
  return pages.map(({ children }) => children.toSorted());
}

/** The first page has the two oldest children, d and c. */
async function afterFirstPage() {
  const root = await world.plant();
  for (const name of "dcba") await world.zk.create(`${root}/${name}`);
  const { children, cursor } = await world.zk.childrenPage(root, { pageSize: 2 });
  expect(children).toEqual(["d", "c"]);
  return { root, cursor };
}

test("a listing by age neither skips nor repeats a child", async () => {
  const { root, cursor } = await afterFirstPage();
  expect(await remainingPages(world.zk, root, cursor)).toEqual([["a", "b"]]);
});

test("a listing by age keeps an unreadable child, and omits one that is deleted meanwhile", async () => {
  const { root, cursor } = await afterFirstPage();
  await world.protect(`${root}/b`, "w");
  const deleteChild = once(() => world.zk.delete(`${root}/a`));
  expect(await remainingPages(intercept(world.zk, "exists", deleteChild), root, cursor)).toEqual([["b"]]);
});

test("a listing by age fails if the connection is lost while it reads the ages", async () => {
  const { root, cursor } = await afterFirstPage();
  await expect(remainingPages(intercept(world.zk, "exists", lose), root, cursor)).rejects.toBe(LOST);
});

test.each([
  ["a", [["b", "c"], ["d"]]],
  ["b", [["c", "d"]]],
  ["d", [[]]],
])("a listing by name continues after %s", async (name, pages) => {
  const root = await world.plant("/d", "/c", "/b", "/a");
  expect(await remainingPages(world.zk, root, `n${name}`)).toEqual(pages);
});
