import { expect, test } from "vitest";
import { Permissions } from "../../../src/actions/permissions.ts";
import { Perms, parseAcl } from "../../../src/client/index.ts";
import { actionWorld } from "../../support/clients/action-world.ts";

const world = actionWorld();

test("a verdict applies to one kind of write under one ACL", async () => {
  const root = await world.plant("/a", "/a/x", "/b", "/b/x");
  await world.ann.setAcl(`${root}/a`, parseAcl("auth::rc"));
  await world.ann.setAcl(`${root}/b`, parseAcl("auth::rdw"));
  const permissions = new Permissions(world.ann);
  const verdicts: boolean[] = [];
  for (const parent of [`${root}/a`, `${root}/b`])
    for (const [type, name] of [
      ["create", "/new"],
      ["delete", "/x"],
      ["set", ""],
    ] as const)
      verdicts.push(await permissions.allows({ type, path: parent + name }));
  expect(verdicts).toEqual([true, false, false, false, true, true]);
  expect(await world.size(root)).toBe(5);
});

test("parents whose ACLs are hidden do not share a verdict", async () => {
  const root = await world.plant("/a", "/b");
  await world.protect(`${root}/a`, "c");
  await world.protect(`${root}/b`, "d");
  const permissions = new Permissions(world.zk);
  expect(await permissions.allows({ type: "create", path: `${root}/a/x` })).toBe(true);
  expect(await permissions.allows({ type: "create", path: `${root}/b/x` })).toBe(false);
});

test.each(["cr", "r"])(
  "a future ACL is probed for each permission, near a znode that grants %s",
  async (perms) => {
    const root = await world.plant();
    await world.zk.setAcl(root, parseAcl(`world:anyone:${perms}`));
    const permissions = new Permissions(world.ann);
    const acl = parseAcl("digest:bob:hash:rw,auth::r");
    const verdicts: boolean[] = [];
    for (const wanted of [Perms.read, Perms.write, Perms.delete])
      verdicts.push(await permissions.wouldGrant(acl, wanted, root));
    expect(verdicts).toEqual([true, false, false]);
  },
);
