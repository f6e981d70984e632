import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { runZkCli } from "../../src/cli/shell/run-zk-cli.ts";
import { type Client, connect } from "../../src/client/index.ts";
import { startFaultProxy, startTestServer } from "../../src/testing/index.ts";
import { GrowingText } from "../support/growing-text.ts";
import { ClientTestServer } from "../support/servers/client-server.ts";
import { fourLetterWord } from "../support/servers/four-letter-word.ts";

/** Our shell's extensions to Apache's, and its error messages, against our server. */
const directory = mkdtempSync(join(tmpdir(), "shell-session-"));
const server = new ClientTestServer({ minSessionTimeout: "200", extendedTypesEnabled: "true" });
let zk: Client;

beforeAll(async () => {
  await server.start();
  zk = await connect(server.address);
});

afterAll(async () => {
  await zk?.close();
  await server.dispose();
  rmSync(directory, { recursive: true, force: true });
});

interface Called {
  readonly out: string[];
  readonly err: string[];
  readonly exitCode: number;
}

/** The lines about a command, as opposed to the connection. */
function withoutBanner(lines: readonly string[]): string[] {
  const isBanner = /^(Connecting to |WATCHER::$|WatchedEvent state:\w+ type:None |$)/;
  return lines.filter((line) => !isBanner.test(line));
}

async function call(args: readonly string[], address = server.address): Promise<Called> {
  let out = "";
  let err = "";
  const output = { out: (text: string) => void (out += text), err: (text: string) => void (err += text) };
  const streams = { input: Readable.from([]), output, isTerminal: false };
  const exitCode = await runZkCli(["-server", address, ...args], {}, streams);
  return { out: withoutBanner(out.split("\n")), err: withoutBanner(err.split("\n")), exitCode };
}

async function json(args: readonly string[]): Promise<unknown> {
  const { out, err } = await call(["--json", ...args]);
  expect(err).toEqual([]);
  expect(out).toHaveLength(1);
  return JSON.parse(out[0]!);
}

async function text(path: string): Promise<string> {
  return new TextDecoder().decode((await zk.get(path)).data!);
}

async function plant(paths: Readonly<Record<string, string | null>>): Promise<void> {
  for (const [path, data] of Object.entries(paths)) await zk.create(path, { data });
}

beforeEach(async () => {
  for (const name of (await zk.children("/")).children)
    if (name !== "zookeeper") await zk.deleteAll(`/${name}`);
});

describe("--json", () => {
  it.each([
    [["ls", "/t"], { path: "/t", children: ["a", "b"] }],
    [["ls", "-R", "/t"], { path: "/t", paths: ["/t", "/t/a", "/t/b", "/t/a/c"] }],
    [["get", "/t/b"], { path: "/t/b", data: "two", stat: { version: 0, dataLength: 3 } }],
    [["get", "/t/a"], { data: null }],
    [["stat", "/t"], { stat: { numChildren: 2 } }],
    [["getAcl", "/t"], { acl: ["world:anyone:cdrwa"] }],
    [["create", "-s", "/t/s-"], { path: "/t/s-0000000002" }],
    [["set", "/t/b", "x"], { stat: { version: 1 } }],
    [["getAllChildrenNumber", "/t"], { count: 3 }],
    [["deleteall", "/t"], { deleted: 4, failed: 0 }],
    [["whoami"], { identities: [{ scheme: "ip", user: "127.0.0.1" }] }],
    [["sync", "/"], { ok: true }],
    [["setquota", "-n", "2", "/t"], { limits: { count: 2, bytes: -1 } }],
    [["rmr", "/t"], { deleted: 4 }],
    [["config"], { version: null, members: [] }],
  ])("%j", async (args, expected) => {
    await plant({ "/t": null, "/t/a": null, "/t/b": "two", "/t/a/c": "" });
    expect(await json(args)).toMatchObject(expected);
    if (args[0] === "setquota") await call(["delquota", "/t"]);
  });

  it.each([
    [["get", "/none"], { message: "Node does not exist: /none", code: "NONODE", exitCode: 1 }],
    [["get"], { exitCode: 1 }],
    [["bogus"], { exitCode: 127 }],
  ])("reports errors of %j as JSON too", async (args, expected) => {
    const { out, err, exitCode } = await call([...args, "--json"]);
    expect(out).toEqual([]);
    expect(JSON.parse(err.join(""))).toMatchObject({ error: expected });
    expect(exitCode).toBe(expected.exitCode);
  });
});

it("deleteall handles znodes whose names together exceed the request size", async () => {
  const names = Array.from({ length: 900 }, (_, i) => `/long/${"%25".repeat(500)}-${i}`);
  await zk.create("/long");
  await Promise.all(names.map((name) => zk.create(name)));
  expect(await json(["deleteall", "/long"])).toMatchObject({ deleted: 901, failed: 0 });
  expect(await zk.exists("/long")).toBeNull();
});

describe("deleteall on a server with removeRecursive", () => {
  const plantParent = async (path: string, children: number): Promise<void> => {
    await zk.create(path);
    await Promise.all(Array.from({ length: children }, (_, i) => zk.create(`${path}/${i}`)));
  };
  const received = async (): Promise<number> =>
    Number(/^Received: (\d+)/m.exec(await fourLetterWord(server.port, "srvr"))![1]);

  it("needs no request for each znode of a small subtree", async () => {
    await plantParent("/small", 200);
    const before = await received();
    expect(await json(["deleteall", "/small"])).toEqual({ path: "/small", deleted: 201, failed: 0 });
    expect((await received()) - before).toBeLessThan(100);
    expect(await zk.exists("/small")).toBeNull();
  });

  it("deletes a larger subtree in txns of the batch size", async () => {
    await plantParent("/large", 3);
    for (const name of ["a", "b", "c"]) await plantParent(`/large/${name}`, 100);
    await using watch = await zk.watch("/large", { mode: "persistent-recursive" });
    const printed = await json(["deleteall", "-b", "150", "/large"]);
    expect(printed).toEqual({ path: "/large", deleted: 307, failed: 0 });
    const deletesByZxid = new Map<unknown, number>();
    for await (const event of watch) {
      if (event.type !== "deleted") continue;
      deletesByZxid.set(event.zxid, (deletesByZxid.get(event.zxid) ?? 0) + 1);
      if (event.path === "/large") break;
    }
    expect([...deletesByZxid.values()]).toEqual([150, 150, 7]);
  });

  it("deletes nothing if a znode may not be listed", async () => {
    await plantParent("/mixed", 2);
    await zk.create("/mixed/secret", { acl: [{ perms: 30, id: { scheme: "world", id: "anyone" } }] });
    const { err, exitCode } = await call(["deleteall", "/mixed"]);
    expect([err, exitCode]).toEqual([
      ["Insufficient permission : /mixed/secret", expect.stringMatching(/^Try: addauth/)],
      1,
    ]);
    expect((await zk.exists("/mixed"))!.numChildren).toBe(3);
  });

  it("deletes a leaf that grants no DELETE, which removeRecursive rejects", async () => {
    await zk.create("/top");
    await zk.create("/top/leaf", { acl: [{ perms: 1, id: { scheme: "world", id: "anyone" } }] });
    expect(await json(["deleteall", "/top"])).toMatchObject({ deleted: 2, failed: 0 });
  });
});

describe("the 3.4 syntax", () => {
  const zxids = /^(.Zxid|.time) = /;
  const plain = (lines: readonly string[]): string[] => lines.filter((line) => !zxids.test(line));

  beforeEach(() => plant({ "/x": "data", "/x/y": null }));

  it("ls2 is ls -s", async () => {
    const { out, err } = await call(["ls2", "/x"]);
    expect(out).toEqual((await call(["ls", "-s", "/x"])).out);
    expect(err).toEqual(["'ls2' has been deprecated. Please use 'ls [-s] path' instead."]);
  });

  it("rmr is deleteall", async () => {
    const { err, exitCode } = await call(["rmr", "/x"]);
    expect(err).toEqual(["The command 'rmr' has been deprecated. Please use 'deleteall' instead."]);
    expect(exitCode).toBe(0);
    expect(await zk.exists("/x")).toBeNull();
  });

  it("get path watch, stat path true, ls path watch", async () => {
    const got = await call(["get", "/x", "watch"]);
    expect(got.out).toEqual(["data"]);
    expect(got.err).toEqual([
      "'get path [watch]' has been deprecated. Please use 'get [-s] [-w] path' instead.",
    ]);
    const found = await call(["stat", "/x", "true"]);
    expect(plain(found.out)).toContain("numChildren = 1");
    expect(found.err).toEqual([
      "'stat path [watch]' has been deprecated. Please use 'stat [-w] path' instead.",
    ]);
    expect((await call(["ls", "/x", "1"])).out).toEqual(["[y]"]);
  });

  it("set path data version, and delete path version, check the version", async () => {
    expect((await call(["set", "/x", "one", "0"])).exitCode).toBe(0);
    const late = await call(["set", "/x", "two", "0"]);
    expect(late.err).toContain("version No is not valid : /x");
    expect(await text("/x")).toBe("one");
    expect((await call(["set", "/x", "three", "words"])).exitCode).toBe(1);
    expect((await call(["delete", "/x/y", "7"])).err).toContain("version No is not valid : /x/y");
    expect((await call(["delete", "/x/y", "0"])).exitCode).toBe(0);
  });

  it("create -s -e path data acl", async () => {
    const { err } = await call(["create", "-s", "-e", "/x/p", "data", "world:anyone:r"]);
    expect(err).toEqual(["Created /x/p0000000001"]);
  });
});

describe("what 3.9 added (command-line, T10)", () => {
  it("get -b and -x, set -b", async () => {
    await plant({ "/x": "silent" });
    expect((await call(["get", "-b", "/x"])).out).toEqual(["c2lsZW50"]);
    expect((await call(["get", "-x", "-b", "/x"])).out[3]).toMatch(
      /^\|00000000\| 73 69 6c 65 6e 74 +\|silent +\|$/,
    );
    await call(["set", "-b", "/x", "aGVsbG8gd29ybGQ="]);
    expect(await text("/x")).toBe("hello world");
    const { err, exitCode } = await call(["set", "-b", "/x", "!!!"]);
    expect(err).toEqual(['the data of set -b must be base64 (letters, digits, + and /), not "!!!"']);
    expect(exitCode).toBe(1);
  });

  it("events carry the zxid where the server sends it", async () => {
    await plant({ "/x": "1" });
    const scriptedInput = new ScriptedInput([]);
    await scriptedInput.sees("SyncConnected");
    scriptedInput.type("get -w /x");
    await scriptedInput.sees("1\n");
    const { mzxid } = await zk.set("/x", "2");
    await scriptedInput.sees(
      `WatchedEvent state:SyncConnected type:NodeDataChanged path:/x zxid: ${mzxid}\n`,
    );
    scriptedInput.end();
    await scriptedInput.exitCode;
  });
});

describe("inspecting a subtree", () => {
  beforeEach(() => plant({ "/t": null, "/t/a": "12345", "/t/a/deep": "needle in hay", "/t/b": null }));

  it("tree", async () => {
    expect((await call(["tree", "/t"])).out).toEqual([
      "/t",
      "├── a",
      "│   └── deep",
      "└── b",
      "3 znodes below /t",
    ]);
    expect((await call(["tree", "-L", "1", "-s", "/t"])).out).toEqual([
      "/t (0 B, version 0)",
      "├── a (5 B, version 0) [1 not shown]",
      "└── b (0 B, version 0)",
      "2 znodes below /t shown",
      "Left out: 1 znode on the next level, and all below. menagerie du counts them.",
    ]);
  });

  it("find", async () => {
    expect((await call(["find", "/t", "-name", "d*"])).out).toEqual(["/t/a/deep"]);
    expect((await call(["find", "/t", "-data", "needle"])).out).toEqual(["/t/a/deep"]);
    expect((await call(["find", "/t", "-L", "1"])).out).toEqual(["/t", "/t/a", "/t/b"]);
    await zk.create("/t/eph", { mode: "ephemeral" });
    expect((await call(["find", "/t", "-e"])).out).toEqual(["/t/eph"]);
  });

  it("du", async () => {
    expect((await call(["du", "/t"])).out.map((line) => line.trim())).toEqual([
      "18 B        4  /t",
      "18 B        2  /t/a",
      "0 B        1  /t/b",
    ]);
  });
});

describe("export, import and diff", () => {
  const file = join(directory, "export.json");

  it("copy a subtree byte for byte", async () => {
    await plant({ "/t": null, "/t/a": "čšž", "/t/empty": "" });
    await zk.create("/t/bytes", { data: Uint8Array.of(0xff, 0) });
    await zk.create("/t/acl", { acl: [{ perms: 1, id: { scheme: "world", id: "anyone" } }] });
    await zk.create("/t/eph", { mode: "ephemeral" });
    expect((await call(["export", "/t", file])).out).toEqual([`Exported 5 znodes of /t to ${file}`]);
    expect(JSON.parse(readFileSync(file, "utf8")).znodes).toContainEqual({
      path: "/bytes",
      dataBase64: "/wA=",
      acl: ["world:anyone:cdrwa"],
    });
    const imported = await json(["import", file, "/new/place"]);
    expect(imported).toMatchObject({ created: 5, updated: 0, unchanged: 0, kept: 0 });
    expect([...(await zk.get("/new/place/bytes")).data!]).toEqual([0xff, 0]);
    expect((await zk.get("/new/place")).data).toBeNull();
    expect((await zk.getAcl("/new/place/acl")).acl[0]?.perms).toBe(1);
    expect(await call(["diff", "/new/place", file])).toEqual({
      out: ["No differences"],
      err: [],
      exitCode: 0,
    });
  });

  it("keeps existing znodes unless overwriting is requested", async () => {
    await plant({ "/t": null, "/t/a": "old", "/t/b": "same" });
    await call(["export", "/t", file]);
    await zk.set("/t/a", "new");
    const keeps = "1 kept (kept: they exist with other data; -f overwrites them)";
    expect(await call(["import", file])).toMatchObject({
      exitCode: 1,
      err: [expect.stringContaining("or -k")],
    });
    expect((await call(["import", file, "-k"])).out[0]).toContain(keeps);
    expect((await call(["import", file, "-f", "-n"])).out[0]).toMatch(
      /^Would import to \/t: 0 created, 1 updated/,
    );
    expect(await text("/t/a")).toBe("new");
    expect(await json(["import", file, "-f"])).toMatchObject({ updated: 1, unchanged: 2 });
    expect(await text("/t/a")).toBe("old");
  });

  it("reports znodes that exist on only one side or that differ", async () => {
    await plant({ "/t": null, "/t/changed": "1", "/t/gone": "", "/t/acl": "" });
    await call(["export", "/t", file]);
    await zk.set("/t/changed", "2");
    await zk.delete("/t/gone");
    await zk.create("/t/added");
    await zk.setAcl("/t/acl", [{ perms: 3, id: { scheme: "world", id: "anyone" } }]);
    const { out, err, exitCode } = await call(["diff", "/t", file, "-d"]);
    expect(out).toEqual([
      "@ /t/acl",
      "  < world:anyone:rw",
      "  > world:anyone:cdrwa",
      "- /t/added",
      "~ /t/changed",
      "  < 2",
      "  > 1",
      "+ /t/gone",
    ]);
    expect(err).toEqual(["4 differences"]);
    expect(exitCode).toBe(1);
  });

  it("compares with another server", async () => {
    const other = await new ClientTestServer().start();
    try {
      await plant({ "/t": "x" });
      await call(["create", "/t", "y"], other.address);
      expect((await call(["diff", "/t", other.address])).out).toEqual(["~ /t"]);
    } finally {
      await other.dispose();
    }
  });

  it.each([
    [["import", "/no/such/file"], /^Cannot read \/no\/such\/file: ENOENT/],
    [["export", "/", "/no/such/file"], /^cannot write \/no\/such\/file: ENOENT/],
    [["diff", "/", "nowhere"], /^"nowhere" is neither a file nor host:port/],
  ])("%j", async (args, text) => {
    const { err, exitCode } = await call(args);
    expect(err[0]).toMatch(text);
    expect(exitCode).toBe(1);
  });
});

/** An interactive session in which each line is typed once the previous one has taken effect. */
class ScriptedInput {
  readonly #input = new PassThrough();
  readonly exitCode: Promise<number>;
  readonly #text = new GrowingText();

  constructor(args: readonly string[], address = server.address) {
    const output = { out: this.#text.add, err: this.#text.add };
    const streams = { input: this.#input, output, isTerminal: false };
    this.exitCode = runZkCli(["-server", address, ...args], {}, streams);
  }

  type(line: string): void {
    this.#input.write(`${line}\n`);
  }

  end(): void {
    this.#input.end();
  }

  sees(text: string): Promise<string> {
    return this.#text.sees(text);
  }
}

describe("watch", () => {
  it("prints changes as they happen, and stops after the requested count", async () => {
    const scriptedInput = new ScriptedInput(["watch", "-d", "-n", "3", "/"]);
    await scriptedInput.sees("SyncConnected");
    // Keep writing until the first change is printed, which proves that the watch is set.
    const change = (): Promise<unknown> => zk.create("/w-", { mode: "persistent-sequential", data: "v" });
    let isSeen = false;
    const seen = scriptedInput.sees("created          /w-").then(() => (isSeen = true));
    while (!isSeen) await Promise.race([seen, change()]);
    for (let at = 0; at < 2; at++) await change();
    await scriptedInput.sees(" v zxid 0x");
    expect(await scriptedInput.exitCode).toBe(0);
  });
});

describe("when the server goes down", () => {
  it("reports it, fails commands with the reason, and continues when the server is back", async () => {
    const scriptedInput = new ScriptedInput([]);
    await scriptedInput.sees("state:SyncConnected");
    scriptedInput.type("create -e /mine x");
    await scriptedInput.sees("Created /mine");
    await server.stop();
    await scriptedInput.sees("WatchedEvent state:Disconnected type:None path:null");
    scriptedInput.type("whoami");
    await scriptedInput.sees("Auth scheme: User\n");
    scriptedInput.type("ls /");
    await scriptedInput.sees("KeeperErrorCode = ConnectionLoss for /\n");
    await scriptedInput.sees("refuses connections");
    await server.start();
    await scriptedInput.sees("WatchedEvent state:SyncConnected type:None path:null");
    scriptedInput.type("getEphemerals");
    await scriptedInput.sees("[/mine]");
    scriptedInput.end();
    expect(await scriptedInput.exitCode).toBe(0);
  });

  it("does not later run a command that failed for lack of a server", async () => {
    const scriptedInput = new ScriptedInput([]);
    await scriptedInput.sees("state:SyncConnected");
    await server.stop();
    await scriptedInput.sees("Disconnected");
    scriptedInput.type("create /late x");
    await scriptedInput.sees("KeeperErrorCode = ConnectionLoss for /late");
    await server.start();
    await scriptedInput.sees("SyncConnected");
    scriptedInput.type("stat /late");
    await scriptedInput.sees("Node does not exist: /late");
    scriptedInput.type("quit");
    await scriptedInput.sees("state:Closed");
    expect(await scriptedInput.exitCode).toBe(1);
  });

  it("reports an expired session, which only connect can replace", async () => {
    await using zk = await startTestServer();
    await using proxy = await startFaultProxy({ target: zk.connectString });
    const observer = await zk.connect();
    const scriptedInput = new ScriptedInput([], proxy.connectString);
    await scriptedInput.sees("state:SyncConnected");
    scriptedInput.type("create -e /mine x");
    await scriptedInput.sees("Created /mine");
    const { ephemeralOwner } = (await observer.exists("/mine"))!;
    proxy.refuse();
    proxy.cut();
    await scriptedInput.sees("WatchedEvent state:Disconnected type:None path:null");
    await zk.expireSession(ephemeralOwner);
    proxy.heal();
    await scriptedInput.sees("WatchedEvent state:Expired type:None path:null");
    scriptedInput.type("ls /");
    await scriptedInput.sees("Not connected");
    scriptedInput.type("connect");
    await scriptedInput.sees("WatchedEvent state:SyncConnected type:None path:null");
    scriptedInput.type("ls /mine");
    await scriptedInput.sees("Node does not exist: /mine");
    scriptedInput.end();
    expect(await scriptedInput.exitCode).toBe(1);
  });
});

describe("bad input", () => {
  it.each([
    ["no host", ":2181", /is not host:port|names no server/],
    ["a port out of range", "localhost:99999", /the port of "localhost:99999" must be 1 … 65535/],
    [
      "a chroot that is no path",
      "localhost:1/a//b",
      /the chroot "\/a\/\/b" of the connect string is not a path/,
    ],
    ["a refused port", "127.0.0.1:1", /^KeeperErrorCode = ConnectionLoss for \/\n.*refuses connections/],
  ])("%s", async (_what, address, text) => {
    const { err, exitCode } = await call(["-timeout", "2000", "ls", "/"], address);
    expect(err.join("\n")).toMatch(text);
    expect(err.join("\n")).not.toContain("    at ");
    expect(exitCode).toBe(1);
  });

  it("data over the limit", async () => {
    const { err, exitCode } = await call(["create", "/big", "x".repeat(1_100_000)]);
    expect(err.join()).toMatch(/1100\d{3} bytes is over the limit of 1048575 bytes/);
    expect(exitCode).toBe(1);
  });

  it("an invalid client configuration", async () => {
    const file = join(directory, "client.cfg");
    writeFileSync(file, "zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location=/no/such.pem\n");
    const { err, exitCode } = await call(["-client-configuration", file, "ls", "/"]);
    expect(err).toEqual([
      `${file} line 2: zookeeper.ssl.trustStore.location is "/no/such.pem": it must be a file that can be read (ENOENT)`,
    ]);
    expect(exitCode).toBe(2);
  });

  it("an invalid connect string leaves the session unchanged", async () => {
    const scriptedInput = new ScriptedInput([]);
    await scriptedInput.sees("state:SyncConnected");
    scriptedInput.type("connect localhost:99999");
    await scriptedInput.sees("must be 1 … 65535");
    scriptedInput.type("ls /");
    await scriptedInput.sees("zookeeper]");
    scriptedInput.end();
    expect(await scriptedInput.exitCode).toBe(0);
  });
});

describe("linearizable reads", () => {
  it.each(["get", "ls", "stat", "getAcl", "getAllChildrenNumber"])(
    "%s -l prints what the plain read does",
    async (name) => {
      const plain = await call([name, "/zookeeper"]);
      expect(plain.exitCode).toBe(0);
      expect(await call([name, "-l", "/zookeeper"])).toEqual(plain);
    },
  );
});

it.each(["create /t/new x", "setAcl /t", "setAcl -R /t"])(
  "%s refuses a password in place of a digest's hash",
  async (line) => {
    await plant({ "/t": null });
    const { err, exitCode } = await call([...line.split(" "), "digest:bob:secret:cdrwa"]);
    expect([exitCode, err[0]]).toEqual([1, expect.stringContaining("needs a hash and not the password")]);
    expect((await zk.children("/t")).children).toEqual([]);
  },
);
