import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { exportLines } from "../../../src/actions/export/export-file.ts";
import { EXPORT_FORMAT, type ExportedZnode, parseExport } from "../../../src/actions/export/export-format.ts";
import { clientTarget } from "../../../src/actions/import/client-target.ts";
import { applyImport, planImport } from "../../../src/actions/import/import-plan.ts";
import { inspect } from "../../../src/actions/inspect.ts";
import { aclFromEntries, aclToEntries, exportedZnode } from "../../../src/actions/znode-values.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { runZkCli } from "../../../src/cli/shell/run-zk-cli.ts";
import { type Client, connect } from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { pageTarget, writeFromPage } from "../../../src/dashboard/shared/page-import.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";

const directory = mkdtempSync(join(tmpdir(), "export-import-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const digestOf = (user: string) => `${user}:${createHash("sha1").update(`${user}:s3cr3t`).digest("base64")}`;
const [ANN, BOB] = ["ann", "bob"].map((user) => `digest:${digestOf(user)}:cdrwa`) as [string, string];
const OPEN = "world:anyone:cdrwa";
const READ = "world:anyone:r";
const signal = new AbortController().signal;

/** A server with a super user's client. Exports and imports run as ann. */
async function start(entries: Record<string, string> = {}) {
  const config = configFromEntries({
    dataDir: "/data",
    preAllocSize: "16",
    clientPort: "0",
    clientPortAddress: "127.0.0.1",
    "admin.enableServer": "true",
    "admin.trustLocalCallers": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": "0",
    "DigestAuthenticationProvider.superDigest": digestOf("super"),
    "authProvider.x509": "org.apache.zookeeper.server.auth.X509AuthenticationProvider",
    ...entries,
  });
  const server = await startServer(config, {
    disk: new VirtualDisk({ rng: createPrng(1) }),
    log: SILENT_LOG,
  });
  onTestFinished(() => server.close());
  await server.ready();
  const address = `127.0.0.1:${server.clientPort}`;
  const zk = await connect(address, { auth: [{ scheme: "digest", auth: "super:s3cr3t" }] });
  onTestFinished(() => zk.close());
  const api = new DashboardCaller(server.adminPort!);
  await api.signIn({ user: "ann", password: "s3cr3t" });
  return { zk, api, address };
}
type Fixture = Awaited<ReturnType<typeof start>>;

/** Runs one command as ann, and rejects with its error output if it fails. */
async function shell({ address }: Fixture, command: string): Promise<string> {
  let err = "";
  const output = { out: () => undefined, err: (text: string) => void (err += text) };
  const input = Readable.from([`addauth digest ann:s3cr3t\n${command}\n`]);
  if ((await runZkCli(["-server", address], {}, { input, output, isTerminal: false })) !== 0)
    throw new Error(err);
  return err;
}

interface Tool {
  export(fixture: Fixture, root: string): Promise<string>;
  /** Resolves with the warnings. */
  import(fixture: Fixture, text: string, root: string, existing?: "keep" | "overwrite"): Promise<string>;
}

const FILE = join(directory, "export.json");
const TOOLS: Record<"shell" | "dashboard", Tool> = {
  shell: {
    export: (fixture, root) =>
      shell(fixture, `export ${root} ${FILE}`).then(() => readFileSync(FILE, "utf8")),
    async import(fixture, text, root, existing) {
      writeFileSync(FILE, text);
      const err = await shell(fixture, `import ${FILE} ${root}${existing === "overwrite" ? " -f" : " -k"}`);
      // Every import that creates znodes has this note, which is no warning about the file.
      return err.replace(/^Note: The versions of recreated znodes start again at 0.*\n/m, "");
    },
  },
  dashboard: {
    async export({ api }, root) {
      const steps = await api.pieces("export", { path: root });
      const znodes = steps.flatMap(({ found }) => found);
      return exportLines({ root, unreadable: steps.at(-1)!.denied, znodes }).join("");
    },
    async import({ api }, text, root, existing = "keep") {
      const call = api.call.bind(api);
      const plan = await planImport(pageTarget(call), parseExport(text, "f"), { root, existing, signal });
      await writeFromPage(call, root, plan, { signal });
      return plan.warnings.join();
    },
  },
};

async function plant(zk: Client, znodes: Record<string, readonly string[]>): Promise<void> {
  for (const [path, acl] of Object.entries(znodes))
    await zk.create(path, { data: "old", acl: aclFromEntries(acl) });
}

async function dump(zk: Client, root: string, name = ""): Promise<ExportedZnode[]> {
  const path = root + name || "/";
  const [{ data }, { acl }, { children }] = await Promise.all([
    zk.get(path),
    zk.getAcl(path),
    zk.children(path),
  ]);
  const below = await Promise.all(children.sort().map((child) => dump(zk, root, `${name}/${child}`)));
  return [exportedZnode(name, data, aclToEntries(acl)), ...below.flat()];
}

const fileOf = (znodes: readonly object[]) =>
  JSON.stringify({
    format: EXPORT_FORMAT,
    root: "/m",
    znodes: [{ path: "" }, ...znodes].map((znode) => ({ data: "new", ...znode })),
  });
const MANY = Array.from({ length: 250 }, (_, index) => ({ path: `/a${index}` }));
const chain = (depth: number) =>
  Array.from({ length: depth }, (_, index) => ({ path: "/z".repeat(index + 1) }));

describe.each(Object.entries(TOOLS))("the %s", (name, tool) => {
  async function expectRejected(fixture: Fixture, text: string, message: RegExp, root = "/new/place") {
    const before = await dump(fixture.zk, "");
    await expect(tool.import(fixture, text, root, "overwrite")).rejects.toThrow(message);
    expect(await dump(fixture.zk, "")).toEqual(before);
  }

  test("reproduces data and ACLs", async () => {
    const fixture = await start();
    const { zk } = fixture;
    await plant(zk, {
      "/m": [ANN, BOB],
      "/m/x509": [READ, "x509:CN=ann,O=Acme:cdrwa", "x509:CN=urn:a:r,O=b:w"],
      "/m/ip": [READ, "ip:10.0.0.0/8:rw", "ip:127.0.0.1:"],
      "/m/read-only": [READ],
    });
    const data = { null: null, empty: "", bom: "\ufeffa", bytes: Uint8Array.of(0xff, 0) };
    for (const [name, value] of Object.entries(data)) await zk.create(`/m/${name}`, { data: value });
    for (const { path } of [...MANY, ...chain(40)]) await zk.create(`/m${path}`);
    await zk.create("/m/container", { mode: "container" });
    expect(await tool.import(fixture, await tool.export(fixture, "/m"), "/new/place")).toBe("");
    expect(await dump(zk, "/new/place")).toEqual(await dump(zk, "/m"));
  });

  test("reproduces containers and TTL znodes", async () => {
    const fixture = await start({ extendedTypesEnabled: "true" });
    const { zk } = fixture;
    await zk.create("/m", { mode: "container" });
    await zk.create("/m/token", { mode: "persistent-ttl", ttlMs: 3_600_000 });
    await zk.create("/m/plain");
    await tool.import(fixture, await tool.export(fixture, "/m"), "/n");
    expect(
      await Promise.all(["/n", "/n/token", "/n/plain"].map((path) => inspect(zk, "znode", path))),
    ).toMatchObject([
      { mode: "container" },
      { mode: "persistent-ttl", ttlMs: 3_600_000 },
      { mode: "persistent" },
    ]);
  });

  test.each([
    ["with ADMIN", OPEN, 5_000_000],
    ["without ADMIN", "world:anyone:cdrw", 1205],
  ])("continues a queue above its imported items, %s", async (_, acl, last) => {
    const fixture = await start();
    const item = (sequence: number) => `/n-${String(sequence).padStart(10, "0")}`;
    const items = [5, last].map((sequence) => ({ path: `/q${item(sequence)}` }));
    const text = fileOf([{ path: "/q", acl: [acl], counter: items.length }, ...items]);
    // As if an earlier import had been interrupted before its counters.
    await plant(fixture.zk, { "/resumed": [OPEN], "/resumed/q": [acl] });
    for (const { path } of items) await fixture.zk.create(`/resumed${path}`);
    for (const root of ["/new", "/resumed"]) {
      const output =
        name === "shell" && root === "/resumed" ? /^This raises the sequence counter.*\n$/ : /^$/;
      expect(await tool.import(fixture, text, root)).toMatch(output);
      const { path } = await fixture.zk.create(`${root}/q/n-`, { mode: "persistent-sequential" });
      expect(path).toBe(`${root}/q${item(last + 1)}`);
      expect(await fixture.zk.countDescendants(`${root}/q`)).toBe(3);
    }
  });

  test.each([
    ["world:anyone:cra", "0000000005", /^failed.*counter of \/m\/q could not be raised/s],
    ["world:anyone:cdrw", "0005000000", /^failed.*counter of \/m\/q could not be raised/s],
    [OPEN, "1700000000", /^(?!failed).*children of \/m\/q may sort before them/s],
  ])("reports a counter that stays low under %s with the item %s", async (acl, digits, report) => {
    const fixture = await start();
    const text = fileOf([{ path: "/q", acl: [acl] }, { path: `/q/n-${digits}` }]);
    expect(await tool.import(fixture, text, "/m").catch((error) => `failed: ${error}`)).toMatch(report);
    expect((await fixture.zk.children("/m/q")).children).toEqual([`n-${digits}`]);
  });

  test("rejects an export with hidden hashes", async () => {
    const fixture = await start();
    await plant(fixture.zk, { "/m": [OPEN], "/m/bob": [READ, BOB] });
    const text = await TOOLS.dashboard.export(fixture, "/m");
    await expectRejected(fixture, text, /"digest:bob:x:cdrwa" .* lacks its password hash/);
    await fixture.zk.set("/m", "changed");
    expect(await tool.import(fixture, text, "/m", "overwrite")).toBe("");
  });

  test.each<[string, readonly object[], RegExp]>([
    [
      "a scheme that the server lacks",
      [{ path: "/z", acl: ["sasl:bob:r"] }],
      /rejects the ACL of \/new\/place\/z/,
    ],
    ["an invalid id", [{ path: "/z", acl: ["ip:nowhere:r"] }], /rejects the ACL/],
    ["an unknown permission", [{ path: "/z", acl: ["world:anyone:x"] }], /znode 252 .*entry 1/],
    ["an empty ACL", [{ path: "/z", acl: [] }], /acl must be a list/],
    ["invalid base64", [{ path: "/z", dataBase64: "a*b=" }], /not valid base64/],
    ["half a character", [{ path: "/z", data: "\ud800" }], /surrogate/],
    ["a repeated path", [{ path: "/a1" }], /occurs twice/],
    ["a missing parent", [{ path: "/z/z" }], /neither in the file nor on the server/],
    [
      "too much data",
      [{ path: "/z", data: "x".repeat(1 << 20) }],
      name === "shell" ? /place\/z is too large for .* CLIENT_JVMFLAGS/ : /place\/z could not be checked/,
    ],
    ["a locked parent", [{ path: "/z", acl: [BOB] }, { path: "/z/z" }], /does not let you create/],
    [
      "a locked parent of an earlier batch",
      [
        { path: "/a", acl: [READ] },
        ...MANY.map(({ path }) => ({ path: `/a-${path.slice(1)}` })),
        { path: "/a/z" },
      ],
      /does not let you create \/new\/place\/a\/z/,
    ],
    [
      "a locked parent deep in the tree",
      [...chain(38), { path: "/z".repeat(39), acl: [READ] }, { path: "/z".repeat(40) }],
      /does not let you create \/new\/place(\/z){40}\./,
    ],
  ])("writes nothing if the file ends with %s", async (_, last, message) => {
    await expectRejected(await start(), fileOf([...MANY, ...last]), message);
  });

  test.each<[string, readonly string[], RegExp]>([
    ["may not be read", [BOB], /you may not read it/],
    ["may not be written", [`digest:${digestOf("ann")}:r`], /you may not write \/m\/z/],
    ["would expose the data", [OPEN], /\/m\/z would be open to more clients than the source/],
  ])("writes nothing if an existing znode %s", async (_, acl, message) => {
    const fixture = await start();
    await plant(fixture.zk, { "/m": [OPEN], "/m/z": acl });
    await expectRejected(fixture, fileOf([...MANY, { path: "/z", acl: [ANN] }]), message, "/m");
  });

  test("refuses children below a znode that is less protected than in the file, unless that is the root", async () => {
    const fixture = await start();
    await plant(fixture.zk, { "/open": [OPEN], "/same": [ANN, BOB] });
    const protectedBy = (...acl: string[]) =>
      JSON.stringify({
        format: EXPORT_FORMAT,
        root: "/m",
        znodes: [
          { path: "", data: null, acl },
          { path: "/c", data: "" },
        ],
      });
    for (const text of [protectedBy(ANN, BOB), protectedBy("auth::cdrwa")])
      await expectRejected(fixture, text, /\/open would be open to more clients than the source/, "/open");
    for (const root of ["/same", ""]) {
      await tool.import(fixture, protectedBy(ANN, BOB), root || "/");
      expect(await fixture.zk.exists(`${root}/c`)).not.toBeNull();
    }
  });

  test.each([
    ["countHardLimit", 253, "from 2 to 253 znodes"],
    ["byteHardLimit", 759, "from 6 to 759 bytes"],
  ])("writes nothing unless the whole import fits the %s", async (key, needed, message) => {
    const fixture = await start({ enforceQuota: "true" });
    await plant(fixture.zk, { "/q": [OPEN], "/q/m": [OPEN] });
    const quota = "/zookeeper/quota/q";
    const limit = (value: number) => `count=-1,bytes=-1=;${key}=${value}`;
    await fixture.zk.create(quota);
    await fixture.zk.create(`${quota}/zookeeper_limits`, { data: limit(needed - 1) });
    await fixture.zk.create(`${quota}/zookeeper_stats`, { data: "count=0,bytes=0" });
    const text = fileOf([...MANY, { path: "/z", dataBase64: "/wD/" }]);
    await expectRejected(fixture, text, new RegExp(`/q would grow ${message}`), "/q/m");
    await fixture.zk.set(`${quota}/zookeeper_limits`, limit(needed));
    await tool.import(fixture, text, "/q/m", "overwrite");
    expect(await fixture.zk.countDescendants("/q/m")).toBe(251);
  });

  test("writes nothing below an ephemeral znode", async () => {
    const fixture = await start();
    await fixture.zk.create("/m", { mode: "ephemeral" });
    await expectRejected(fixture, fileOf([{ path: "/z" }]), /is ephemeral/, "/m");
  });

  test("warns of an existing znode with another ACL, and expands auth", async () => {
    const fixture = await start();
    await plant(fixture.zk, { "/m": [OPEN], "/m/a": [ANN] });
    const text = fileOf([
      { path: "/a", acl: [OPEN] },
      { path: "/b", acl: ["auth::cdrwa"] },
    ]);
    expect(await tool.import(fixture, text, "/m", "overwrite")).toMatch(
      /differs from the file for \/m\/a\s*$/,
    );
    expect((await dump(fixture.zk, "/m")).map(({ data, acl }) => [data, acl])).toEqual([
      ["new", [OPEN]],
      ["new", [ANN]],
      ["new", [ANN]],
    ]);
  });

  test("imports the largest znode that a request can hold", async () => {
    const fixture = await start();
    // 47 bytes of a create with the open ACL are neither path nor data.
    const data = "x".repeat(0xfffff - 47 - "/m/z".length);
    await tool.import(fixture, fileOf([{ path: "/z", data }]), "/m");
    expect((await fixture.zk.exists("/m/z"))?.dataLength).toBe(data.length);
  });
});

test("the shell refuses an export with hidden hashes", async () => {
  const fixture = await start();
  await plant(fixture.zk, { "/m": [READ, BOB] });
  await expect(TOOLS.shell.export(fixture, "/m")).rejects.toThrow(
    "hides the password hashes in 1 of the ACLs",
  );
});

test("an unreadable znode fails the shell's export, and makes the dashboard's unfit for import", async () => {
  const fixture = await start();
  await plant(fixture.zk, { "/m": [OPEN], "/m/bob": [BOB] });
  await expect(TOOLS.shell.export(fixture, "/m")).rejects.toThrow("Insufficient permission");
  const text = await TOOLS.dashboard.export(fixture, "/m");
  for (const tool of Object.values(TOOLS))
    await expect(tool.import(fixture, text, "/n")).rejects.toThrow("could not read (1)");
  expect(await fixture.zk.exists("/n")).toBeNull();
});

test("an overwrite fails if the znode has changed since the check", async () => {
  const { zk } = await start();
  await plant(zk, { "/m": [OPEN] });
  const target = clientTarget(zk);
  const plan = await planImport(target, parseExport(fileOf([]), "f"), {
    root: "/m",
    existing: "overwrite",
    signal,
  });
  await zk.set("/m", "theirs");
  await expect(applyImport(target, plan, signal)[Symbol.asyncIterator]().next()).rejects.toThrow(
    "BADVERSION",
  );
  expect((await dump(zk, "/m"))[0]?.data).toBe("theirs");
});

test("the trial multis shrink to fit a server with a small request limit", async () => {
  const fixture = await start({ "jute.maxbuffer": "4096" });
  await TOOLS.shell.import(fixture, fileOf(MANY), "/m");
  expect(await fixture.zk.countDescendants("/m")).toBe(MANY.length);
});
