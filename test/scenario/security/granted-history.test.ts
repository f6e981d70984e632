// What a rule with history= gives a team, and what it must not.
import { describe, expect, test } from "vitest";
import { digestAcl, op, parseAcl } from "../../../src/client/index.ts";
import { RULES_PATH } from "../../../src/protocol/rules.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import {
  firstEvent,
  historyOf,
  login,
  SESSION_TIMEOUT_MAX_MS,
  start,
  storeAndRemove,
} from "../../support/security/default-server.ts";

const idOf = (user: string): string => `digest:${digestAcl(user, "pw")[0]!.id.id}`;
const [ANN, BOB] = [idOf("ann"), idOf("bob")];

/** Ann owns /teams/a, and Bob /teams/b. The rules 0 and 1 restrict them, and 2 and 3 grant their history. */
async function teams() {
  const server = await start({ "history.recordClients": "true", "admin.httpApi": "readOnly" });
  const as = (user: string, line: string) => server.run(`${line} --auth ${user}:pw`);
  const administer = async (line: string) => {
    const result = await as("root", line);
    expect(result).toMatchObject({ code: 0 });
    return result;
  };
  for (const setting of ["read", "history"]) {
    await administer(`rule add subtree /teams/a ${setting}=${ANN}`);
    await administer(`rule add subtree /teams/b ${setting}=${BOB}`);
  }
  for (const path of ["/teams/a", "/teams/b"]) await server.root.create(path, { parents: true });
  const [ann, bob] = [await server.client(login("ann:pw")), await server.client(login("bob:pw"))];
  const now = async (): Promise<string> => String((await server.root.set("/teams", "")).mzxid);
  return { ...server, as, administer, ann, bob, now };
}

/** The outputs of all commands that show earlier values of a subtree. */
async function everythingIn(
  path: string,
  at: string,
  run: (line: string) => Promise<object>,
): Promise<string> {
  const lines = [
    `history ${path} -R`,
    `history ${path} -R --from 0 --last 5`,
    `history ${path} -R --to ${at}`,
    `export ${path} --at ${at}`,
    `diff ${path} --from ${at}`,
    `diff ${path} --from now --to ${at}`,
    `undo --from ${at} ${path} --dry-run`,
    `undo ${Number(at) + 1} ${path} --dry-run`,
    `undo ${path} --dry-run`,
  ];
  let text = "";
  for (const line of lines) text += `${JSON.stringify(await run(line))}\n`;
  return text;
}

describe("a team", () => {
  test("sees and undoes its own changes, also below its chroot and in the dashboard", async () => {
    const { as, ann, now, page, address } = await teams();
    await ann.put("/teams/a/app/db", "first");
    const at = await now();
    await ann.set("/teams/a/app/db", "second");
    expect((await as("ann", `get /teams/a/app/db --at ${at}`)).out).toContain("first");
    expect((await as("ann", `diff /teams/a --from ${at}`)).out).toMatch(/first.*second/s);
    await ann.deleteAll("/teams/a/app");
    expect(await as("ann", "undo /teams/a/app --yes")).toMatchObject({ code: 0 });
    expect(String(Buffer.from((await ann.get("/teams/a/app/db")).data!))).toBe("second");

    await ann.delete("/teams/a/app/db");
    const chrooted = ["undo", "/app/db", "--yes", "--auth", "ann:pw", "--server", `${address}/teams/a`];
    expect(await runMenagerie(chrooted)).toMatchObject({ code: 0 });
    expect(await ann.exists("/teams/a/app/db")).not.toBeNull();

    await ann.create("/teams/a/login", { acl: parseAcl("auth::cdrwa") });
    const caller = page();
    await caller.signIn({ user: "ann", password: "pw", path: "/teams/a/login" });
    const path = "/teams/a/app/db";
    const calls = [
      ["history", { path, to: "now" }],
      ["versions", { path, to: "now" }],
      ["deleted", { path }],
      ["past", { path, at: `0x${Number(at).toString(16)}` }],
    ] as const;
    const results = await Promise.all(calls.map(([name, request]) => caller.call(name, request)));
    expect(JSON.stringify(results[3])).toContain("first");
  });

  test("has no history outside its subtree, and is told where it has", async () => {
    const { as, root, bob, now } = await teams();
    const at = await now();
    await storeAndRemove(bob, "/teams/b/db");
    for (const path of ["/open", "/teams/ab"]) await storeAndRemove(root, path);
    for (const path of ["/", "/teams", "/teams/b", "/open", "/teams/ab"])
      expect(await everythingIn(path, at, (line) => as("ann", line))).not.toMatch(/s3cr3t|replaced/);
    expect((await as("ann", "history /open")).err).toMatch(/needs an administrator.*: \/teams\/a$/m);
  });

  test("keeps the feed's limit", async () => {
    const { ann, advanceClock } = await teams();
    await storeAndRemove(ann, "/teams/a/db");
    expect(await firstEvent(ann, "/teams/a/db")).toMatchObject({ kind: "created" });
    advanceClock(2 * SESSION_TIMEOUT_MAX_MS);
    expect(await firstEvent(ann, "/teams/a/db")).toMatchObject({ kind: "reset" });
  });

  test("sees the name of an author, but not its address", async () => {
    const { as, root } = await teams();
    await root.create("/teams/a/db");
    const [own, full] = [await as("ann", "history /teams/a/db"), await as("root", "history /teams/a/db")];
    expect(full.out).toMatch(/user root, from 127\.0\.0\.1/);
    expect(own.out).toMatch(/user root$/m);
    expect(own.err).not.toContain("unknown");
    expect((await as("ann", "history /teams/a/db --json")).out).not.toContain("127.0.0.1");
  });
});

describe.each([
  ["that it has taken over", "/teams/b", `rule replace 1 subtree /teams/b read=${ANN}`],
  ["that has returned to it", "/teams/a/lent", `rule replace 5 subtree /teams/a/lent read=${ANN}`],
])("in a subtree %s", (_, path, handOver) => {
  test("a team gets nothing of the last owner, although its grant is older", async () => {
    const { as, administer, root, ann, now, page } = await teams();
    await administer(`rule add subtree /teams history=${ANN}`);
    await administer("rule add subtree /teams/a/lent block");
    await root.create("/teams/a/lent");
    await ann.create("/teams/a/login", { acl: parseAcl("auth::cdrwa") });
    const caller = page();
    await caller.signIn({ user: "ann", password: "pw", path: "/teams/a/login" });
    // This starts the recording of the Live page.
    await caller.call("changes", {});
    await root.create(`${path}/private-name`, { data: "s3cr3t" });
    const at = await now();
    await root.delete(`${path}/private-name`);
    await administer(handOver);
    await ann.create(`${path}/own`, { data: "own-value" });

    for (const scope of [path, "/teams"]) {
      expect(await everythingIn(scope, at, (line) => as("root", line))).toContain("s3cr3t");
      const seen = await everythingIn(scope, at, (line) => as("ann", line));
      expect(seen).toContain("own-value");
      expect(seen).not.toMatch(/s3cr3t|private-name/);
    }
    expect(await historyOf(ann, { queryType: "state", path: `${path}/private-name`, at })).toBe(
      "PASTUNKNOWN",
    );
    expect(await firstEvent(ann, `${path}/private-name`)).toMatchObject({ kind: "reset" });
    const live = JSON.stringify(await caller.call("changes", {}));
    expect([live.includes(`${path}/own`), live.includes("private-name")]).toEqual([true, false]);
  });
});

test("history begins with the grant, and ends with it", async () => {
  const { as, administer, root, now } = await teams();
  await root.create("/shared/db", { data: "s3cr3t", parents: true });
  const at = await now();
  await root.set("/shared/db", "present");
  await administer(`rule add subtree /shared history=${ANN} --report-only`);
  expect((await as("ann", "history /shared -R")).code).toBe(1);
  await administer("rule enforce 4");
  expect(await everythingIn("/shared", at, (line) => as("ann", line))).not.toContain("s3cr3t");
  expect((await as("ann", `get /shared/db --at ${at}`)).err).toMatch(
    /Your history of \/shared\/db begins at 0x/,
  );
  await root.set("/shared/db", "newest");
  expect((await as("ann", "history /shared -R")).out).toMatch(/present.*newest/s);
  await administer("rule remove 5");
  expect((await as("ann", "history /shared -R")).code).toBe(1);
});

test("after a move across the boundary, neither team sees the other's values, and an undo deletes no copy", async () => {
  const { as, administer, ann, bob, now } = await teams();
  await ann.create("/teams/a/db", { data: "ann-before" });
  const at = await now();
  await ann.set("/teams/a/db", "moved");
  await administer("move /teams/a/db /teams/b/db --widen-acls");
  const { czxid } = (await bob.exists("/teams/b/db"))!;
  await bob.create("/teams/b/other", { data: "bob-after" });
  for (const path of ["/", "/teams/a", "/teams/b"]) {
    expect(await everythingIn(path, at, (line) => as("ann", line))).not.toContain("bob-after");
    expect(await everythingIn(path, at, (line) => as("bob", line))).not.toContain("ann-before");
  }
  const { code, err } = await as("bob", `undo ${czxid} /teams/b --yes`);
  expect([code, /ask an administrator to undo 0x\w+ for the subtree \/teams\b/.test(err)]).toEqual([1, true]);
  expect(await bob.exists("/teams/b/db")).not.toBeNull();
});

test("a restore of an earlier backup gives a team nothing that the last owner has written since", async () => {
  const { as, administer, bob, now } = await teams();
  const backups = directoryWith();
  await administer(`backup ${backups}`);
  await now();
  await bob.create("/teams/b/db", { data: "s3cr3t" });
  const at = await now();
  await bob.delete("/teams/b/db");
  await administer(`rule replace 1 subtree /teams/b read=${ANN}`);
  await administer(`rule replace 3 subtree /teams/b history=${ANN}`);
  await administer(`restore ${backups} --yes`);
  expect(await everythingIn("/teams/b", at, (line) => as("ann", line))).not.toContain("s3cr3t");
  await as("ann", "create /teams/b/own own-value");
  await as("ann", "delete /teams/b/own");
  expect(await as("ann", "undo /teams/b/own --yes")).toMatchObject({ code: 0 });
});

test("a team's undo asks only if it opens a znode", async () => {
  const { as, ann, now } = await teams();
  await ann.put("/teams/a/app/db", "first");
  await ann.create("/teams/a/app/key", { data: "key", acl: parseAcl("auth::cdrwa") });
  const at = await now();
  expect(await as("ann", "move /teams/a/app /teams/a/next")).toMatchObject({ code: 0 });
  expect(await as("ann", `undo --from ${at} /teams/a --yes`)).toMatchObject({ code: 0 });
  await ann.set("/teams/a/app/db", "second");
  await ann.setAcl("/teams/a/app/db", parseAcl("auth::cdrwa"));
  const undo = `undo --from ${at} /teams/a/app/db --yes`;
  expect((await as("ann", undo)).err).toContain("/teams/a/app/db would be open to more clients than now");
  expect(await as("ann", `${undo} --keep-acls`)).toMatchObject({ code: 0 });
  expect(String(Buffer.from((await ann.get("/teams/a/app/db")).data!))).toBe("first");
});

type Teams = Awaited<ReturnType<typeof teams>>;
const INNER = "/teams/a/inner";
const RULE_4 = `${RULES_PATH}/rule-0000000004`;
const command = (line: string) => (server: Teams) => server.administer(line);

/** The ways in which rule 4 can end, after its subtree has been emptied. */
const ENDS: [string, (server: Teams) => unknown][] = [
  ["has been removed", command("rule remove 4")],
  ["has been replaced", command(`rule replace 4 subtree ${INNER} write=${ANN}`)],
  ["has been deleted by a plain client", ({ root }) => root.delete(RULE_4)],
  ["has expired", ({ advanceClock }) => advanceClock(61_000)],
];

/** Rule 4 hides a part of Ann's subtree from her, while a secret is stored there. */
async function withHiddenPart(effect = `read=${BOB} --force`) {
  const server = await teams();
  const { administer, root, ann, now } = server;
  await ann.create("/teams/a/db", { data: "own-before" });
  await ann.delete("/teams/a/db");
  await administer(`rule add subtree ${INNER} ${effect} --expires 1m`);
  await root.create(`${INNER}/private-name`, { data: "s3cr3t", parents: true });
  return { ...server, at: await now() };
}

describe("a team gets nothing that a rule has hidden", () => {
  async function expectHidden({ as, at }: Teams & { at: string }): Promise<void> {
    for (const scope of [INNER, "/teams/a"])
      expect(await everythingIn(scope, at, (line) => as("ann", line))).not.toMatch(/s3cr3t|private-name/);
    expect((await as("root", `history ${INNER} -R`)).out).toContain("s3cr3t");
    expect((await as("ann", "history /teams/a -R")).out).toContain("own-before");
  }

  test.each(ENDS)("after it %s", async (_, end) => {
    const server = await withHiddenPart();
    await server.root.delete(`${INNER}/private-name`);
    await end(server);
    await expectHidden(server);
  });

  test("after a txn has deleted both the rule and the znode, and sees the later changes", async () => {
    const server = await withHiddenPart("block");
    await server.root.multi([op.delete(`${INNER}/private-name`), op.delete(RULE_4)]);
    await server.ann.create(`${INNER}/own`, { data: "own-value" });
    await expectHidden(server);
    expect((await server.as("ann", `history ${INNER} -R`)).out).toContain("own-value");
  });

  test("if its grant is newer than the rule", async () => {
    const server = await withHiddenPart();
    await server.root.delete(`${INNER}/private-name`);
    await server.administer(`rule add subtree ${INNER} history=${ANN}`);
    await server.administer("rule remove 4");
    await expectHidden(server);
  });
});

test.each(ENDS)(
  "the feed and the Live page replay nothing that a rule has hidden, after it %s",
  async (_, end) => {
    const server = await withHiddenPart();
    const { root, ann, page } = server;
    await ann.create("/teams/a/login", { acl: parseAcl("auth::cdrwa") });
    const caller = page();
    await caller.signIn({ user: "ann", password: "pw", path: "/teams/a/login" });
    const { cursor } = await caller.call("changes", {});
    await storeAndRemove(root, `${INNER}/db`);
    await end(server);
    expect(await firstEvent(ann, `${INNER}/db`)).toMatchObject({ kind: "reset" });
    expect(await firstEvent(root, `${INNER}/db`)).toMatchObject({ kind: "created" });
    await ann.create(`${INNER}/own`);
    expect(await firstEvent(ann, `${INNER}/own`)).toMatchObject({ kind: "created" });
    const live = await caller.call("changes", { after: cursor });
    const paths = live.changes.map(({ path }) => path).filter((path) => path !== RULES_PATH);
    expect([paths, live.hasGap]).toEqual([[`${INNER}/own`], true]);
    await server.administer("rule add identity sasl:other block");
    expect(await caller.call("changes", { after: live.cursor })).toMatchObject({ hasGap: false });
  },
);

test.each([
  `subtree /teams/a write=${ANN}`,
  "subtree /teams/a block --report-only",
  "subtree /teams/b block",
  "identity sasl:other block",
])("a team keeps its history after the end of `%s`", async (rule) => {
  const { as, administer, ann } = await teams();
  await administer(`rule add ${rule}`);
  await ann.create("/teams/a/db", { data: "first" });
  await ann.delete("/teams/a/db");
  await administer("rule remove 4");
  expect(await as("ann", "undo /teams/a/db --yes")).toMatchObject({ code: 0 });
});
