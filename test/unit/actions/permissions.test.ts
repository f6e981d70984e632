import { expect, test } from "vitest";
import { inspect } from "../../../src/actions/inspect.ts";
import { checkRules, Permissions, trial } from "../../../src/actions/permissions.ts";
import { addRule } from "../../../src/actions/rules.ts";
import { raiseCounter } from "../../../src/actions/sequence-counter.ts";
import { planAclChange } from "../../../src/actions/set-acl.ts";
import { op, Perms, parseAcl } from "../../../src/client/index.ts";
import type { ErrorName } from "../../../src/protocol/error-code.ts";
import {
  actionWorld,
  intercept,
  NEVER_ABORTED,
  withoutInspections,
} from "../../support/clients/action-world.ts";
import { idleClient } from "../../support/clients/idle-client.ts";
import { keeperError } from "../../support/clients/replies.ts";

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

const rejecting = (code: ErrorName) =>
  intercept(world.zk, "multi", () => Promise.reject(keeperError(code, "/", "multi")));

test("a read-only server leaves the verdict to the real write", async () => {
  expect(await trial(rejecting("NOTREADONLY"), [op.create("/a")])).toBeNull();
  await expect(trial(rejecting("APIERROR"), [op.create("/a")])).rejects.toMatchObject({ code: "APIERROR" });
});

test.each(["NOAUTH", "QUOTAEXCEEDED"] as const)(
  "a marker that meets %s only leaves its counter low",
  async (code) => {
    expect(
      await raiseCounter(rejecting(code), { path: await world.plant(), counter: 5 }, { creates: 9 }),
    ).toBe(false);
  },
);

test("a real znode is not taken for the server's reply to an inspection", async () => {
  const get = async () => ({ stat: { czxid: 7 }, data: Buffer.from("[]") });
  expect(await inspect(idleClient({ get }), "policies", "/a")).toBeUndefined();
});

async function restricted(): Promise<string> {
  const root = await world.plant("/a", "/a/x", "/ab", "/ab/x");
  await world.protect("/", "cdrw");
  await addRule(world.ann, { rule: `subtree ${root}/a write=nobody` });
  return root;
}

test("a rule forbids a whole ACL change, but not a partial one", async () => {
  const root = await restricted();
  await expect(planAclChange(world.zk, root, { signal: NEVER_ABORTED })).rejects.toMatchObject({
    code: "NOAUTH",
  });
  expect(await planAclChange(world.zk, root, { signal: NEVER_ABORTED, partial: true })).toHaveLength(5);
});

test("the rules of an Apache server are probed at the parents of the writes", async () => {
  const root = await restricted();
  const client = withoutInspections(
    Object.assign(world.zk.namespace("/"), { exists: async () => ({ numChildren: 1 }) }),
  );
  const check = (top: string, ...names: string[]) =>
    checkRules(client, "delete", root + top, () => [top, ...names].map((name) => root + name));
  await check("", "/ab", "/ab/x");
  const rejection = { code: "NOAUTH", path: `${root}/a` };
  await expect(check("", "/ab/x", "/a/x")).rejects.toMatchObject(rejection);
  await expect(check("/a")).rejects.toMatchObject(rejection);
});

test("without a place for a probe, a future ACL is judged by its entries", async () => {
  const root = await world.plant();
  await world.protect(root, "r");
  const permissions = new Permissions(world.zk.namespace(root));
  expect(await permissions.wouldGrant(parseAcl("digest:bob:hash:r"), Perms.read, "/")).toBe(true);
  expect(await permissions.wouldGrant(parseAcl("digest:bob:hash:r"), Perms.write, "/")).toBe(false);
});

test("ACLs that differ only in a later entry do not share the permission to change them", async () => {
  const root = await world.plant("/a");
  await world.ann.setAcl(root, parseAcl("world:anyone:r,auth::a"));
  await world.ann.setAcl(`${root}/a`, parseAcl("world:anyone:r,digest:bob:hash:a"));
  await expect(planAclChange(world.ann, root, { signal: NEVER_ABORTED })).rejects.toThrow(
    `ACL of ${root}/a.`,
  );
});
