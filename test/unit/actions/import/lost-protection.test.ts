import { expect, test } from "vitest";
import { OPEN, tooOpenFor } from "../../../../src/actions/import/import-access.ts";
import { lostPolicies } from "../../../../src/actions/move-policies.ts";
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
  ["covers both paths", [rule("/app")], [rule("/app")], 0],
  ["has an equal at the new path", [rule("/app/a/x")], [rule("/app/b", "write=ann"), rule("/app/b/x")], 0],
  ["has an equal only at a sibling", [rule("/app/a/xy")], [rule("/app/b/x")], 1],
  ["has an equal only for a part", [rule("/app/a")], [rule("/app/b/x")], 1],
  ["is replaced by another restriction", [rule("/app/a")], [rule("/app/b", "read=bob")], 1],
  ["follows one that only restricts writes", [rule("/app/a", "write=ann"), rule("/app/a/x")], [], 2],
])("the warnings of a move from under a rule that %s", async (_, before, after, count) => {
  expect(await lostPolicies(clientWith({ "/a": before, "/b": after }), "/a", "/b")).toHaveLength(count);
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

test.each([
  [["sasl:bob", "digest:ann:x"], "/open"],
  [["sasl:bob"], "/ann, /open"],
  [undefined, "/open"],
])("with the identities %j, an auth ACL is stricter than that of %s", (identities, paths) => {
  const stored = new Map([
    ["/ann", ANN],
    ["/open", OPEN],
  ]);
  expect(tooOpenFor(["auth::cdrwa"], stored, identities).join(", ")).toBe(paths);
});

test("without the caller's identities, an auth ACL is compared with the public entries", () => {
  const count = (entry: string) => tooOpenFor(["auth::cdrwa"], [["/a", [entry]]], undefined).length;
  expect(["world:anyone:r", "ip:192.0.2.1:r", "sasl:bob:r"].map(count)).toEqual([1, 1, 0]);
});

test.each([
  ["/app", null],
  ["", { numChildren: 1 }],
])(
  "with the chroot %j and the rules %j, an Apache server cannot tell what a move loses",
  async (chroot, rules) => {
    const client = { chroot, get: () => world.zk.get("/missing"), exists: async () => rules };
    expect(await lostPolicies(idleClient(client), "/a", "/b")).toEqual([
      expect.stringContaining("cannot report"),
    ]);
  },
);
