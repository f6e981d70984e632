import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { runZkCli } from "../../../src/cli/shell/run-zk-cli.ts";
import type { Client } from "../../../src/client/index.ts";
import { configFromEntries, startServer } from "../../../src/server/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";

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
  const [variables, to] = [{ MENAGERIE_AUTH: "ann:s3cr3t" }, `--to-server 127.0.0.1:${other.port}`];
  await run("create -p /copied/a x");
  await zk.create("/copied/session", { mode: "ephemeral" });
  expect((await run(`copy /copied ${to}`, "", variables)).out).toContain("2 created");
  expect((await target.children("/copied")).children).toEqual(["a"]);
  await target.create("/private", { acl: [{ perms: 31, id: { scheme: "auth", id: "" } }] });
  expect((await run(`copy /copied /private/x ${to}`, "", variables)).code).toBe(1);
  expect((await run(`copy /copied /private/x ${to} --to-auth ann:s3cr3t`)).code).toBe(0);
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

test("the shell understands --server=, and makes no write after an unknown option", async () => {
  const streams = { input: Readable.from([]), output: { out() {}, err() {} }, isTerminal: false };
  expect(await runZkCli([`--server=${address}`, "create", "/right"], {}, streams)).toBe(0);
  expect(await runZkCli(["-server", address, "--sever=x", "create", "/wrong"], {}, streams)).toBe(1);
  const input = Readable.from(["create /wrong\n"]);
  await runZkCli(["-server", address, "--sever=x"], {}, { ...streams, input });
  expect([await zk.exists("/right"), await zk.exists("/wrong")]).toEqual([expect.anything(), null]);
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
  const [directory, umask] = [mkdtempSync(join(tmpdir(), "menagerie-cli-")), process.umask()];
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
