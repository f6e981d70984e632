import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { mergeReports, suggestRules } from "../../../../../src/actions/rules.ts";
import { ClientAccess } from "../../../../../src/core/access/rules/client-access.ts";
import { parseRule } from "../../../../../src/core/access/rules/rule.ts";
import { RuleSet } from "../../../../../src/core/access/rules/rule-set.ts";
import { SubtreeIndex } from "../../../../../src/core/access/rules/subtree-index.ts";
import { parseLimitRules } from "../../../../../src/core/pipeline/fairness/limit-rules.ts";
import { isInSubtree } from "../../../../../src/core/tree/subtree-counter.ts";
import { ruleAuthoritiesOf } from "../../../../../src/protocol/rule-authorities.ts";
import { NO_SESSION } from "../../../../../src/protocol/session-id.ts";
import { named } from "../../../../support/core/rule-fixture.ts";

describe("a rule", () => {
  it.each([
    ["subtree /a write=sasl:w", undefined, ["sasl:w"]],
    ["subtree /a read=sasl:r", ["sasl:r"], ["sasl:r"]],
    ["subtree /a read=sasl:r write=x509:CN=a%20b,O=c", ["sasl:r", "x509:CN=a b,O=c"], ["x509:CN=a b,O=c"]],
    ["subtree /a read=ip:10.0.0.0/8 write=nobody", ["ip:10.0.0.0/8"], []],
    ["subtree /a block", [], []],
  ])("%s has these readers and writers", (text, readers, writers) => {
    expect(parseRule(text)).toMatchObject({ effect: "restrict", readers, writers });
  });

  it("is shown without password hashes, also in an error", () => {
    expect(parseRule(`subtree /a write=${named("ann")}`).text).toBe("subtree /a write=digest:ann:x");
    expect(() => parseRule(`subtree a write=${named("ann")}`)).toThrow('write=digest:ann:x"');
  });

  it.each([
    ["subtree /a write=digest:ann", "another password"],
    ["subtree /a write=digest:ann:x", "another password"],
    ["subtree /a write=digest:ann:s3cr3t", "digest:USER:HASH"],
    ["subtree /a write=sasl:a,sasl:b", "a separate write="],
    ["subtree /a write=world:anyone", "or nobody"],
    ["subtree /a write=ip:example", "ip:ADDRESS"],
    ["subtree /a write=", "or nobody"],
    ["subtree /a write=sasl:a requests=1", "no other setting"],
    ["address * write=sasl:a", "must begin with subtree"],
    ["address * block requests=1", "no other setting"],
    ["session 17 block", "session id"],
  ])("%s is rejected", (text, reason) => {
    expect(() => parseRule(text)).toThrow(reason);
  });

  it("cannot block through the option of one server", () => {
    expect(() => parseLimitRules("address * block")).toThrow("menagerie rule add");
  });

  it.each([
    ["x509:kafka", "CN=kafka", true],
    ["x509:kafka", "kafka", true],
    ["x509:kafka", "CN=kafka,O=other", false],
    ["x509:CN=kafka", "CN=kafka2", false],
    ["sasl:kafka", "kafka", false],
  ])("that names %s admits the certificate of %s: %s", (client, id, may) => {
    const set = new RuleSet([parseRule(`subtree /k write=${client}`)], [], [], 0);
    expect(new ClientAccess(set, [{ scheme: "x509", id }], NO_SESSION, false).may("write", "/k/a")).toBe(may);
  });
});

it("the index of subtrees finds what a comparison with each finds", async () => {
  const path = fc
    .array(fc.constantFrom("a", "ab", "Aa", "BB"), { maxLength: 4 })
    .map((names) => `/${names.join("/")}`);
  await fc.assert(
    fc.property(fc.array(path), path, (tops, wanted) => {
      const index = new SubtreeIndex(tops.map((top) => [top, top]));
      const expected = [...new Set(tops)].filter((top) => isInSubtree(wanted, top));
      expect(index.find(wanted)).toEqual(expected);
      expect(index.findEncoded(Buffer.from(`xy${wanted}/a`), 2, wanted.length)).toEqual(expected);
    }),
  );
});

it("suggestions unite the members' writers, and leave out what is restricted or unknown", () => {
  const observed = [
    { subtree: "/a b", writers: ["sasl:b"] },
    { subtree: "/a b", writers: ["x509:CN=a;", "sasl:b"] },
    { subtree: "/many", writers: ["sasl:b"] },
    { subtree: "/many", writers: null },
    { subtree: "/done", writers: ["sasl:b"] },
    { subtree: "/zookeeper", writers: ["sasl:b"] },
  ];
  const done = {
    id: "1",
    znode: "",
    rule: "subtree /done block",
    effect: "restrict",
    count: 0,
    clients: [],
  } as const;
  expect(suggestRules(observed, [done]).map(({ rule }) => rule)).toEqual([
    "subtree /a%20b write=sasl:b write=x509:CN=a%3B",
    null,
  ]);
});

it("the members' counts are added up by client", () => {
  const report = (serverId: number, count: number) => {
    const client = {
      address: "a",
      identity: "",
      count,
      session: `0x${serverId}`,
      request: "",
      time: serverId,
    };
    return {
      serverId,
      expired: [],
      authorities: ruleAuthoritiesOf([]),
      warnings: [],
      rules: [{ id: "1", znode: "z", rule: "", count, clients: [client] }],
    };
  };
  expect(mergeReports([report(2, 3), report(1, 4)])).toMatchObject([
    { count: 7, clients: [{ count: 7, session: "0x2" }] },
  ]);
});

it("history= is a rule of its own, which restricts nothing", () => {
  const rule = parseRule("subtree /a history=sasl:ann history=x509:bob");
  expect(rule).toMatchObject({ effect: "history", historyReaders: ["sasl:ann", "x509:bob"] });
  expect([rule.readers, rule.writers]).toEqual([undefined, undefined]);
});

it.each([
  ["subtree /a read=sasl:ann history=sasl:ann", "add a second rule"],
  ["subtree /a history=sasl:ann requests=5", "add a second rule"],
  ["identity sasl:ann history=sasl:ann", "must begin with subtree"],
  ["subtree /a history=nobody", "admits nobody"],
  ["subtree /a history=digest:ann", "digest:USER:HASH"],
])("`%s` is refused", (text, problem) => {
  expect(() => parseRule(text)).toThrow(problem);
});
