import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { runZkCli } from "../../../src/cli/shell/run-zk-cli.ts";
import { type Client, parseAcl } from "../../../src/client/index.ts";
import { configFromEntries, startServer } from "../../../src/server/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { runShell } from "../../support/cli/run-shell.ts";

let server: TestServer;
let zk: Client;
let address: string;

beforeAll(async () => {
  server = await startTestServer();
  zk = await server.connect();
  address = `127.0.0.1:${server.port}`;
});
afterAll(() => server[Symbol.asyncDispose]());

function run(line: string, input: Uint8Array | string = "", variables = {}) {
  return runMenagerie(line.split(" "), {
    variables: { MENAGERIE_SERVER: address, ...variables },
    readInput: async () => Buffer.from(input),
  });
}

test("create, set, get, stat and delete work on one znode", async () => {
  expect(await run("create /a/b x")).toMatchObject({ code: 1, err: expect.stringContaining("--parents") });
  expect(await run("create -p /a/b x")).toEqual({ code: 0, out: "/a/b\n", err: "" });
  expect((await run("create -s /a/")).out).toBe("/a/0000000001\n");
  expect((await run("set /a/b --file - --if-version 0", Uint8Array.of(255, 0))).code).toBe(0);
  expect(JSON.parse((await run("get /a/b --json")).out)).toMatchObject({ dataBase64: "/wA=" });
  expect(JSON.parse((await run("set /a/b y -v 0 --json")).err).error).toMatchObject({
    code: "BADVERSION",
    exitCode: 1,
  });
  expect(await run("delete /a")).toEqual({ code: 1, out: "", err: "Node not empty: /a\n" });
  expect((await run("delete -R /a --dry-run")).out).toBe("Would delete 3 znodes.\n");
  expect((await run("delete -R /")).code).toBe(1);
  expect((await run("delete -R /a")).out).toBe("Deleted 3 znodes.\n");
  expect((await run("stat /a")).code).toBe(1);
});

test("a recursive delete that leaves znodes behind fails", async () => {
  await run("create -p /kept/a/b");
  await run("acl set /kept/a world:anyone:r");
  expect((await run("delete -R /kept")).code).toBe(1);
});

test("acl set rejects an ACL with an invalid part, and sets a valid one on a subtree", async () => {
  await run("create -p /acl/child");
  expect((await run("acl set /acl world:anyone:rx")).code).toBe(1);
  expect((await run("acl get /acl")).out).toBe("world:anyone:cdrwa\n");
  expect((await run("acl set -R /acl auth::cdrwa", "", { MENAGERIE_AUTH: "ann:s3cr3t" })).code).toBe(0);
  expect((await run("get /acl/child")).err).toContain("--auth-file");
  expect((await run("get /acl/child --auth ann:s3cr3t")).code).toBe(0);
});

test("watch prints a change and exits after --count", async () => {
  await zk.create("/watched");
  let isDone = false;
  const watching = run("watch /watched --count 1 --json").finally(() => (isDone = true));
  while (!isDone) await zk.set("/watched", "x");
  expect(JSON.parse((await watching).out)).toMatchObject({ path: "/watched" });
});

test("copy reaches another ensemble, which gets none of the source's credentials", async () => {
  await using other = await startTestServer();
  const target = await other.connect({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  const variables = { MENAGERIE_AUTH: "ann:s3cr3t" };
  const to = `--to-server 127.0.0.1:${other.port}`;
  await run("create -p /copied/a x");
  await zk.create("/copied/session", { mode: "ephemeral" });
  expect((await run(`copy /copied ${to}`, "", variables)).out).toContain("2 created");
  expect((await target.children("/copied")).children).toEqual(["a"]);
  await target.create("/private", { acl: [{ perms: 31, id: { scheme: "auth", id: "" } }] });
  expect((await run(`copy /copied /private/x ${to} --widen-acls`, "", variables)).code).toBe(1);
  expect((await run(`copy /copied /private/x ${to} --widen-acls --to-auth ann:s3cr3t`)).code).toBe(0);
});

describe("import", () => {
  const acl = [{ id: "anyone", scheme: "world", permissions: ["read", "create", "admin"] }];
  const tree = (path: string, data: string, t: object[] = []) => ({ h: { acl, path, data }, t });
  const acls = [{ perms: 21, id: { scheme: "world", id: "anyone" } }];

  test("prints no warning when many reads wait for the connection", async () => {
    const warn = vi.spyOn(process, "emitWarning");
    onTestFinished(() => warn.mockRestore());
    const children = Array.from({ length: 50 }, (_, at) => tree(`/app/${at}`, ""));
    const file = gzipSync(JSON.stringify([tree("/app", "", children)]));
    expect(await run("import - /many --dry-run", file)).toMatchObject({ code: 0 });
    expect(warn).not.toHaveBeenCalled();
  });

  test.each([
    ["ZooNavigator", gzipSync(JSON.stringify([tree("/app", "", [tree("/app/a", "/wA=")])]))],
    [
      "zk-shell",
      JSON.stringify({ "/app": { content: null, acls: [] }, "/app/a": { content: "/wA=", acls } }),
    ],
  ])("reads an export of %s", async (tool, file) => {
    expect((await run(`import - /${tool}`, file)).out).toContain("2 created");
    expect([...(await zk.get(`/${tool}/a`)).data!]).toEqual([255, 0]);
    expect((await run(`acl get /${tool}/a`)).out).toBe("world:anyone:cra\n");
  });

  test.each([
    ["base64", JSON.stringify([tree("/bad", "", [tree("/bad/a", "not base64!")])])],
    ["acl must be", JSON.stringify([{ h: { path: "/bad", data: "" }, t: [] }])],
    ["acls must be", JSON.stringify({ "/bad": { content: "", acls: [{ perms: 64, id: acls[0]!.id }] } })],
    ["damaged gzip", gzipSync(JSON.stringify([tree("/bad", "")])).subarray(0, 30)],
    ["not an export", "[]"],
  ])("names the cause (%s) and writes nothing", async (cause, file) => {
    expect(await run("import -", file)).toMatchObject({ code: 1, err: expect.stringContaining(cause) });
    expect(await zk.exists("/bad")).toBeNull();
  });
});

test("the shell understands --server=, and refuses an unknown option", async () => {
  const streams = { input: Readable.from([]), output: { out() {}, err() {} }, isTerminal: false };
  expect(await runZkCli([`--server=${address}`, "create", "/right"], {}, streams)).toBe(0);
  expect(await runShell(address, ["-verbose", "create", "/refused"])).toMatchObject({ code: 1 });
  expect(await zk.exists("/refused")).toBeNull();
  expect(await zk.exists("/right")).not.toBeNull();
});

test("the shell of menagerie cli accepts the shared variables and flags", async () => {
  await run("create /private --acl auth::cdrwa --auth ann:s3cr3t");
  expect((await run("cli --json set /private x")).code).toBe(1);
  expect((await run("cli --json --auth ann:s3cr3t --timeout 9000 set /private x")).code).toBe(0);
});

test("completion offers commands, flags and znode paths, and quotes them for bash", async () => {
  await zk.createAll("/names/a $(b):c/d");
  const complete = async (MENAGERIE_LINE: string, shell = "fish") =>
    (await run(`completion ${shell} --complete`, "", { MENAGERIE_LINE })).out.trimEnd().split("\n");
  expect(await complete("menagerie cop")).toEqual(["words", "copy"]);
  expect(await complete("menagerie acl set --rec")).toEqual(["words", "--recursive"]);
  expect(await complete("menagerie import ")).toEqual(["file"]);
  expect(await complete("menagerie get -s '/names/a $")).toEqual([
    "words",
    "/names/a $(b):c",
    "/names/a $(b):c/",
  ]);
  expect((await complete("menagerie get /names/", "bash"))[1]).toBe("/names/a\\ \\$\\(b\\)\\:c");
});

test("status and backup find the AdminServer from the client address", async () => {
  const config = configFromEntries({
    dataDir: "/data",
    clientPort: "0",
    clientPortAddress: "127.0.0.1",
    "admin.enableServer": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": "0",
    "admin.admitAllCallers": "true",
  });
  const running = await startServer(config, { disk: new MemoryDisk() });
  const directory = mkdtempSync(join(tmpdir(), "menagerie-cli-"));
  const umask = process.umask();
  onTestFinished(async () => {
    process.umask(umask);
    rmSync(directory, { recursive: true });
    await running.close();
  });
  const named = `--server 127.0.0.1:${running.clientPort}`;
  expect(await run(`backup ${directory} ${named}`)).toMatchObject({ code: 0, err: "" });
  expect(JSON.parse((await run(`status --json ${named}`)).out)).toMatchObject({
    healthy: true,
    members: [{ role: "standalone" }],
  });
  expect((await run(`backup ${directory}`)).err).toContain("admin.enableServer=true");
});

/** The bytes that a command writes to a pipe. */
async function piped(line: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  const output = { out: (text: string | Uint8Array) => chunks.push(Buffer.from(text)), err() {} };
  await runMenagerie(line.split(" "), { variables: { MENAGERIE_SERVER: address }, output });
  return Buffer.concat(chunks);
}

test.each([
  ["invalid UTF-8", Buffer.from([0xff, 0x41, 0xc3]), ""],
  ["a number that is valid UTF-8", Buffer.from([0, 0, 0, 7]), ""],
  ["text", Buffer.from("é\ttext\r\n"), "\n"],
  ["no bytes", Buffer.alloc(0), "\n"],
])("get passes %s to a pipe, and --raw is exact", async (_name, data, added) => {
  await run(`set --create /bytes/value ${data.length > 0 ? "--file -" : ""}`, data);
  expect(await piped("get /bytes/value")).toEqual(Buffer.concat([data, Buffer.from(added)]));
  expect(await piped("get /bytes/value --raw")).toEqual(data);
});

test("control characters reach a terminal neither from data nor from a user's name", async () => {
  const { isTTY } = process.stdout;
  onTestFinished(() => void (process.stdout.isTTY = isTTY));
  process.stdout.isTTY = true;
  const eve = await server.connect({ auth: [{ scheme: "digest", auth: "eve\x1b[2J\x9b\nline:s3cr3t" }] });
  await eve.create("/controls", { data: "a\x1b[2J\nb", acl: parseAcl("world:anyone:r,auth::a") });
  expect((await run("get /controls")).out).toBe("a\\x1b[2J\nb\n");
  expect((await run("acl get /controls")).out).toContain("eve\\x1b[2J\\x9b\\x0aline");
  expect((await runShell(address, ["getAcl", "/controls"])).out).toContain("eve\\x1b[2J\\x9b\\x0aline");
});

test("ls -1 prints one name per line, and export takes - for standard output", async () => {
  for (const name of ["b", "a c"]) await zk.createAll(`/lines/${name}`);
  expect([(await run("ls -1 /lines")).out, (await run("ls -1 /lines/b")).out]).toEqual(["a c\nb\n", ""]);
  expect(JSON.parse((await run("export /lines -")).out).znodes.length).toBe(3);
});

test.each([
  ["delete /versioned", "BADVERSION"],
  ["delete /versioned --dry-run", "BADVERSION"],
  ["acl set /versioned world:anyone:r", "BADVERSION"],
])("%s obeys --if-version", async (line, code) => {
  await zk.createIfAbsent("/versioned");
  expect(JSON.parse((await run(`${line} --if-version 5 --json`)).err).error.code).toBe(code);
  // A version is negative after 2^31 writes.
  expect(JSON.parse((await run(`${line} --if-version -2147483648 --json`)).err).error.code).toBe(code);
  expect(await zk.exists("/versioned")).toMatchObject({ aversion: 0 });
});

test("acl set -R leaves /zookeeper alone, and --partial skips what it may not change", async () => {
  await using own = await startTestServer();
  const client = await own.connect();
  await client.create("/locked", { acl: parseAcl("world:anyone:r") });
  await client.create("/open");
  const line = `acl set -R / world:anyone:ra --json --server ${own.connectString}`;
  expect((await run(line)).code).toBe(1);
  expect(JSON.parse((await run(`${line} --partial`)).out)).toMatchObject({ changed: 2, skipped: 1 });
  expect(await client.exists("/zookeeper/quota")).toMatchObject({ aversion: 0 });
});

test("move checks with --dry-run, and refuses a subtree with an ephemeral znode", async () => {
  await zk.createAll("/moving/a");
  expect((await run("move /moving /moved --dry-run")).out).toBe("Would move 2 znodes to /moved.\n");
  await zk.create("/moving/e", { mode: "ephemeral" });
  expect(await run("move /moving /moved")).toMatchObject({
    code: 1,
    err: expect.stringContaining("ephemeral"),
  });
  expect(await zk.exists("/moved")).toBeNull();
});

test.each([
  ["rm", "delete"],
  ["put", "set"],
  ["mv", "move"],
])("%s is not run, but suggests %s", async (name, meant) => {
  expect(await run(`${name} /a`)).toMatchObject({
    code: 1,
    err: expect.stringContaining(`Did you mean ${meant}?`),
  });
});

test.each(["get", "get /a --bogus", "history /a --last x"])(
  "the usage error of %s is JSON with --json",
  async (line) => {
    expect(JSON.parse((await run(`${line} --json`)).err).error).toMatchObject({ code: "USAGE", exitCode: 1 });
  },
);

describe("edit", () => {
  /** An editor that runs a script with the file's name. */
  const editWith = (script: string) => run("edit /edited", "", { EDITOR: `sh -c '${script}' sh` });
  beforeEach(() => run("set --create /edited old"));

  test("stores the file without the line break that the editor has added", async () => {
    expect((await editWith('echo " new" >> "$1"')).code).toBe(0);
    expect((await zk.getText("/edited")).value).toBe("old new");
  });

  test.each([
    ["true", 0],
    ["exit 1", 1],
  ])("writes nothing after: %s", async (script, code) => {
    const before = await zk.exists("/edited");
    expect([(await editWith(script)).code, await zk.exists("/edited")]).toEqual([code, before]);
  });

  test("writes nothing, and keeps the saved file, if the editor fails", async () => {
    const { code, err } = await editWith('echo mine > "$1"; exit 1');
    const file = /Your version is in (.*)/.exec(err)![1]!;
    onTestFinished(() => rmSync(dirname(file), { recursive: true }));
    expect([code, (await zk.getText("/edited")).value, readFileSync(file, "utf8")]).toEqual([
      1,
      "old",
      "mine\n",
    ]);
  });

  test("keeps the file, and the other client's value, after a concurrent change", async () => {
    const other = `"${process.execPath}" dist/bin/menagerie.js set /edited theirs --server ${address}`;
    const { code, err } = await editWith(`${other}; echo mine > "$1"`);
    const file = /Your version is in (.*)/.exec(err)![1]!;
    onTestFinished(() => rmSync(dirname(file), { recursive: true }));
    expect([code, (await zk.getText("/edited")).value, readFileSync(file, "utf8")]).toEqual([
      1,
      "theirs",
      "mine\n",
    ]);
  });
});
