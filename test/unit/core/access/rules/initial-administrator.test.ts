import { expect, it } from "vitest";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { buffer, int, ustring } from "../../../../../src/protocol/record.ts";
import { bytes, zk } from "../../../../support/core/core-client.ts";
import { CoreHarness, encode, OPEN_ACL } from "../../../../support/core/core-harness.ts";
import { becomeAdministrator, logIn } from "../../../../support/core/rule-fixture.ts";

const server = { initialAdministrator: "CN=admin", auth: { x509Enabled: true } };

it("restricts the ACL of / with the first txn, and only once", () => {
  const harness = new CoreHarness({ server });
  expect(zk.setAcl(harness.connect(), "/", OPEN_ACL)).toBe(ErrorCode.NOAUTH);
  expect(harness.txns()[0]!.body).toMatchObject({
    type: OpCode.setACL,
    path: "/",
    acl: [{ perms: 31, id: { id: "CN=admin" } }, { perms: 15 }],
  });
  expect(harness.restart().log).toEqual([]);
  expect(harness.digestMismatches).toEqual([]);
});

it("leaves an ACL that somebody has set, even an open one", () => {
  const harness = new CoreHarness();
  zk.setAcl(harness.connect(), "/", OPEN_ACL);
  expect(harness.restart({ server }).log).toEqual([]);
});

it("reports a subject that nobody could log in as, and locks nobody out", () => {
  const harness = new CoreHarness({ server: { ...server, auth: { x509Enabled: false } } });
  expect(harness.eventsOf("initialAdministrator")).toMatchObject([{ isValid: false }]);
  expect(harness.log).toEqual([]);
});

it.each([
  [server, ErrorCode.NOAUTH],
  [{}, ErrorCode.OK],
])("with %j, another client's change of a quota gives %i", (options, expected) => {
  const harness = new CoreHarness();
  becomeAdministrator(harness.connect());
  const restarted = harness.restart({ server: options });
  const [admin, team] = [logIn(restarted.connect(), "root"), restarted.connect()];
  const [top, limits] = ["/zookeeper/quota/a", "/zookeeper/quota/a/zookeeper_limits"];
  for (const path of [top, limits]) zk.created(admin, path);
  expect([
    team.call(OpCode.create, zk.createBody("/zookeeper/quota/b")).err,
    team.call(OpCode.setData, encode(ustring, limits, buffer, bytes("count=9"), int, -1)).err,
    zk.setAcl(team, "/zookeeper/quota", OPEN_ACL),
    team.call(OpCode.delete, encode(ustring, limits, int, -1)).err,
    team.call(OpCode.removeRecursive, encode(ustring, top, int, 10)).err,
  ]).toEqual(Array(5).fill(expected));
});
