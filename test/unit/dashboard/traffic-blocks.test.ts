import { expect, test } from "vitest";
import { parseRule } from "../../../src/core/access/rules/rule.ts";
import { alsoBlocked, blocksOf } from "../../../src/dashboard/traffic-blocks.ts";
import type { RuleStatus } from "../../../src/protocol/rules.ts";

const BATCH = { session: "0x1f", address: "10.0.0.7", identity: "x509:CN=a,O=b,sasl:batch" };

test.each<[string, Partial<RuleStatus>, object, boolean]>([
  ["session 0x1F", {}, {}, true],
  ["session 0x1f", {}, { session: undefined }, false],
  ["identity sasl:batch", {}, {}, true],
  ["identity x509:CN=a,O=b", {}, {}, true],
  ["identity x509:a", {}, {}, false],
  ["identity *", {}, {}, true],
  ["identity *", {}, { identity: "" }, false],
  ["address 10.0.0.0/8", {}, {}, true],
  ["address 10.0.0.8", {}, {}, false],
  ["address *", { reportOnly: true }, {}, false],
  ["address *", {}, { identity: "digest:root" }, false],
])("whether a block of %s with %j applies to a client with %j: %s", (selector, fields, client, isBlocked) => {
  const rule = `${selector} block`;
  const rules: RuleStatus[] = [
    { id: "3", rule, effect: "block", znode: "/r", count: 0, clients: [], ...fields },
  ];
  const blocks = blocksOf([{ ...BATCH, ...client }], {
    rules,
    authorities: { exempt: ["digest:root"], managers: [] },
  });
  expect(Object.values(blocks!).flat()).toEqual(isBlocked ? [{ id: "3", rule }] : []);
});

test.each([
  ["address 10.0.0.7", "", ["10.0.0.7 digest:a\\nb", "10.0.0.7 sasl:batch"]],
  ["identity sasl:batch", "sasl:batch", ["10.0.0.8 sasl:batch"]],
])("a block of %s for the row %j also covers %j", (selector, identity, expected) => {
  const clients = [
    ...["", "sasl:batch", "digest:root", "digest:a\nb"].map((each) => ({
      address: "10.0.0.7",
      identity: each,
    })),
    { address: "10.0.0.8", identity: "sasl:batch" },
  ];
  const authorities = { exempt: ["digest:root"], managers: [] };
  const row = { address: "10.0.0.7", identity };
  const others = (missing: string[]) =>
    alsoBlocked(parseRule(`${selector} block`), row, { clients, missing }, authorities);
  expect(others([])).toEqual(expected);
  expect(others(["Server 2"])).toEqual([...expected, "Any such client of Server 2"]);
});
