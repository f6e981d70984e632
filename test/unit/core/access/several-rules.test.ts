import { expect, test } from "vitest";
import { RuleHits } from "../../../../src/core/access/rules/rule-hits.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { becomeAdministrator, storeRule } from "../../../support/core/rule-fixture.ts";

const idsOf = (user: string) => [
  { scheme: "ip", id: "192.0.2.1" },
  { scheme: "sasl", id: user },
];

function ruled() {
  const server = new CoreHarness();
  const admin = becomeAdministrator(server.connect());
  const accessOf = (user = "bob", holder = {}) =>
    server.machine.rules.accessOf(holder, idsOf(user), new Int64(1, 1));
  return { server, admin, accessOf };
}

test("rules expire one by one, also for a client whose access is cached", () => {
  const { server, admin, accessOf } = ruled();
  const { wallMs } = server.now;
  for (const ms of [20, 10, 30]) storeRule(admin, `subtree /${ms} block`, { expires: wallMs + ms });
  const holder = {};
  const hidden = [9, 1, 10, 10].map((ms) => {
    server.drift(ms);
    server.machine.at(server.now);
    return ["/10", "/20", "/30"].filter((path) => !accessOf("bob", holder).may("read", path));
  });
  expect(hidden).toEqual([["/10", "/20", "/30"], ["/20", "/30"], ["/30"], []]);
});

test("a cached access does not outlast a change of identity", () => {
  const { admin, accessOf } = ruled();
  storeRule(admin, "subtree /a write=sasl:bob");
  const holder = {};
  expect(["bob", "eve", "bob"].map((user) => accessOf(user, holder).may("write", "/a"))).toEqual([
    true,
    false,
    true,
  ]);
});

test("nested rules hide their outermost enforced subtree, since the oldest enforced rule", () => {
  const { server, admin, accessOf } = ruled();
  storeRule(admin, "subtree /t/a block", { reportOnly: true });
  storeRule(admin, "subtree /t/a/b/c block");
  const oldest = server.lastZxid;
  for (const path of ["/t/a/b", "/t/a/b", "/t/a/bc", "/tt"]) storeRule(admin, `subtree ${path} block`);
  expect(accessOf().hiddenBelow("/t")).toEqual(["/t/a/b", "/t/a/bc"]);
  expect(accessOf().hiddenSince("/t/a/b/c/d")).toBe(oldest);
});

test("a rule's hits name the 100 most recent clients, and end with the rule", () => {
  const { server, admin, accessOf } = ruled();
  for (const path of ["/a", "/b"]) storeRule(admin, `subtree ${path} block`);
  const [first, second] = server.machine.rules.current.rules;
  const hits = new RuleHits();
  for (let user = 0; user < 150; user++) {
    if (user % 60 === 0) hits.add(first!, accessOf("regular"), "read", "/a", 0);
    hits.add(first!, accessOf(`user${user}`), "read", "/a", 0);
  }
  hits.add(second!, accessOf(), "read", "/b", 0);
  hits.keepOnly([first!]);
  const { count, clients } = hits.of(first!);
  expect([count, clients.length, hits.of(second!).count]).toEqual([153, 100, 0]);
  expect(clients[0]).toMatchObject({ identity: "sasl:regular", count: 3 });
});
