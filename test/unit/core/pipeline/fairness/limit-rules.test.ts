// How the rules of limits are parsed, replaced and reported.
import { describe, expect, it, vi } from "vitest";
import { LIMIT_RULES_MAX, parseLimitRules } from "../../../../../src/core/pipeline/fairness/limit-rules.ts";
import { limitedServer, lookups, reads } from "../../../../support/core/limited-server.ts";
import { becomeAdministrator, reportOf, storeRule } from "../../../../support/core/rule-fixture.ts";

describe("the rules", () => {
  it("may have escapes in names, and blank rules between them", () => {
    expect(parseLimitRules(" ; identity x509:CN=a%20b  bytes=5\nsubtree / watches=0;")).toMatchObject([
      { name: "x509:CN=a b", max: { bytes: 5, requests: Number.POSITIVE_INFINITY } },
      { name: "/", max: { watches: 0 }, text: "subtree / watches=0" },
    ]);
  });

  it.each([
    ["user ann requests=1", "must begin with"],
    ["identity ann requests=1", "digest:USER"],
    ["address example requests=1", "an IP address"],
    ["subtree app/ requests=1", "needs a path"],
    ["subtree /100% requests=1", "%25"],
    ["address *", "has no limit"],
    ["address * requests=1k", "whole numbers"],
    ["address * requests=0", "the lowest is 1"],
    ["address * bytes=1 bytes=2", "bytes twice"],
    ["address * bytes=1;".repeat(101), "at most 100"],
  ])("are rejected with a reason (%#)", (text, reason) => {
    expect(() => parseLimitRules(text)).toThrow(reason);
  });
});

it("the top lists learn which rule has delayed which connection, and when", () => {
  const { harness } = limitedServer("address * requests=1");
  const client = harness.connect();
  const limited = vi.fn();
  harness.machine.stats.usage = { served() {}, failed() {}, limited };
  reads(client, 2);
  expect(limited.mock.calls.map(([{ id }, rule, nowMs]) => [id, rule, nowMs])).toEqual([
    [client.id, "address * requests=1", harness.now.elapsedMs],
  ]);
});

it("the error for a rule that is no limit quotes only its start", () => {
  expect(() => parseLimitRules(`subtree /${"a".repeat(900)} block`)).toThrow(
    /^the rule ".{200}" is no limit; add it with `menagerie rule add`$/,
  );
});

it.each(["address *", "subtree /"])(
  "a changed rule for %s replaces the old one for a connected client",
  (scope) => {
    const { harness, limit } = limitedServer(`${scope} requests=2`);
    const client = harness.connect();
    expect(lookups(client, 2)).toBe(2);
    limit(`${scope} requests=5`);
    expect(lookups(client, 9)).toBe(5);
  },
);

it("a waiting request is judged by the new rule", () => {
  const { harness, limit } = limitedServer("address * watches=0");
  const client = harness.connect();
  expect(lookups(client, 1, "/", true)).toBe(0);
  limit("address * watches=1");
  harness.advance(20);
  expect(client.frames).toHaveLength(1);
});

it("a new rule counts the watches of a client that stays silent", () => {
  const { harness, limit } = limitedServer("");
  const silent = harness.connect();
  const client = harness.connect();
  lookups(silent, 1, "/a", true);
  limit("address * watches=1");
  expect(lookups(client, 1, "/b", true)).toBe(0);
});

it.each(["delays", "would delay"])("a stored limit names the client and the request that it %s", (kind) => {
  const { harness } = limitedServer("");
  const admin = becomeAdministrator(harness.connect());
  storeRule(admin, "address * requests=1", { reportOnly: kind !== "delays" });
  lookups(harness.connect(), 2, "/a");
  expect(reportOf(admin).rules).toMatchObject([{ count: 1, clients: [{ request: "exists /a" }] }]);
});

it("the most rules that are allowed can be parsed", () => {
  expect(parseLimitRules("identity * bytes=1;".repeat(LIMIT_RULES_MAX))).toHaveLength(LIMIT_RULES_MAX);
});

it("a rule for an ip identity points to the scope for addresses, and its error quotes only its start", () => {
  expect(() => parseLimitRules(`identity ip:${"1".repeat(900)} bytes=1`)).toThrow(
    /^.{200,220} names an address/,
  );
});
