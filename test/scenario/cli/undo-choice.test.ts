// What `undo` does when it is not certain, when it refuses, and when it finds nothing.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { type Client, op } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { jsonLines } from "../../support/history/run-command.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

let server: TestServer;
let zk: Client;
beforeEach(async () => {
  server = await startTestServer({ settings: { "jute.maxbuffer": "4000000", maxSessionTimeout: "3600000" } });
  zk = await server.connect({ requestBytesMax: 4_000_000, sessionTimeoutMs: 3_600_000 });
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await server.close();
});

/** With answers, the command has a terminal. */
function run(line: string | readonly string[], answers?: string[], variables = {}) {
  const args = typeof line === "string" ? line.replace(/^menagerie /, "").split(" ") : line;
  const prompt = answers && (async () => answers.shift()!);
  return runMenagerie([...args, "--server", server.connectString], { prompt: async () => prompt, variables });
}
/** The arguments of each command in a refusal. */
const commandsIn = (err: string) =>
  [...err.matchAll(/^ {2}menagerie (.*)$/gm)].map(([, line]) => line!.split(" "));
const namesIn = async (path: string) => (await zk.children(path)).children.toSorted().join(" ");

describe("two deletions, half an hour apart", () => {
  beforeEach(async () => {
    await zk.multi(["/app", "/app/a", "/app/b", "/app/b/x"].map((path) => op.create(path, { data: path })));
    await run("delete /app/a");
    await server.advanceClock("30m");
    await run("delete -R /app/b");
  });

  test.each([
    ["1", "b"],
    ["2", "a"],
    ["1, 2", "a b"],
  ])("at a terminal, the answer %j restores %s", async (answer, names) => {
    const { code, err } = await run("undo /app", [answer, "y"]);
    expect(err).toMatch(/1\. 20.*: session 0x\w+ deleted 2 znodes: \/app\/b, \/app\/b\/x\.\n {2}2\. 20/);
    expect([code, await namesIn("/app")]).toEqual([0, names]);
  });

  test.each([[["q"]], [["", "y"]], [["3"]], [["one"]], [["1", "n"]]])(
    "the answers %j change nothing",
    async (answers) => {
      expect([(await run("undo /app", answers)).code, await namesIn("/app")]).toEqual([1, ""]);
    },
  );

  test.each([
    ["--yes", undefined],
    ["--yes", []],
    ["--no-guess", []],
    ["--dry-run --partial", []],
  ])(
    "with %s and the answers %j, it changes nothing and names each deleted znode",
    async (flags, answers) => {
      const { code, err } = await run(`undo /app ${flags}`, answers);
      expect([code, await namesIn("/app")]).toEqual([1, ""]);
      const repeated = flags === "--no-guess" ? [] : flags.split(" ").reverse();
      expect(commandsIn(err)).toEqual(
        ["/app/b", "/app/a"].map((path) => ["undo", path, "--server", server.connectString, ...repeated]),
      );
    },
  );

  test("each printed command works as it stands", async () => {
    const restored: string[] = [];
    for (const command of commandsIn((await run("undo /app --yes")).err)) {
      await runMenagerie(command);
      restored.push(await namesIn("/app"));
    }
    expect(restored).toEqual(["b", "a b"]);
  });

  test("a printed command gives the period if the znode's name would mean a later deletion", async () => {
    await zk.create("/app/a", { data: "later" });
    await run("delete /app/a");
    const command = commandsIn((await run("undo /app --yes")).err).find((each) =>
      each.includes("--deleted-by"),
    );
    await runMenagerie(command!);
    expect((await zk.getText("/app/a")).value).toBe("/app/a");
  });

  test("a refusal shows no password, and has the code CONFLICT", async () => {
    const { error } = jsonLines((await run("undo /app --yes --json --auth ann:s3cr3t")).err).at(-1);
    expect(error).toMatchObject({
      code: "CONFLICT",
      message: expect.stringContaining("--auth USER:PASSWORD --json --yes"),
    });
    expect(error.message).not.toContain("s3cr3t");
  });

  test("a picked deletion returns with a parent that was deleted later, and without its siblings", async () => {
    await run("delete /app");
    await run("undo /app", ["2", "y"]);
    expect([await namesIn("/app"), (await zk.getText("/app")).value]).toEqual(["b", "/app"]);
  });
});

test("a znode of two picked deletions returns with its last value, and its parent with the higher counter", async () => {
  await zk.multi([op.create("/r"), op.create("/r/k", { data: "OLD" }), op.create("/r/m")]);
  for (let job = 0; job < 5; job++) await zk.create("/r/lock-", { mode: "ephemeral-sequential" });
  await run("delete -R /r");
  await zk.multi([op.create("/r"), op.create("/r/k", { data: "NEW" })]);
  await run("delete -R /r");
  const { code, err } = await run("undo /r", ["1 2", "y"]);
  expect([code, await namesIn("/r"), (await zk.getText("/r/k")).value]).toEqual([0, "k m", "NEW"]);
  expect(err).toContain("Several of these deletions have removed /r/k, /r. Only the last value returns");
  const { path } = await zk.create("/r/lock-", { mode: "ephemeral-sequential" });
  expect(Number(path.slice(-10))).toBeGreaterThanOrEqual(7);
});

test.each(["/mail", "/mail/entries"])(
  "a second undo of %s after --partial does not run finished jobs again",
  async (path) => {
    const queue = new WorkerQueue<string>(zk, "/mail", { onError() {} });
    for (let n = 0; n < 20; n++) await queue.put(`old ${n}`);
    await run(`delete -R ${path}`);
    await queue.put("new");
    expect((await run(`undo ${path} --yes`)).err).toMatch(/Add --partial.*\n.*menagerie get \S+ --at 0x/);
    expect((await run(`undo ${path} --yes --partial`)).out).toMatch(
      /Undone with .* Left out: 1 znode with a conflict\.\n$/,
    );
    for (const name of (await namesIn("/mail/entries")).split(" ")) {
      await zk.delete(`/mail/entries/${name}`);
      await queue
        .put("later")
        .then(async () => zk.delete(`/mail/entries/${(await namesIn("/mail/entries")).split(" ").at(-1)}`));
    }
    const { code, err } = await run(`undo ${path} --yes --partial`);
    expect([code, await queue.size(), err]).toEqual([
      1,
      0,
      expect.stringContaining("Some were restored before"),
    ]);
  },
);

test("a choice is not certain if an ACL hides changes, one of which may be the mistake", async () => {
  await zk.addAuth("digest", "owner:s3cr3t");
  await zk.createAll("/app/old");
  await zk.create("/app/key", { acl: [{ perms: 31, id: { scheme: "auth", id: "" } }] });
  await zk.delete("/app/old");
  await server.advanceClock("30m");
  await zk.delete("/app/key");
  const { code, err } = await run("undo /app --yes");
  expect([code, await namesIn("/app"), err.includes("/app/key")]).toEqual([1, "", false]);
});

test("the command for a loop warns of the jobs that were finished in its period", async () => {
  const worker = await server.connect();
  for (let n = 0; n < 4; n++) await zk.createAll("/app/job-", { mode: "persistent-sequential" });
  for (const name of ["a", "b"]) await zk.create(`/app/${name}`);
  await worker.delete("/app/job-0000000001");
  await zk.create("/app/started");
  await run("delete /app/a");
  await worker.delete("/app/job-0000000002");
  await run("delete /app/b");
  await worker.delete("/app/job-0000000003");
  const { err } = await run("undo /app --no-guess");
  const periods = err.split("\n").filter((line) => line.includes("all changes of that period"));
  expect(periods.length).toBeGreaterThan(0);
  for (const line of periods) expect(line).toContain("A finished job would run again");
});

test("a first attempt that has removed only a job's child is not taken for a finished job", async () => {
  await zk.create("/app", { data: "settings" });
  const { path } = await zk.create("/app/job-", { mode: "persistent-sequential" });
  await zk.create(`${path}/input`);
  await zk.delete(`${path}/input`);
  await run("delete -R /app");
  const { code, err } = await run("undo /app --yes");
  expect(code).toBe(1);
  await runMenagerie(commandsIn(err).at(-1)!);
  expect(await namesIn(path)).toBe("input");
});

test.each(["--yes", "--yes --no-guess"])(
  "%s refuses to leave out a first attempt that has deleted only sequential znodes",
  async (flags) => {
    await zk.createAll("/app/db", { data: "settings" });
    for (let count = 0; count < 3; count++) await zk.create("/app/job-", { mode: "persistent-sequential" });
    const names = await namesIn("/app");
    for (const name of names.split(" ").slice(1, 3)) await zk.delete(`/app/${name}`);
    await run("delete -R /app");
    const { code, err } = await run(`undo /app ${flags}`);
    expect([code, await namesIn("/")]).toEqual([1, "zookeeper"]);
    await runMenagerie(commandsIn(err).at(-1)!);
    expect(await namesIn("/app")).toBe(names);
  },
);

test("a certain undo ends with the finished jobs that it has left out", async () => {
  await zk.createAll("/app/db", { data: "settings" });
  await run("delete -R /app");
  await zk.delete((await zk.createAll("/app/job-", { mode: "persistent-sequential" })).path);
  expect((await run("undo /app --yes")).out).toMatch(/Undone with .* Left out: 1 finished job\.\n$/);
});

test("finished jobs do not crowd a refusal", async () => {
  await zk.createAll("/app/db");
  await run("delete /app/db");
  for (let count = 0; count < 8; count++)
    await run(["delete", (await zk.create("/app/job-", { mode: "persistent-sequential" })).path]);
  const { err } = await run("undo /app --yes");
  expect([commandsIn(err).length, commandsIn(err)[0]![1]]).toEqual([4, "/app/db"]);
  expect(err).toContain("For 5 more deletions");
});

test("an import ends with what pruning has kept", async () => {
  await zk.createAll("/a/x");
  const directory = temporaryDirectory("undo");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "a.json");
  await run(["export", "/a", file]);
  await zk.multi([op.create("/a/y"), op.create("/a/lock", { mode: "ephemeral" })]);
  expect((await run(["import", file, "--prune", "--yes"])).out).toMatch(
    /1 deleted, .* Left out: 1 znode that pruning keeps\n/,
  );
});

test("each refusal after two wrong values names the next step", async () => {
  await zk.create("/db", { data: "good" });
  const { mzxid } = await zk.set("/db", "wrong");
  await zk.set("/db", "worse");
  expect((await run("undo /db --yes")).err).toMatch(
    /last good state.*--from.*\n.*reaches back to the beginning/,
  );
  const { err } = await run(`undo ${zxidText(mzxid)} --yes`);
  await run(`${/last good state: (.*)/.exec(err)![1]} --yes`);
  expect((await zk.getText("/db")).value).toBe("good");
});

test("the plan of a period says what it does to jobs", async () => {
  const put = async () => (await zk.createAll("/q/job-", { mode: "persistent-sequential" })).path;
  const finished = await put();
  const from = zxidText(zk.lastZxid);
  await zk.delete(finished);
  await put();
  expect((await run(`undo --from ${from} /q --dry-run`)).err).toMatch(
    /deletes 1 sequential znode, which may be waiting jobs.*\n.*restores 1 .* would run again/,
  );
});

test("a copy and a deletion of matches end with what they have left out", async () => {
  await zk.multi([op.create("/a"), op.create("/a/x"), op.create("/a/lock", { mode: "ephemeral" })]);
  expect((await run("copy /a /b")).out).toMatch(/Left out: 1 ephemeral znode\n$/);
  expect((await run("find /a --name * --delete --yes")).out).toMatch(
    /Deleted 1 znode. Left out: \d matching/,
  );
});

describe("a value above the client's limit", () => {
  const SETTING = "CLIENT_JVMFLAGS=-Djute.maxbuffer=";
  beforeEach(async () => {
    for (const path of ["/big", "/big/a", "/big/b"])
      await zk.create(path, { data: "x".repeat(path === "/big/b" ? 3e6 : 1) });
  });

  test("stops an undo before its first write, with a setting that works", async () => {
    await zk.deleteAll("/big");
    expect((await run("undo /big --dry-run")).err).toMatch(new RegExp(`would be rejected.*${SETTING}`));
    const { code, err } = await run("undo /big --yes");
    expect([code, err, await zk.exists("/big")]).toEqual([1, expect.stringContaining(SETTING), null]);
    await run("undo /big --yes", undefined, { CLIENT_JVMFLAGS: "-Djute.maxbuffer=3000100" });
    expect(await namesIn("/big")).toBe("a b");
  });

  test.each(["copy", "move"])("makes %s name that setting", async (command) => {
    const { err } = await run(`${command} /big /other`);
    expect([err.includes(SETTING), err.includes("requestBytesMax")]).toEqual([true, false]);
  });
});

test.each([
  ["undo /a --from 1m --yes", true],
  ["history /a --from 1m", true],
  ["diff /a --from 0x1 --to 1m", true],
  ["get /a --at 1m", true],
  ["history /a --from 2020-01-01", false],
])("with a server whose clock is ahead, %s warns: %s", async (line, warns) => {
  await zk.create("/a");
  await server.advanceClock("30m");
  expect((await run(line)).err.includes("This machine's clock is")).toBe(warns);
});

test("in the repeated hour, an undo asks for an offset, and a query names both instants", async () => {
  vi.stubEnv("TZ", "America/New_York");
  await zk.create("/a");
  const undone = await run("undo --from 2020-11-01T01:30 /a --yes");
  expect([undone.code, undone.err, await namesIn("/a")]).toEqual([
    1,
    expect.stringContaining("Add the offset"),
    "",
  ]);
  expect((await run("history /a --from 2020-11-01T01:30")).err).toMatch(
    /means \S+-04:00\. .* again at \S+-05:00/,
  );
});
