// The clean-up judges the applied tree, but its deletion is ordered behind the writes that are in flight.
import { expect, test } from "vitest";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { RULES_PATH } from "../../../../src/protocol/rules.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { ADMIN_ACL, becomeAdministrator, ruleData } from "../../../support/core/rule-fixture.ts";
import * as wire from "../../../support/wire/requests.ts";

const { OK, NONODE } = ErrorCode;
const CHECK_INTERVAL_MS = 1000;
const CONTAINER = wire.create("/n", { op: 19, flags: 4 });
const TTL = wire.create("/n", { op: 21, flags: 5, ttl: 100n });
const CHILD = [wire.create("/n/child"), wire.remove("/n/child")];
const EMPTIED = [CONTAINER, ...CHILD];
const REMOVE = wire.remove("/n");

function start() {
  const containers = { containerCheckIntervalMs: CHECK_INTERVAL_MS };
  const harness = new CoreHarness({ server: { hasExtendedTypes: true, containers } });
  const client = becomeAdministrator(harness.connect());
  /** Lets the first check run while these writes are in flight, and then commits them. */
  const checkBehind = (writes: readonly wire.WireRequest[]): void => {
    harness.advance(CHECK_INTERVAL_MS - 1);
    harness.autoPersist = false;
    for (const { op, body } of writes) client.request(op, body);
    harness.advance(1);
    expect(harness.unpersisted, "the writes and the clean-up's request").toBe(writes.length + 1);
    harness.autoPersist = true;
    harness.settle();
    for (const _ of writes) expect(client.reply().err).toBe(OK);
  };
  return { harness, client, checkBehind };
}

test.each([
  ["a TTL znode that is renewed", [TTL], [wire.setData("/n")], OK, NONODE],
  ["a TTL znode that is created again", [TTL], [REMOVE, TTL], OK, NONODE],
  ["a TTL znode that becomes persistent", [TTL], [REMOVE, wire.create("/n")], OK, OK],
  ["a TTL znode that gets an ACL", [TTL], [wire.setAcl("/n")], NONODE, NONODE],
  ["a container that is written", EMPTIED, [wire.setData("/n")], OK, NONODE],
  ["a container that is created again", EMPTIED, [REMOVE, CONTAINER], OK, OK],
  ["a container that becomes persistent", EMPTIED, [wire.multi(REMOVE, wire.create("/n"))], OK, OK],
  ["a container that becomes ephemeral", EMPTIED, [REMOVE, wire.create("/n", { flags: 1 })], OK, OK],
  ["a container that gets a child", EMPTIED, [CHILD[0]!], OK, OK],
  ["a container that is emptied again", EMPTIED, CHILD, NONODE, NONODE],
])("the clean-up of %s at the same time", (_, committed, inFlight, afterCheck, afterNextCheck) => {
  const { harness, client, checkBehind } = start();
  for (const { op, body } of committed) expect(client.call(op, body).err).toBe(OK);
  checkBehind(inFlight);
  expect(zk.exists(client, "/n")).toBe(afterCheck);
  harness.advance(CHECK_INTERVAL_MS);
  expect(zk.exists(client, "/n")).toBe(afterNextCheck);
  expect(harness.digestMismatches).toEqual([]);
});

test("the clean-up of an expired rule keeps a rule that replaces it at the same time", () => {
  const { harness, client, checkBehind } = start();
  const path = `${RULES_PATH}/rule-0000000007`;
  const expiring = ruleData("subtree /a block", { expires: harness.now.wallMs + CHECK_INTERVAL_MS });
  zk.created(client, path, { data: expiring, acl: ADMIN_ACL });
  const lasting = { data: Buffer.from(ruleData("subtree /a block")), acl: [wire.acl(31, "auth", "")] };
  checkBehind([wire.remove(path), wire.create(path, lasting)]);
  expect(zk.exists(client, path)).toBe(OK);
});
