import { expect, test } from "vitest";
import { Perms } from "../../../../src/core/auth/perms.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import * as wire from "../../../support/wire/requests.ts";

const { READ, WRITE, CREATE, DELETE, ADMIN, ALL } = Perms;

/** Each request, and the permissions on `/a` of which it needs one. */
const NEEDS: readonly [wire.WireRequest, number][] = [
  [wire.getData("/a"), READ],
  [wire.getChildren("/a"), READ],
  [wire.getChildren2("/a"), READ],
  [wire.getAllChildrenNumber("/a"), READ],
  [wire.getAcl("/a"), READ | ADMIN],
  [wire.setData("/a"), WRITE],
  [wire.create("/a/new"), CREATE],
  [wire.remove("/a/missing"), DELETE],
  [wire.setAcl("/a"), ADMIN],
];

test.each<[string, (acl: wire.WireAcl[]) => wire.WireRequest[]]>([
  ["a create", (acl) => [wire.create("/a", { acl })]],
  ["a setACL", (acl) => [wire.create("/a"), wire.setAcl("/a", acl)]],
  ["a replacement", (acl) => [wire.create("/a"), wire.multi(wire.remove("/a"), wire.create("/a", { acl }))]],
  [
    "a create before a failed replacement",
    (acl) => [
      wire.create("/a", { acl }),
      wire.multi(wire.remove("/a"), wire.create("/a"), wire.check("/missing")),
    ],
  ],
])("each request needs its permission in the ACL of %s, even before that is committed", (_, setUp) => {
  for (const perms of [READ, WRITE, CREATE, DELETE, ADMIN].flatMap((one) => [one, ALL - one]))
    for (const isCommitted of [true, false]) {
      const harness = new CoreHarness();
      const client = harness.connect();
      harness.autoPersist = isCommitted;
      const requests = [...setUp([wire.acl(perms, "world", "anyone")]), ...NEEDS.map(([request]) => request)];
      for (const { op, body } of requests) client.request(op, body);
      harness.persist();
      const denied = requests.filter(() => client.reply().err === ErrorCode.NOAUTH).map(({ label }) => label);
      expect(denied, `permissions ${perms}`).toEqual(
        NEEDS.flatMap(([{ label }, needed]) => (needed & perms ? [] : label)),
      );
    }
});
