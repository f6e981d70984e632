import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { Client } from "../../../../../src/client/client.ts";
import { EnsembleMembers } from "../../../../../src/monitor/ensemble-members.ts";
import { ruleAuthoritiesOf } from "../../../../../src/protocol/rule-authorities.ts";
import { RULES_REPORT_PATH, WRITERS_REPORT_PATH } from "../../../../../src/protocol/rules.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../../../support/clients/action-world.ts";
import { named } from "../../../../support/core/rule-fixture.ts";
import { replace } from "../../../../support/replace.ts";

const world = actionWorld();
const rule = (...args: string[]) =>
  runMenagerie(["rule", ...args, "--server", world.server.connectString, "--auth", "ann:s3cr3t"]);
beforeEach(async () => void (await world.protect("/", "cdrw")));

/** Replaces a report of the server. Undefined stands for a server that has none. */
function reporting(reportPath: string, report: () => unknown): void {
  const { get } = Client.prototype;
  replace(Client.prototype, "get", async function (this: Client, path: string) {
    if (path !== reportPath) return get.call(this, path);
    const value = report();
    return value === undefined ? get.call(this, "/missing") : { data: Buffer.from(JSON.stringify(value)) };
  });
}
const reportOf = (...rules: object[]) => ({
  serverId: 0,
  expired: [],
  authorities: ruleAuthoritiesOf([]),
  warnings: [],
  rules: rules.map((fields, at) => ({
    id: `${at}`,
    znode: `/${at}`,
    rule: `session 0x${at + 1} block`,
    count: 0,
    clients: [],
    ...fields,
  })),
});

test.each([
  [["identity", "x509:CN=a b c", "block"], "identity x509:CN=a%20b%20c block"],
  [[" identity  sasl:a \t block "], "identity sasl:a block"],
])("add %j stores %s", async (args, text) => {
  expect(JSON.parse((await rule("add", ...args, "--json")).out).rule).toBe(text);
});

test("an invalid rule is rejected", async () => {
  expect(JSON.parse((await rule("add", "nonsense", "--json")).err).error).toMatchObject({
    code: "BADARGUMENTS",
    exitCode: 1,
  });
});

test.each([
  ["/app", [], ["sasl:b"]],
  ["/app/deep", [], ["sasl:b"]],
  ["/apple", [], ["sasl:a", "sasl:b"]],
  ["/", [], []],
  ["/app", ["/app"], ["sasl:b"]],
  ["/app", ["/other"], ["sasl:b"]],
])("a rule for %s, with too many writers in %j, warns of the unseen %j", async (path, crowded, unseen) => {
  reporting(WRITERS_REPORT_PATH, () => [
    { subtree: "/app", writers: ["sasl:a"] },
    { subtree: "/other", writers: ["sasl:b"] },
    ...crowded.map((subtree) => ({ subtree, writers: null })),
  ]);
  const { code, err } = await rule(
    "add",
    `subtree ${path} write=sasl:a write=sasl:b write=ip:192.0.2.1`,
    "--report-only",
  );
  expect([code, err.match(/(?<=admits )\S+(?=, which no)/g) ?? []]).toEqual([0, unseen]);
});

test.each(["read=", "write=", "write=nobody read="])(
  "%s warns of a misspelt client, and not of one that is connected",
  async (effect) => {
    await using _reader = await world.server.connect({ auth: [{ scheme: "digest", auth: "reader:s3cr3t" }] });
    const clients = `${effect}${named("reader")} ${effect.split(" ").at(-1)}${named("raeder")}`;
    const { err } = await rule("add", `subtree /reports ${clients}`, "--report-only");
    expect(err.match(/(?<=admits )\S+(?=, which no)/g)).toEqual(["digest:raeder:x"]);
  },
);

test("a rule that would lock out the clients of another is not stored or enforced without --force", async () => {
  const stored = async (...args: string[]) => JSON.parse((await rule(...args, "--json")).out);
  const first = await stored("add", "subtree /locked read=sasl:a");
  const before = await stored("list");
  const rejection = {
    code: 1,
    err: expect.stringContaining(`Rule ${first.id} admits sasl:a, which the new rule`),
  };
  expect(await rule("add", "subtree /locked read=sasl:b")).toMatchObject(rejection);
  expect(await stored("list")).toEqual(before);
  const trial = await stored("add", "subtree /locked read=sasl:b", "--report-only");
  expect(trial.warnings).toContainEqual(rejection.err);
  expect(await rule("enforce", trial.id)).toMatchObject(rejection);
  const elsewhere = await stored("add", "subtree /elsewhere read=sasl:b");
  expect(await rule("replace", elsewhere.id, "subtree /locked read=sasl:b")).toMatchObject(rejection);
  expect((await rule("enforce", trial.id, "--force")).code).toBe(0);
});

test("replace changes a rule in one txn, and keeps its mode, expiry and comment", async () => {
  const flags = ["--report-only", "--expires", "1h", "--comment", "why", "--json"];
  const old = JSON.parse((await rule("add", "subtree /rotated read=sasl:a", ...flags)).out);
  const multi = vi.spyOn(Client.prototype, "multi");
  onTestFinished(() => multi.mockRestore());
  const text = "subtree /rotated read=sasl:a read=sasl:b";
  const now = JSON.parse((await rule("replace", old.id, ...text.split(" "), "--json")).out);
  expect(now).toMatchObject({
    rule: text,
    replaced: old.id,
    reportOnly: true,
    expires: old.expires,
    comment: "why",
  });
  expect(multi.mock.calls).toMatchObject([[[{ type: "delete", path: old.znode }, { type: "create" }]]]);
  expect((await rule("replace", old.id, text)).err).toContain(`There is no rule ${old.id}`);
});

test("replace warns only of new clients", async () => {
  const replaced = async (id: string, text: string) =>
    JSON.parse((await rule("replace", id, text, "--json")).out);
  const first = JSON.parse((await rule("add", "subtree /past read=sasl:a", "--json")).out);
  const second = await replaced(first.id, "subtree /past read=sasl:a read=sasl:b");
  expect(second.warnings.join().match(/admits sasl:\w/g)).toEqual(["admits sasl:b"]);
});

test("list shows each kind of rule", async () => {
  reporting(RULES_REPORT_PATH, () =>
    reportOf(
      { by: "ann", created: 1500, expires: 60_000, count: 3, comment: "why" },
      { reportOnly: true },
      { reportOnly: true, problem: "it is cut" },
      { znode: null },
    ),
  );
  expect((await rule("list")).out.trim().replace(/ +/g, " ").split(/\n+/).slice(1)).toEqual([
    "0 enforced 3 ann 1970-01-01T00:00:01Z 1970-01-01T00:01:00Z session 0x1 block",
    "1 report-only 0 - - never session 0x2 block",
    "2 damaged 0 - - never session 0x3 block",
    "3 enforced 0 clientLimits of server 0 - never session 0x4 block",
    "Rule 0: why",
    "Rule 2 has no effect, because it is cut. Remove it, unless it is meant for a later release.",
    "Exempt from all rules: super users. Can change the rules: super users.",
  ]);
});

test.each([
  [10, "limit", true, "would have delayed", undefined],
  [11, "block", false, "has rejected", "1"],
  [13, "restrict", true, "would have rejected", "3"],
])("list shows ten of %i clients of a rule to %s", async (length, effect, reportOnly, verb, more) => {
  const clients = Array.from({ length }, (_, at) => ({
    count: 20 - at,
    address: `192.0.2.${at}`,
    identity: "",
    session: "0x1",
    time: 0,
    request: "get",
  }));
  reporting(RULES_REPORT_PATH, () => reportOf({ effect, reportOnly, clients }));
  const { out } = await rule("list");
  expect(out).toContain(`Rule 0 ${verb}:`);
  expect([out.match(/192\S+(?= +- +0x1)/g), /lists (\d+) more/.exec(out)?.[1]]).toEqual([
    clients.slice(0, 10).map(({ address }) => address),
    more,
  ]);
});

test("suggest quotes names for the shell, and only comments on a crowded subtree", async () => {
  reporting(WRITERS_REPORT_PATH, () => [
    { subtree: "/$a", writers: ["sasl:a&b"] },
    { subtree: "/b", writers: null },
  ]);
  expect((await rule("suggest")).out.split("\n").slice(1)).toEqual([
    `menagerie rule add --report-only subtree '/$a' 'write=sasl:a&b' --server ${world.server.connectString} --auth USER:PASSWORD`,
    "# /b: too many clients write in it",
    "",
  ]);
});

test.each([["list"], ["remove", "99"]])("%s warns once of a member that knows no rules", async (...args) => {
  replace(EnsembleMembers.prototype, "all", async () =>
    Array(2).fill({ address: world.server.connectString }),
  );
  let reads = 0;
  reporting(RULES_REPORT_PATH, () => (reads++ === 0 ? undefined : reportOf()));
  expect((await rule(...args)).err.match(/^Warning: .*/gm)).toEqual([
    expect.stringContaining(world.server.connectString),
  ]);
});

test("a command fails if no member knows rules", async () => {
  reporting(RULES_REPORT_PATH, () => undefined);
  expect(await rule("list")).toMatchObject({
    code: 1,
    err: expect.stringContaining("No member that knows rules"),
  });
});

test("neither a hash nor a control character is printed", async () => {
  const { out, err } = await rule(
    "add",
    `subtree /h write=digest:bob:${"A".repeat(27)}=`,
    "--comment",
    "a\u001b[2J",
  );
  expect(err).toContain("admits digest:bob:x,");
  const all = out + err + (await rule("list")).out;
  expect(["AAAA", "\u001b", "[2J"].filter((text) => all.includes(text))).toEqual(["[2J"]);
});

test("suggest combines the writers that each member has seen", async () => {
  replace(EnsembleMembers.prototype, "all", async () =>
    Array(2).fill({ address: world.server.connectString }),
  );
  let serverId = 0;
  const writers = ["sasl:a", "sasl:b"];
  reporting(RULES_REPORT_PATH, () => ({ ...reportOf(), serverId: serverId++ }));
  reporting(WRITERS_REPORT_PATH, () => [{ subtree: "/a", writers: [writers.pop()] }]);
  expect(JSON.parse((await rule("suggest", "--json")).out).suggestions).toMatchObject([
    { rule: "subtree /a write=sasl:a write=sasl:b" },
  ]);
});
