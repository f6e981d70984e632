import { expect, test } from "vitest";
import { excessAccess, OPEN } from "../../../../src/actions/import/import-access.ts";
import { lostRestrictions } from "../../../../src/actions/import/lost-restrictions.ts";
import { lostPolicies, rejectExposure } from "../../../../src/actions/move-policies.ts";
import { checkRules } from "../../../../src/actions/permissions.ts";
import type { Client } from "../../../../src/client/index.ts";
import { actionWorld } from "../../../support/clients/action-world.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";

const world = actionWorld();
const ANN = ["digest:ann:hash:cdrwa"];

const rule = (top: string, terms = "read=ann") => ({
  name: "a rule",
  top,
  terms,
  restrictsReads: terms.startsWith("read"),
  restrictsWrites: true,
  deniesWrites: terms.startsWith("write"),
});

/** A client below the chroot /app, whose server reports these policies for each path. */
function clientWith(policies: Record<string, object[]>): Client {
  const get = async (path: string) => ({
    stat: { czxid: 0 },
    data: Buffer.from(JSON.stringify(policies[path.slice(0, path.lastIndexOf("/"))])),
  });
  return idleClient({ chroot: "/app", get, getAcl: () => world.zk.getAcl("/") });
}

test.each([
  ["covers both paths", [rule("/app")], [rule("/app")], []],
  ["has an equal at the new path", [rule("/app/a/x")], [rule("/app/b", "write=ann"), rule("/app/b/x")], []],
  ["has an equal only at a sibling", [rule("/app/a/xy")], [rule("/app/b/x")], [true]],
  ["has an equal only for a part", [rule("/app/a")], [rule("/app/b/x")], [true]],
  [
    "is replaced by another restriction",
    [rule("/app/a")],
    [rule("/app", "write=bob"), rule("/app/b", "read=bob")],
    [false],
  ],
  [
    "follows one that only restricts writes",
    [rule("/app/a", "write=ann"), rule("/app/a/x")],
    [],
    [true, true],
  ],
  [
    "leaves writes to another restriction",
    [rule("/app/a", "write=ann")],
    [rule("/app/b", "write=bob")],
    [false],
  ],
])("a move from under a rule that %s", async (_, before, after, exposures) => {
  const lost = await lostPolicies(clientWith({ "/a": before, "/b": after }), "/a", "/b");
  expect(lost.map(({ exposes }) => exposes)).toEqual(exposures);
  if (exposures.some(Boolean)) expect(() => rejectExposure(lost)).toThrow("restricted data");
  else rejectExposure(lost);
});

test("each rule that denies writes is compared with each path, also below a chroot", async () => {
  const client = clientWith({
    "/a": [rule("/app/a"), rule("/app/a/x", "write=ann"), rule("/app/a/y", "write=ann")],
  });
  await checkRules(client, "delete", "/a", () => ["/a", "/a/xy"]);
  await expect(checkRules(client, "delete", "/a", () => ["/a", "/a/y/z"])).rejects.toMatchObject({
    code: "NOAUTH",
    path: "/a/y/z",
  });
});

test("an import names the new znodes outside a rule that hides one of its deleted znodes", async () => {
  const client = clientWith({
    "/a": [rule("/app/a/other"), rule("/app/a/old", "write=ann"), rule("/app/a/x")],
  });
  const created = [{ path: "/a/x/new" }, { path: "/a/xy" }];
  expect(
    await lostRestrictions(client, { root: "/a", deleted: ["/a/old", "/a/x/old"], created, identities: [] }),
  ).toEqual([expect.stringContaining("in /app/a/x, but does not cover the new /a/xy.")]);
});

test("an import names all new znodes that are more open than any deleted one", async () => {
  const root = await world.plant("/open", "/x", "/y");
  for (const name of ["x", "y"]) await world.protect(`${root}/${name}`, "r");
  const deleted = ["open", "gone", "x", "y"].map((name) => `${root}/${name}`);
  const created = [{ path: "/closed", acl: ["world:anyone:r"] }, { path: "/a" }, { path: "/b" }];
  expect(await lostRestrictions(world.zk, { root, deleted, created, identities: [] })).toEqual([
    expect.stringContaining(`new /a, /b allows more than that of the deleted ${root}/x, ${root}/y.`),
  ]);
});

test("a new znode is compared with its nearest existing ancestor", () => {
  const stored = new Map([
    ["/a", ANN],
    ["/a/open", OPEN],
  ]);
  const znodes = ["/elsewhere", "/a/new/deep", "/a/open/new"].map((path) => ({ path }));
  expect(excessAccess(znodes, stored, OPEN, [])).toEqual({ tooOpen: [], exposed: ["/a/new/deep"] });
});

test.each([
  [["sasl:bob", "digest:ann:x"], "/open"],
  [["sasl:bob"], "/ann, /open"],
  [undefined, "/open"],
])("with the identities %j, an auth ACL is stricter than that of %s", (identities, paths) => {
  const stored = new Map([
    ["/ann", ANN],
    ["/open", OPEN],
  ]);
  const { tooOpen } = excessAccess(
    [{ path: "/ann" }, { path: "/open" }],
    stored,
    ["auth::cdrwa"],
    identities,
  );
  expect(tooOpen.join(", ")).toBe(paths);
});

test("a default ACL is compared by the caller's identities, or else by its public entries", () => {
  const acl = ["auth::cdrwa"];
  const below = (identity: string) =>
    excessAccess([{ path: "/a/b", acl }], new Map([["/a", ANN]]), acl, [identity]).exposed.length;
  expect(["digest:ann:x", "digest:bob:x"].map(below)).toEqual([0, 1]);
  const existing = (entry: string) =>
    excessAccess([{ path: "/a" }], new Map([["/a", [entry]]]), acl, undefined).tooOpen.length;
  expect(["world:anyone:r", "ip:192.0.2.1:r", "sasl:bob:r"].map(existing)).toEqual([1, 1, 0]);
});

test.each([
  ["/app", null],
  ["", { numChildren: 1 }],
])(
  "with the chroot %j and the rules %j, an Apache server cannot tell what a move loses",
  async (chroot, rules) => {
    const client = { chroot, get: () => world.zk.get("/missing"), exists: async () => rules };
    expect(await lostPolicies(idleClient(client), "/a", "/b")).toEqual([
      { warning: expect.stringContaining("cannot report"), exposes: false },
    ]);
  },
);
