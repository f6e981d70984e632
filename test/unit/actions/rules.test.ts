import { assert, describe, expect, test, vi } from "vitest";
import {
  addRule,
  currentRules,
  enforceRule,
  mergeReports,
  readWriters,
  removeRules,
  ruleWarnings,
  suggestRules,
} from "../../../src/actions/rules.ts";
import type { Client } from "../../../src/client/client.ts";
import { CREATOR_ACL, parseAcl, READ_ACL } from "../../../src/client/index.ts";
import type { WriteOp } from "../../../src/client/operations.ts";
import type { ErrorName } from "../../../src/protocol/error-code.ts";
import { ruleAuthoritiesOf } from "../../../src/protocol/rule-authorities.ts";
import type { RuleStatus, RulesReport } from "../../../src/protocol/rules.ts";
import { RULES_PATH, STORED_RULE_BYTES_MAX, STORED_RULES_MAX } from "../../../src/protocol/rules.ts";
import { LOST, lose } from "../../support/clients/action-world.ts";
import { idleClient } from "../../support/clients/idle-client.ts";
import { keeperError } from "../../support/clients/replies.ts";
import type { Overrides } from "../../support/override.ts";

const rejecting = (code: ErrorName) => () => Promise.reject(keeperError(code));
const stored = (id: number, fields: Partial<RuleStatus> = {}): RuleStatus => ({
  id: String(id),
  znode: `${RULES_PATH}/rule-${id}`,
  rule: "block",
  count: 0,
  clients: [],
  ...fields,
});
const ANN = parseAcl("digest:ann:hash:cdrwa");

/** A server whose report has these rules, and whose `/` names ann as its administrator. */
function serverWith(rules: object[], calls: object = {}) {
  const report = { rules, expired: ["/expired"] };
  return {
    sync: vi.fn(async () => {}),
    get: async () => ({ data: Buffer.from(JSON.stringify(report)) }),
    whoAmI: async () => [
      { scheme: "ip", user: "192.0.2.1" },
      { scheme: "digest", user: "ann" },
    ],
    getAcl: async () => ({ acl: [...ANN, ...parseAcl("world:anyone:cdrwa,ip:192.0.2.2:r")] }),
    exists: async () => null,
    create: vi.fn(async () => {}),
    setAcl: vi.fn(async () => {}),
    delete: vi.fn(async () => {}),
    multi: vi.fn(async (_operations: readonly WriteOp[]) => [{ path: `${RULES_PATH}/rule-0000000012` }]),
    ...calls,
  };
}
const add = (server: Overrides<Client>, rule = "block") => addRule(idleClient(server), { rule });
const failure = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });

test.each<[object, object]>([
  [{ get: rejecting("NONODE") }, failure("UNIMPLEMENTED", "does not know rules")],
  [{ sync: rejecting("NOAUTH"), get: rejecting("NOAUTH") }, failure("NOAUTH", "Only an administrator")],
  [{ sync: lose }, LOST],
  [{ get: lose }, LOST],
])("a report that cannot be read is explained (%#)", async (calls, error) => {
  await expect(currentRules(idleClient(serverWith([], calls)))).rejects.toMatchObject(error);
});

test("the writers have a report of their own", async () => {
  const get = async (path: string) => ({ data: Buffer.from(JSON.stringify([path])) });
  expect(await readWriters(idleClient({ get }))).toEqual([`${RULES_PATH}/writers`]);
});

describe("a new rule", () => {
  test("names its author, belongs to the administrators, and removes expired rules", async () => {
    const server = serverWith([]);
    expect(await add(server)).toBe("12");
    const data = new TextEncoder().encode('{"rule":"block","by":"digest:ann"}');
    expect(server.multi.mock.calls).toMatchObject([[[{ data, acl: ANN, mode: "persistent-sequential" }]]]);
    expect(server.create.mock.calls).toEqual([[RULES_PATH, { acl: [...ANN, ...READ_ACL] }]]);
    expect(server.delete.mock.calls).toEqual([["/expired"]]);
  });

  test("renews the ACL of the list, which is its author's if / names no administrator", async () => {
    const server = serverWith([], {
      exists: async () => ({}),
      getAcl: async () => ({ acl: [] }),
    });
    await add(server);
    expect(server.setAcl.mock.calls).toEqual([[RULES_PATH, [...CREATOR_ACL, ...READ_ACL]]]);
  });

  test("tolerates another administrator's work, but no other failure", async () => {
    expect(await add(serverWith([], { create: rejecting("NODEEXISTS"), delete: rejecting("NONODE") }))).toBe(
      "12",
    );
    await expect(add(serverWith([], { delete: lose }))).rejects.toBe(LOST);
    await expect(add(serverWith([], { multi: rejecting("NOAUTH") }))).rejects.toMatchObject(
      failure("NOAUTH", "The leader is an Apache"),
    );
  });

  test("may reach the limits, but not exceed them", async () => {
    const longest = "x".repeat(STORED_RULE_BYTES_MAX - '{"rule":"","by":"digest:ann"}'.length);
    const full = Array.from({ length: STORED_RULES_MAX }, (_, id) => stored(id, { reportOnly: true }));
    expect(await add(serverWith([...full.slice(1), { znode: null }]), longest)).toBe("12");
    await expect(add(serverWith([]), `${longest}x`)).rejects.toMatchObject(
      failure("BADARGUMENTS", "4096 bytes"),
    );
    await expect(add(serverWith(full))).rejects.toMatchObject(failure("BADARGUMENTS", "200 rules"));
    expect(await enforceRule(idleClient(serverWith(full)), "3")).toBe("12");
  });
});

test("an enforced rule replaces the report-only one in one txn, with its hashes, expiry and comment", async () => {
  const server = serverWith([
    stored(1, { reportOnly: true, source: "block hash", expires: 5, comment: "c" }),
    stored(2),
  ]);
  await enforceRule(idleClient(server), "1");
  const [remove, create] = server.multi.mock.calls[0]![0];
  expect(remove).toMatchObject({ type: "delete", path: stored(1).znode });
  assert(create?.type === "create");
  expect(JSON.parse(Buffer.from(create.data!).toString())).toEqual({
    rule: "block hash",
    expires: 5,
    comment: "c",
    by: "digest:ann",
  });
  await expect(enforceRule(idleClient(server), "2")).rejects.toMatchObject(
    failure("BADARGUMENTS", "not in report-only"),
  );
});

test("rules are removed together, or not at all", async () => {
  const server = serverWith([stored(1), stored(2), stored(3, { znode: null })]);
  const remove = (...ids: string[]) => removeRules(idleClient(server), ids);
  await expect(remove("1", "4")).rejects.toMatchObject(failure("NONODE", "no rule 4"));
  await expect(remove("1", "3")).rejects.toMatchObject(failure("BADARGUMENTS", "clientLimits"));
  expect(await remove("1", "2", "1")).toEqual([stored(1), stored(2)]);
  expect(server.multi.mock.calls).toMatchObject([[[{ path: stored(1).znode }, { path: stored(2).znode }]]]);
});

test("the members' counts are added up, with each client's latest request", () => {
  const client = (address: string, count: number, time: number) => ({
    address,
    identity: "",
    session: "",
    request: "",
    count,
    time,
  });
  const local = stored(9, { znode: null });
  const reports = [
    { serverId: 1, rules: [stored(1, { count: 3, clients: [client("a", 1, 1), client("b", 2, 9)] })] },
    { serverId: 2, rules: [stored(1, { count: 4, clients: [client("b", 4, 5)] }), stored(2), local] },
  ];
  expect(
    mergeReports(
      reports.map((report) => ({ ...reportOf([]), ...report, authorities: ruleAuthoritiesOf([]) })),
    ),
  ).toEqual([
    stored(1, { count: 7, clients: [client("b", 6, 9), client("a", 1, 1)] }),
    { ...local, serverId: 2 },
  ]);
});

test("a rule is suggested for each subtree that has none, unless it has too many writers", () => {
  const observed = Object.entries({
    "/c": null,
    "/b": ["sasl:b"],
    "/a": ["sasl:z"],
    "/kept": [],
    "/zookeeper": [],
  })
    .map(([subtree, writers]) => ({ subtree, writers }))
    .concat({ subtree: "/a", writers: ["ip:192.0.2.1"] });
  expect(suggestRules(observed, [stored(1, { effect: "restrict", rule: "subtree /kept write=x" })])).toEqual([
    {
      subtree: "/a",
      rule: "subtree /a write=ip:192.0.2.1 write=sasl:z",
      note: expect.stringContaining("by their address"),
    },
    { subtree: "/b", rule: "subtree /b write=sasl:b", note: null },
    { subtree: "/c", rule: null, note: "too many clients write in it" },
  ]);
});

const reportOf = (rules: RuleStatus[], warnings: string[] = []): RulesReport => ({
  serverId: 1,
  authorities: { exempt: [], managers: [] },
  rules,
  expired: [],
  warnings,
});

test.each([
  [true, true],
  [true, false],
  [false, true],
])("a rule is unmatched only if it is on every member: %s, %s", (first, second) => {
  const reports = [first, second].map((selectsNothing) =>
    reportOf([stored(1, { selectsNothing: selectsNothing || undefined }), stored(2, { rule: "other" })]),
  );
  expect(ruleWarnings(reports, "1")).toHaveLength(first && second ? 1 : 0);
  expect(mergeReports(reports)[0]!.selectsNothing ?? false).toBe(first && second);
});

test("the warnings are those of all members, and name the restrictions above and below a rule", () => {
  const rules = ["/a/b", "/a", "/a/bc", "/a/b/c/d"].map((path, id) =>
    stored(id, { effect: "restrict", rule: `subtree ${path} write=sasl:ann` }),
  );
  expect(ruleWarnings([reportOf(rules, ["x"]), reportOf(rules, ["x", "y"])], "0")).toEqual([
    "x",
    "y",
    expect.stringContaining("Rule 1 "),
    expect.stringContaining("Rule 3 "),
  ]);
});

test.each([
  ["restrict", "/a", 0],
  ["restrict", "/ab", 1],
  ["restrict", "/a/b", 1],
  ["limit", "/a", 1],
] as const)("a rule to %s %s leaves %i suggestions for /a", (effect, top, count) => {
  expect(
    suggestRules(
      [{ subtree: "/a", writers: ["sasl:a"] }],
      [stored(1, { effect, rule: `subtree ${top} write=x` })],
    ),
  ).toHaveLength(count);
});

test("the identities at one address are counted separately", () => {
  const clients = ["ann", "bob"].map((identity) => ({
    address: "a",
    identity,
    session: "",
    request: "",
    count: 1,
    time: 1,
  }));
  expect(mergeReports([reportOf([stored(1, { clients })])])[0]!.clients).toEqual(clients);
});

test("a rule that repeats another in the same mode is pointed out", () => {
  const rules = [stored(0), stored(1, { reportOnly: true }), stored(2, { rule: "other" }), stored(3)];
  expect(ruleWarnings([reportOf(rules)], "3")).toEqual([expect.stringContaining("the same as rule 0.")]);
});

test("restrictions overlap however their paths are escaped", () => {
  const rules = ["/a%3Bb", "/a%3bb/c"].map((path, id) =>
    stored(id, { effect: "restrict", rule: `subtree ${path} write=x` }),
  );
  expect(ruleWarnings([reportOf(rules)], "0")).toEqual([expect.stringContaining("restricts /a;b/c.")]);
});

test("logins are preferred both as a rule's author and in its ACL", async () => {
  const server = serverWith([], {
    whoAmI: async () => [
      { scheme: "super", user: "" },
      { scheme: "sasl", user: "ann" },
    ],
    getAcl: async () => ({ acl: [...parseAcl("ip:192.0.2.1:cdrwa"), ...ANN] }),
  });
  await add(server);
  expect(server.multi.mock.lastCall).toMatchObject([
    [{ acl: ANN, data: new TextEncoder().encode('{"rule":"block","by":"sasl:ann"}') }],
  ]);
});
