// The rule for PATH.schema.json, through the commands and the shell.
import { readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { createSecureContext } from "node:tls";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { Client } from "../../../src/client/client.ts";
import { parseAcl } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { directoryWith, type Files } from "../../support/cli/directories.ts";
import { framesOf, type RelayedConnection, startRelay } from "../../support/cli/recording-relay.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { runShell } from "../../support/cli/run-shell.ts";
import { commandsOf } from "../../support/clients/backup-commands.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { newDisk } from "../../support/data/storage.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";
import { until } from "../../support/until.ts";

const [GOOD, BETTER, BAD] = ['{"fee":3}', '{"fee":4}', '{"fee":"3"}'];
const schemaOf = (type: string, required = ["fee"]) =>
  JSON.stringify({ properties: { fee: { type } }, required });
const SCHEMA = schemaOf("number");
const REASON = "/fee must be a number, not a string";

let server: Awaited<ReturnType<typeof startWithDashboard>>;
let zk: Client;
let roots = 0;
let root: string;
let path: string;
let schemaPath: string;

beforeAll(async () => {
  server = await startWithDashboard();
  zk = await server.client();
});
afterAll(() => server[Symbol.asyncDispose]());
beforeEach(async () => {
  root = `/shop${roots++}`;
  path = `${root}/config`;
  schemaPath = `${path}.schema.json`;
  await zk.createAll(path, { data: GOOD });
  await zk.create(schemaPath, { data: SCHEMA });
});

type Result = ReturnType<typeof runMenagerie>;
const run = (...args: string[]): Result =>
  runMenagerie(args, { variables: { MENAGERIE_SERVER: server.address } });
const shell = (...args: string[]): Result => runShell(server.address, args);
const importFiles = (files: Files, ...flags: string[]) => run("import", directoryWith(files), root, ...flags);
const stored = async (at = path) => Buffer.from((await zk.get(at)).data ?? []).toString();
const edit = (data: string) =>
  runMenagerie(["edit", path, "--server", server.address], {
    variables: { EDITOR: `cp ${join(directoryWith({ data }), "data")}` },
  });

async function expectOk(result: Result): Promise<string> {
  const { code, out, err } = await result;
  expect(code, err).toBe(0);
  return out;
}

/** The command fails with this reason, and no znode of the test has changed. */
async function expectRefusal(command: () => Result, reason: string): Promise<string> {
  const state = () => Promise.all([root, path, schemaPath].map((each) => zk.exists(each)));
  const before = await state();
  const { code, err } = await command();
  expect([code, err]).toEqual([1, expect.stringContaining(reason)]);
  expect(await state()).toEqual(before);
  return err;
}

const exportOf = (znode: object): string =>
  join(
    directoryWith({
      file: JSON.stringify({ format: "menagerie-znodes/1", root: path, znodes: [{ path: "", ...znode }] }),
    }),
    "file",
  );

const ROUTES: Record<string, (data: string) => Result> = {
  set: (data) => run("set", path, data),
  "set --create": (data) => run("set", path, data, "--create"),
  create: (data) => run("create", path, data),
  "import of a directory": (config) => importFiles({ config }, "--overwrite"),
  "import of base64": (data) =>
    run("import", exportOf({ dataBase64: Buffer.from(data).toString("base64url") }), "--overwrite"),
  async copy(data) {
    const { path: source } = await zk.create("/source", { data, mode: "persistent-sequential" });
    return run("copy", source, path, "--overwrite");
  },
  async "copy --to-server"(data) {
    await using other = await startWithDashboard();
    await (await other.client()).createAll(path, { data });
    const servers = ["--server", other.address, "--to-server", server.address];
    return await run("copy", path, "--overwrite", ...servers);
  },
  "the shell's set": (data) => shell("set", path, data),
  "the shell's set -b": (data) => shell("set", "-b", path, btoa(data)),
  "the shell's create": (data) => shell("create", path, data),
  "the shell's import": (data) => shell("import", "-f", exportOf({ data })),
  "a chroot": (data) => run("set", "/config", data, "--server", server.address + root),
};

test.each(Object.entries(ROUTES))("%s refuses a bad value, and stores a good one", async (name, write) => {
  if (/(^|s )create/.test(name)) await zk.delete(path);
  const err = await expectRefusal(() => write(BAD), `config.schema.json: ${REASON}`);
  expect(err.includes("--force")).toBe(!name.includes("shell"));
  await expectOk(write(BETTER));
  expect(await stored()).toBe(BETTER);
});

test("edit keeps the file of a refused value", async () => {
  const [, file = ""] = /Your version is in (.*)/.exec(await expectRefusal(() => edit(BAD), REASON))!;
  expect(readFileSync(file, "utf8")).toBe(BAD);
  rmSync(dirname(file), { recursive: true });
  await expectOk(edit(BETTER));
  expect(await stored()).toBe(BETTER);
});

test("a znode without a schema, a sequential one and the root of a chroot take any data", async () => {
  await expectOk(run("create", `${root}/other`, "text"));
  await expectOk(run("create", "-s", path, "text"));
  await expectOk(shell("create", "-s", path, "text"));
  await expectOk(run("set", "/", "text", "--server", server.address + path));
});

test("broken JSON is refused, and so is emptying a value or a schema", async () => {
  await expectRefusal(() => run("set", path, "{"), "the value is not JSON");
  await expectRefusal(() => run("set", path, ""), "the value is empty");
  await expectRefusal(() => importFiles({ config: "" }, "--overwrite"), "the value is empty");
  await expectRefusal(() => run("set", schemaPath, ""), "it is empty");
});

test("both znodes can be deleted, and created without data", async () => {
  for (const create of [
    ["create", path],
    ["create", path, ""],
    ["set", "-c", path, ""],
    ["create", "-p", `${path}/a`, "text"],
  ]) {
    await expectOk(run("delete", "-R", path));
    await expectOk(run(...create));
  }
  await expectOk(run("set", schemaPath, schemaOf("string")));
  await expectOk(run("delete", schemaPath));
  await expectOk(run("create", schemaPath));
  await expectOk(run("set", path, "text"));
});

test("a schema is stored only if it is usable, and the value matches", async () => {
  await expectRefusal(
    () => run("set", schemaPath, schemaOf("string")),
    "/fee must be a string, not a number",
  );
  await expectRefusal(
    () => importFiles({ "config.schema.json": schemaOf("string") }, "--overwrite"),
    "/fee must be a string",
  );
  await expectRefusal(
    () => run("create", `${root}/new.schema.json`, schemaOf("nubmer")),
    "not a usable JSON Schema",
  );
  const external = '{"$defs":{"unused":{"$ref":"https://example.invalid/a.json"}}}';
  await expectRefusal(() => run("set", schemaPath, external), "Nothing is fetched");
});

test("a rollout adds a required field to the value first, and then to the schema", async () => {
  const stricter = schemaOf("number", ["fee", "currency"]);
  await expectRefusal(() => run("set", schemaPath, stricter), "/currency must be present");
  await expectOk(run("set", path, '{"fee":3,"currency":"EUR"}'));
  await expectOk(run("set", schemaPath, stricter));
});

test("a broken or unreadable schema is named, and can be replaced", async () => {
  await zk.set(schemaPath, "{");
  await expectRefusal(() => run("set", path, BETTER), `${schemaPath} is not a usable JSON Schema`);
  await zk.setAcl(schemaPath, parseAcl("world:anyone:wa"));
  const { code, err } = await run("set", path, BETTER);
  expect([code, err]).toEqual([1, expect.stringContaining(`${schemaPath}, which you may not read`)]);
  await expectOk(run("set", schemaPath, SCHEMA));
  expect(await stored()).toBe(GOOD);
});

test("without a schema, permissions decide as usual", async () => {
  await using closed = await startWithDashboard();
  const admin = await closed.client({ auth: [{ scheme: "digest", auth: "root:s3cr3t" }] });
  await admin.setAcl("/", parseAcl("auth::cdrwa,world:anyone:cdrw"));
  await admin.createAll("/inbox/a", { acl: parseAcl("world:anyone:cw") });
  await expectOk(run("set", "/inbox/a", "text", "--server", closed.address));
  await expectOk(run("create", "/inbox/b", "text", "--server", closed.address));
  const added = await runMenagerie(
    ["rule", "add", "subtree", "/inbox", "read=ip:10.0.0.1", "--server", closed.address],
    { variables: { MENAGERIE_AUTH: "root:s3cr3t" } },
  );
  expect(added.code, added.err).toBe(0);
  const { err } = await run("set", "/inbox/a", "text", "--server", closed.address);
  expect(err).toMatch(/^Insufficient permission: \/inbox\/a$/m);
});

test("a catastrophic pattern ends the command, and nothing is written", async () => {
  await zk.set(schemaPath, '{"pattern":"^([a-z0-9]+-?)+$"}');
  await expectRefusal(() => run("set", path, `"${"a".repeat(60)}!"`), "was ended after 5 s");
});

test("a large integer and a byte order mark are stored byte for byte", async () => {
  const data = '\ufeff{"fee": 9223372036854775807}';
  await expectOk(run("set", schemaPath, `\ufeff${schemaOf("integer")}`));
  await expectOk(run("set", path, data));
  expect(await stored()).toBe(data);
});

test("undo, move and the HTTP API do not check", async () => {
  const response = await fetch(`http://127.0.0.1:${server.port}/v1/znodes${path}`, {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ data: BAD }),
  });
  expect(response.status, await response.text()).toBe(200);
  const { mzxid } = await zk.set(path, GOOD);
  await expectOk(run("undo", zxidText(mzxid), path, "--yes"));
  expect(await stored()).toBe(BAD);
  await expectOk(run("move", path, `${root}/away`));
  await expectOk(run("move", `${root}/away`, path));
});

test("a restore of a backup does not check", async () => {
  const disk = newDisk();
  const { server: restored, client } = await startWithAdmin({}, { disk });
  const backups = commandsOf(disk, `127.0.0.1:${restored.adminPort}`);
  const before = await client();
  await before.createAll(path, { data: BAD });
  await before.create(schemaPath, { data: SCHEMA });
  expect(await backups("backup")).toMatch(/^exit 0/);
  await before.set(path, GOOD);
  expect(await backups("restore", { yes: true })).toMatch(/^exit 0/);
  expect(Buffer.from((await (await client()).get(path)).data!).toString()).toBe(BAD);
});

test("a schema that changes during a write may or may not apply to it, but applies to the next", async () => {
  const [{ code }] = await Promise.all([run("set", path, BAD), zk.set(schemaPath, schemaOf("string"))]);
  expect(await stored()).toBe(code === 0 ? BAD : GOOD);
  await expectRefusal(() => run("set", path, BETTER), "/fee must be a string");
});

describe("an import", () => {
  const many = (data: string): Files =>
    Object.fromEntries(Array.from({ length: 999 }, (_, at) => [`file${at}`, data]));

  test("checks a new value against a new schema", async () => {
    const files = { config: BAD, "config.schema.json": schemaOf("string") };
    await expectRefusal(
      () => importFiles({ ...files, config: BETTER }, "--overwrite"),
      "/fee must be a string",
    );
    await expectOk(importFiles(files, "--overwrite"));
    await expectRefusal(() => importFiles({ "new/a": BAD, "new/a.schema.json": SCHEMA }), REASON);
  });

  test("writes nothing if one of 1,000 files is bad", async () => {
    await expectRefusal(() => importFiles({ ...many("a"), config: BAD }, "--overwrite"), REASON);
  });

  test("fails as a dry run, unless it would keep the stored value", async () => {
    await expectRefusal(() => importFiles({ config: BAD }, "--dry-run"), REASON);
    await expectRefusal(
      () => importFiles({ config: BAD }, "--dry-run", "--overwrite", "--exit-code"),
      REASON,
    );
    await expectOk(importFiles({ config: BAD, "config.schema.json": schemaOf("string") }, "--dry-run"));
    await expectOk(importFiles({ config: BAD }, "--dry-run", "--keep-existing"));
  });

  test("obeys a schema that it prunes once more, but ignores a value that it prunes", async () => {
    const flags = ["--overwrite", "--prune", "--yes"];
    await expectRefusal(() => importFiles({ config: BAD }, ...flags), REASON);
    expect(await expectOk(importFiles({ config: BETTER }, ...flags))).toContain(`delete ${schemaPath}`);
    await expectOk(importFiles({ "config.schema.json": schemaOf("string") }, ...flags));
  });

  test("lists a folder, instead of asking for the schema of each file", async () => {
    const requests = await requestsOf("import", directoryWith(many("a")), root, "--dry-run");
    expect(requests.filter((frame) => frame.includes(".schema.json"))).toEqual([]);
  });
});

/** The requests of a command, without its handshake. */
async function requestsOf(...args: string[]): Promise<Buffer[]> {
  const connections: RelayedConnection[] = [];
  const relay = await startRelay(Number(server.address.split(":")[1]), createSecureContext(), connections);
  onTestFinished(() => relay.close());
  await expectOk(run(...args, "--server", relay.address));
  await until("the session is closed", () => connections[0]!.isClosed, 30_000);
  return framesOf(connections[0]!).slice(1);
}

test("without a schema, a short command makes up for its one read by not waiting for the close", async () => {
  const opcodes = (await requestsOf("set", root, "text")).map((frame) => frame.readInt32BE(4));
  expect(opcodes).toEqual([OpCode.exists, OpCode.setData, OpCode.closeSession]);
  const { close } = Client.prototype;
  const spy = vi.spyOn(Client.prototype, "close").mockImplementation(function (this: Client) {
    return close.call(this).then(() => new Promise(() => {}));
  });
  onTestFinished(() => spy.mockRestore());
  for (const command of [run, shell]) {
    await expectOk(command("set", root, "text"));
    await expectOk(command("create", `${root}/${command.name}`, "text"));
  }
  expect(spy).toHaveBeenCalledTimes(4);
});

test("menagerie apps reports a value that another client has broken", async () => {
  expect(await expectOk(run("apps", root))).toMatch(/^OK +Configuration +\S+config +Matches its schema$/m);
  await zk.set(path, BAD);
  await zk.create(`${root}/early.schema.json`, { data: SCHEMA });
  const { code, out } = await run("apps", root);
  expect([code, out]).toEqual([1, expect.stringContaining(REASON)]);
  expect(out).toContain("1 of 2 configurations has problems.");
  expect(JSON.parse((await run("apps", path, "--json")).out)).toMatchObject({
    healthy: false,
    configurations: [{ path, problem: expect.stringContaining(REASON) }],
  });
  const gauges = (await run("apps", root, "--prometheus")).out.match(
    /(?<=^menagerie_app_configuration_invalid.*path=).*/gm,
  );
  expect(gauges).toEqual([`"${path}"} 1`, `"${root}/early"} 0`]);
});
