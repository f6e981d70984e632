import { expect, test } from "vitest";
import { ancestorAclsOf, LastAcls } from "../../../../src/core/access/historical-acls.ts";
import { ReadPolicy } from "../../../../src/core/access/read-policy.ts";
import { isRedactionPath, markerOf, REDACTIONS_PATH } from "../../../../src/core/access/redactions.ts";
import { Perms } from "../../../../src/core/auth/perms.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, OPEN_ACL } from "../../../support/core/core-harness.ts";
import { submit } from "../../../support/core/random-writes.ts";
import { ADMIN_ACL, becomeAdministrator, reportOf, storeRule } from "../../../support/core/rule-fixture.ts";
import * as wire from "../../../support/wire/requests.ts";

function start() {
  const harness = new CoreHarness();
  const admin = becomeAdministrator(harness.connect());
  return { harness, admin, policy: new ReadPolicy(() => harness.machine, [{ scheme: "sasl", id: "bob" }]) };
}

test("the requested permission is checked against the rules, the earlier ACL and the present one", () => {
  const { admin, policy } = start();
  storeRule(admin, "subtree /ruled write=nobody");
  zk.created(admin, "/now", { acl: [{ ...OPEN_ACL[0]!, perms: Perms.READ }] });
  const readOnly = zk.getAcl(admin, "/now").acl;
  for (const [path, acl] of [
    ["/ruled", null],
    ["/now", null],
    ["/then", readOnly],
  ] as const)
    expect(
      [Perms.READ, Perms.WRITE].map((perms) => policy.allowsThenAndNow(path, acl, perms)),
      path,
    ).toEqual([true, false]);
});

test("history is hidden through the last locking ACL of any znode that has had the path", () => {
  const { policy } = start();
  const later = new LastAcls();
  for (const [zxid, version, acl] of [
    [5, 1, ADMIN_ACL],
    [7, 1, ADMIN_ACL],
    [9, 3, OPEN_ACL],
    [10, 4, ADMIN_ACL],
    [11, 5, OPEN_ACL],
  ] as const)
    later.add({ path: "/a", zxid: zxid as Zxid, version, acl });
  expect([6, 7, 8].map((zxid) => policy.mayRead("/a", null, zxid as Zxid, later))).toEqual([
    false,
    false,
    true,
  ]);
});

test("the restricting ancestors of a path are listed with the lengths of their paths", () => {
  const { admin, harness } = start();
  for (const path of ["/a", "/a/b", "/a/b/c"]) zk.created(admin, path);
  for (const path of ["/", "/a/b", "/a/b/c"]) zk.setAcl(admin, path, ADMIN_ACL);
  expect(
    ["/", "/a/b/c", "/x/a/b/c"].map((path) =>
      ancestorAclsOf(harness.machine.database.tree, path).map(({ pathLength }) => pathLength),
    ),
  ).toEqual([[], [1, 4], [1]]);
});

test.each(["identity sasl:bob block", "subtree /a block"])("a request counts once against %s", (rule) => {
  const { admin, policy } = start();
  storeRule(admin, rule);
  policy.countRequest("feed", "/a");
  expect(reportOf(admin).rules).toMatchObject([{ count: 1 }]);
});

test.each(["/a", "/a%2Fb", "/%25%"])("a redaction of %s spares the value that its own txn writes", (path) => {
  const { admin, policy, harness } = start();
  submit(
    admin,
    wire.create(REDACTIONS_PATH, { data: null }),
    wire.create(path),
    wire.multi(wire.setData(path), wire.create(markerOf(path), { data: null })),
    wire.setData(path),
  );
  expect([2, 1, 0].map((ago) => policy.isRedacted(path, (harness.lastZxid - ago) as Zxid))).toEqual([
    true,
    false,
    false,
  ]);
});

test("a sibling whose name begins like that of the redactions is an ordinary znode", () => {
  expect(["", "/x", "-old"].map((end) => isRedactionPath(REDACTIONS_PATH + end))).toEqual([
    true,
    true,
    false,
  ]);
});
