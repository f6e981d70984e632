import { writeFileSync } from "node:fs";
import { Readable } from "node:stream";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { runZkCli } from "../../../../../src/cli/shell/run-zk-cli.ts";
import { sendHistoryQuery } from "../../../../../src/client/feed/send-history-query.ts";
import { type Client, connect, op, parseAcl } from "../../../../../src/client/index.ts";
import { jsonLines, runHistoricalCommand } from "../../../../support/history/run-command.ts";
import {
  type InProcessServer,
  startInProcessServer,
  stopInProcessServers,
} from "../../../../support/servers/test-server.ts";

const ALICE = "--auth alice:secret";
const ONLY_ALICE = parseAcl("auth::cdrwa");
let server: InProcessServer;
let address: string;
let zk: Client;

beforeAll(async () => {
  const entries = {
    "audit.enable": "true",
    "admin.enableServer": "true",
    "admin.trustLocalCallers": "true",
    "admin.serverPort": "0",
    "admin.serverAddress": "127.0.0.1",
  };
  server = await startInProcessServer({ ...entries, preAllocSize: "64", forceSync: "no" });
  await server.server.ready();
  address = `127.0.0.1:${server.port}`;
  zk = await connect(address, { auth: [{ scheme: "digest", auth: "alice:secret" }] });
  await zk.multi([op.create("/config", { data: "a=1\nb=2" }), op.create("/config/db", { data: "\x1b[2J" })]);
  await zk.set("/config", "a=1\nb=3");
  await zk.multi([op.delete("/config/db"), op.delete("/config")]);
}, 60_000);
afterAll(async () => {
  await zk.close();
  await stopInProcessServers();
});

const online = (line: string, prompt?: () => Promise<string>) =>
  runHistoricalCommand(`${line} --server ${address}`, prompt);
const offline = (line: string) => runHistoricalCommand(`${line} --data-dir ${server.dataDir}`);
const text = async (path: string) => Buffer.from((await zk.get(path)).data!).toString();
const created = async (path: string, data = "") => (await zk.create(path, { data })).stat.czxid;

describe.each([
  ["a server", online],
  ["its files", offline],
])("querying %s", (_name, run) => {
  test("history reports who changed what", async () => {
    const { out, err } = await run("history /config -R");
    expect(out).toContain(
      `0x3  setData /config\n  by session ${zk.session!.id}, user alice, from 127.0.0.1\n    a=1\n  - b=2\n  + b=3\n`,
    );
    expect(out).toContain("+ \\x1b[2J");
    expect(err).toContain("from the beginning");
    expect(jsonLines((await run("history /config --last 1 --json")).out)).toMatchObject([
      { zxid: "0x4", kind: "delete", after: null },
    ]);
  });

  test.each([
    ["get /config --at 0x2", "a=1\nb=2\n"],
    ["ls /config --at=3", "[db]\n"],
    ["tree /config --at 3", "└── db"],
    [
      "export /config --at 3 --json",
      '{"path":"","data":"a=1\\nb=3","acl":["world:anyone:cdrwa"],"counter":1}',
    ],
    ["diff --from 2 --to 3", "changed /config\n    a=1\n  - b=2\n  + b=3\n"],
    ["undo 0x4 --dry-run", "create /config\n  + a=1\n  + b=3\ncreate /config/db\n"],
  ])("%s", async (line, out) => {
    expect(await run(line)).toMatchObject({ code: 0, out: expect.stringContaining(out) });
  });
});

test.each([
  ["get /config --at 4", "Node does not exist: /config at 0x4"],
  ["get /config --at 0xffff", "There is no zxid 0xffff yet"],
  ["get /config --at noon", "neither a zxid nor a time"],
  ["get /config --at=", "--at needs a value"],
  ["undo /config --from=", "--from needs a value"],
  ["diff --to 3", "--from is missing"],
  ["undo 0x4 /a --from 1", "one argument too many"],
  ["history /config --form 1", "unknown option '--form'"],
  ["history /config --from 3 --to 2", "Exchange them"],
  ["history /config --audit-log no-such-file", "Check the path"],
  ["undo /never", "has no deletion of /never"],
  ["undo 0x4 --yes", "only read"],
])("%s is rejected", async (line, err) => {
  expect(await offline(line)).toMatchObject({ code: 1, err: expect.stringContaining(err) });
});

test("an audit log may be text or JSON", async () => {
  const line = `session=${zk.session!.id}\tuser=jörg\tip=10.0.0.9\toperation=delete`;
  const file = `${server.dataDir}/audit.log`;
  for (const bytes of [`\ufeffINFO ${line}\r\n`, JSON.stringify({ msg: line })]) {
    writeFileSync(file, bytes);
    expect((await offline(`history /config --audit-log ${file}`)).out).toContain("user jörg, from 10.0.0.9");
  }
});

describe("undo", () => {
  test("asks for confirmation, and writes one txn", async () => {
    const from = await created("/u", "old");
    await zk.multi([op.set("/u", "new"), op.create("/u/a"), op.create("/u/a/b")]);
    expect((await online(`undo --from ${from} /u`, async () => "n")).code).toBe(1);
    expect(await text("/u")).toBe("new");
    expect((await online(`undo --from ${from} /u`, async () => "y")).out).toContain("Undone with 3 changes");
    const { stat } = await zk.get("/u");
    expect([await text("/u"), stat.numChildren, stat.pzxid]).toEqual(["old", 0, stat.mzxid]);
    expect((await online(`undo --from ${from} /u`)).out).toContain("nothing to undo");
  });

  test("reports what others have changed, and leaves it unchanged", async () => {
    await zk.multi([op.create("/v"), op.create("/w")]);
    const { czxid, mzxid } = await zk.set("/w", "theirs");
    expect((await online(`undo ${czxid} --yes`)).out).toContain(
      `conflict /w: it has been changed since, last by 0x${mzxid.toString(16)}`,
    );
    expect(await zk.exists("/v")).not.toBeNull();
    await online(`undo ${czxid} --yes --partial`);
    expect([await zk.exists("/v"), await text("/w")]).toEqual([null, "theirs"]);
  });

  test("detects a znode that was replaced, with the same version, during the prompt", async () => {
    const replace = () => zk.multi([op.delete("/x"), op.create("/x", { data: "theirs" })]).then(() => "y");
    expect((await online(`undo ${await created("/x")}`, replace)).err).toContain(
      "another client has changed /x",
    );
    expect(await text("/x")).toBe("theirs");
  });

  test("restores an ACL, but never one whose hashes are masked", async () => {
    const from = await created("/y");
    await zk.setAcl("/y", ONLY_ALICE);
    await online(`undo --from ${from} /y --yes --widen-acls ${ALICE}`);
    expect((await zk.getAcl("/y")).acl).toEqual(parseAcl("world:anyone:cdrwa"));
    const { stat } = await zk.create("/z", { acl: [...ONLY_ALICE, ...parseAcl("world:anyone:r")] });
    await zk.delete("/z");
    expect((await online("history /z")).out).toContain("digest:alice:x:cdrwa");
    expect((await online(`undo --from ${stat.czxid} /z --yes`)).out).toContain(
      "conflict /z: its old ACL has password hashes",
    );
  });
});

test("a user who may not read a znode cannot read its history", async () => {
  const start = await created("/s");
  for (const path of ["/s/locked", "/s/locked/hush", "/s/gone"]) await created(path, "hush");
  const at = (await zk.create("/s/opened", { data: "hush", acl: ONLY_ALICE })).stat.czxid;
  for (const path of ["/s/locked", "/s/gone"]) await zk.setAcl(path, ONLY_ALICE);
  await zk.multi([op.delete("/s/gone"), op.create("/s/gone"), op.set("/s/opened", "public")]);
  for (const path of ["/s/gone", "/s/opened"]) await zk.setAcl(path, parseAcl("world:anyone:cdrwa"));
  const gets = ["locked", "gone", "opened"].map((name) => `get /s/${name} --at ${at}`);
  for (const line of [
    ...gets,
    "history /s -R",
    `tree /s --at ${at}`,
    `export /s --at ${at}`,
    `diff --from ${start} --to ${at}`,
    `undo --from ${at} /s --dry-run`,
  ]) {
    expect(JSON.stringify(await online(line)), line).not.toContain("hush");
    expect((await online(`${line} ${ALICE}`)).out, line).toContain("hush");
  }
});

test("the shell queries with its own identity, below its chroot", async () => {
  await created("/root");
  const { stat } = await zk.create("/root/k", { data: "before", acl: ONLY_ALICE });
  const { mzxid } = await zk.set("/root/k", "after");
  const lines = [
    "addauth digest alice:secret",
    `get /k --at ${stat.czxid}`,
    "history /k",
    `undo ${mzxid}`,
    `undo ${mzxid} --yes`,
    "history",
  ];
  let messages = "";
  const print = (piece: string) => (messages += piece);
  await runZkCli(
    ["-server", `${address}/root`],
    {},
    { input: Readable.from([lines.join("\n")]), output: { out: print, err: print }, isTerminal: false },
  );
  expect(messages).toMatch(/\nbefore\n.*setData \/k\n.*Add --yes.*Undone with 1 change.*2 - history \/k/s);
  expect(await text("/root/k")).toBe("before");
});

test("the admin server responds with JSON lines", async () => {
  await zk.create("/h", { data: "mine", acl: ONLY_ALICE });
  const sendQuery = (query: string, headers = {}) =>
    fetch(`http://127.0.0.1:${server.server.adminPort}/v1/history/${query}`, { headers });
  const answer = await sendQuery("changes?path=/h", { authorization: `Basic ${btoa("alice:secret")}` });
  expect(jsonLines(await answer.text())).toMatchObject([
    { after: { data: "mine" }, users: ["alice"] },
    { type: "range" },
    { type: "end" },
  ]);
  const statuses = {
    "changes?path=/h": 403,
    "state?at=0xffff": 410,
    "state?depth=x": 400,
    "state?path=a&path=b": 400,
    diff: 400,
    other: 400,
  };
  for (const [query, status] of Object.entries(statuses))
    expect((await sendQuery(query)).status, query).toBe(status);
}, 60_000);

test("long results arrive complete, and only four are open at once", async () => {
  const data = "ü".repeat(70_000);
  await created("/big", data);
  await zk.set("/big", data);
  const answers = [1, 2, 3, 4, 5].map(() => sendHistoryQuery(zk, { queryType: "changes", path: "/big" }));
  for (const answer of answers.slice(0, 4)) expect((await answer.next()).value.after.data).toBe(data);
  await expect(answers[4]!.next()).rejects.toMatchObject({ code: "BUSY" });
  for (const answer of answers) await answer.return(undefined);
  await expect.poll(async () => (await online("history /config")).code, { timeout: 20_000 }).toBe(0);
}, 60_000);
