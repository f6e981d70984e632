import { expect, test } from "vitest";
import { lockouts } from "../../../src/monitor/rule-review.ts";
import type { RuleStatus } from "../../../src/protocol/rules.ts";

function stored(id: string, rule: string, fields: Partial<RuleStatus> = {}): RuleStatus {
  return {
    id,
    rule: `subtree ${rule}`,
    effect: "restrict",
    znode: `/${id}`,
    count: 0,
    clients: [],
    ...fields,
  };
}

test.each([
  ["/t read=sasl:a", "/t read=sasl:b", "sasl:a of /t"],
  ["/t write=sasl:a write=sasl:b", "/t write=sasl:b", "sasl:a of /t"],
  ["/t write=sasl:a", "/t read=sasl:a write=sasl:b", "sasl:a of /t"],
  ["/t read=sasl:a", "/ write=nobody", "sasl:a of /t"],
  ["/t read=sasl:a", "/t/shared read=sasl:b", "sasl:a of /t/shared"],
  ["/t write=ip:10.0.0.0/8", "/t write=ip:10.0.0.7", "ip:10.0.0.0/8 of /t"],
  [`/t read=digest:a:${"A".repeat(27)}=`, "/t read=sasl:b", "digest:a:x of /t"],
  ["/t read=sasl:a", "/t read=sasl:a read=sasl:b", undefined],
  ["/t read=x509:a", "/t read=x509:CN=a", undefined],
  ["/t write=ip:10.0.0.7", "/ write=ip:10.0.0.0/8", undefined],
  ["/t read=sasl:a write=sasl:b", "/t write=sasl:b", undefined],
  ["/t read=sasl:a read=sasl:b", "/t/secret read=sasl:b", undefined],
  ["/t read=sasl:a", "/t/frozen write=nobody", undefined],
  ["/t read=sasl:a", "/t block", undefined],
  ["/t read=sasl:a", "/t requests=5", undefined],
  ["/t read=sasl:a", "/tt read=sasl:b", undefined],
])("beside %s, the rule %s locks out %s", (first, second, expected) => {
  const found = lockouts(`subtree ${second}`, [stored("1", first)]);
  expect(found.map((text) => text.replace(/^Rule 1 admits (.*), which .* out (of .*)\.$/, "$1 $2"))).toEqual(
    expected === undefined ? [] : [expected],
  );
});

test("a report-only rule and the replaced rule protect nobody", () => {
  const rules = [stored("1", "/t read=sasl:a", { reportOnly: true }), stored("2", "/t read=sasl:a")];
  expect(lockouts("subtree /t read=sasl:b", rules, "2")).toEqual([]);
});

test("a replacement is not blamed for clients that the old rule has locked out", () => {
  const rules = [stored("1", "/t read=sasl:a read=sasl:b"), stored("2", "/t/secret read=sasl:b")];
  expect(lockouts("subtree /t/secret read=sasl:b read=sasl:c", rules, "2")).toEqual([]);
  expect(lockouts("subtree /t read=sasl:a", rules, "1")).toEqual([expect.stringContaining("admits sasl:b")]);
});
