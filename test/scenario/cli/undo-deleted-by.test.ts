import { expect, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../support/clients/action-world.ts";

const world = actionWorld();
const textAt = async (path: string) => Buffer.from((await world.ann.get(path)).data!).toString();

/** Deletes `/first`, lets another client write, and deletes `/last`. */
async function deletedAround(write: (root: string) => Promise<unknown>) {
  const { zk, server } = world;
  const root = await world.plant("/first", "/last", "/last/x");
  const line = `undo --from ${zk.lastZxid} --deleted-by ${zk.session!.id} ${root} --yes`;
  await zk.delete(`${root}/first`);
  await write(root);
  await zk.deleteAll(`${root}/last`);
  const undo = (...flags: string[]) =>
    runMenagerie([...line.split(" "), ...flags, "--server", server.connectString]);
  return { root, undo };
}

test("a znode that another client has created again keeps its value", async () => {
  const { root, undo } = await deletedAround((top) => world.ann.create(`${top}/first`, { data: "theirs" }));
  expect(await undo()).toMatchObject({ code: 1, err: expect.stringContaining("1 conflict") });
  await undo("--partial");
  expect([await textAt(`${root}/first`), await world.size(root)]).toEqual(["theirs", 4]);
});

test("a znode comes back with the value that it had at its deletion", async () => {
  const { root, undo } = await deletedAround((top) => world.ann.set(`${top}/last`, "theirs"));
  expect((await undo()).code).toBe(0);
  expect([await textAt(`${root}/last`), await world.size(root)]).toEqual(["theirs", 4]);
});

test("a znode does not come back with an ACL that another client has replaced", async () => {
  const { root, undo } = await deletedAround((top) => world.protect(`${top}/last`, "rd"));
  expect(await undo()).toMatchObject({ code: 1, err: expect.stringContaining("2 conflicts") });
  expect((await undo("--partial")).code).toBe(0);
  expect((await world.zk.children(root)).children).toEqual(["first"]);
});

test("a znode that was created during the deletion gets a command that restores it", async () => {
  const { root, undo } = await deletedAround((top) => world.ann.create(`${top}/last/y`, { data: "theirs" }));
  const { out, err } = await undo();
  const advice = /`menagerie (undo .*)`/.exec(out + err)![1]!;
  await runMenagerie([...advice.split(" "), "--yes", "--server", world.server.connectString]);
  expect([await textAt(`${root}/last/y`), await world.size(root)]).toEqual(["theirs", 5]);
});
