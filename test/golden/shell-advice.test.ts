import { Readable } from "node:stream";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { runZkCli } from "../../src/cli/shell/run-zk-cli.ts";
import { type Client, connect } from "../../src/client/index.ts";
import { ClientTestServer } from "../support/servers/client-server.ts";

/** The advice that the shell prints after Apache's message: a command line that works. */
const server = new ClientTestServer();
let zk: Client;

beforeAll(async () => {
  await server.start();
  zk = await connect(server.address);
  for (const path of ["/a", "/a/b", "/m", "/m/n"]) await zk.create(path, { data: "x" });
  await zk.create("/e", { mode: "ephemeral" });
});

afterAll(async () => {
  await zk?.close();
  await server.dispose();
});

async function type(line: string): Promise<{ out: string; err: string[]; exitCode: number }> {
  let out = "";
  let err = "";
  const output = { out: (text: string) => void (out += text), err: (text: string) => void (err += text) };
  const streams = { input: Readable.from([Buffer.from(`${line}\n`)]), output, isTerminal: false };
  const exitCode = await runZkCli(["-server", server.address], {}, streams);
  return { out, err: err.split("\n").filter(Boolean), exitCode };
}

describe("a line that fails", () => {
  test.each([
    ["create /new some data", 'create /new "some data"'],
    ["create /new it is 5 o'clock", `create /new "it is 5 o'clock"`],
    ['create /new say "hi there"', 'create /new "say hi there"'],
    ['create /new "some data', 'create /new "some data"'],
    ["create -s /new- some data", 'create -s /new- "some data"'],
    ["create /x/y/z data", "create /x, then create /x/y"],
    ["create /a data", "get /a"],
    ["create -e /a data", "stat -w /a"],
    ["create /new data world:anyone", "create /new data world:anyone:cdrwa"],
    [
      "create /new data world:anyone:rz",
      "an ACL of the form scheme:id:perms, such as digest:user:hash:cdrwa",
    ],
    ["setAcl /a anyone", "an ACL of the form scheme:id:perms, such as digest:user:hash:cdrwa"],
    ["setAcl /a auth::cdrwa", "addauth digest user:password, then run this command again"],
    [
      "create -t 5 /t x",
      "extendedTypesEnabled=true in the zoo.cfg of every server, then run this command again",
      "KeeperErrorCode = Unimplemented for /t",
    ],
    [
      "reconfig -remove 1",
      "reconfigEnabled=true in the zoo.cfg of every server, then run this command again",
      "KeeperErrorCode = Reconfig is disabled",
    ],
    ["set /none data", "create /none data"],
    ["set /a -5", "set -- /a -5"],
    ["delete /m", "ls /m"],
    ["delete -v 7 /a/b", "stat /a/b: its dataVersion is the version to give"],
    ["exists /a", "stat /a"],
    ["getData /a", "get /a"],
    ["getChildren /a", "ls /a"],
    ["setData /a y", "help set"],
    ["rm /a/b", "help delete"],
    ["rm -rf /m", "help deleteall"],
    ["mkdir /new", "create /new"],
    ["LS /", "ls /"],
    ["getacl /a", "getAcl /a"],
    ["ls -r /", "ls -R /"],
    ["ls -la /", "ls -s /"],
    ["ls --help", "ls [-s] [-w] [-R] path"],
    ["get -z /a", "get [-s] [-w] [-b] [-x] path"],
    ["create -t", "create [-s] [-e] [-c] [-t ttl] path [data] [acl]"],
    ["get a", "get /a"],
    ["get /a/", "get /a"],
    ["ls //a//b", "ls /a/b"],
    ["ls .", "ls /"],
    ["localhost:2181", "connect localhost:2181"],
    ["import /a package.json", "import package.json /a"],
    ["import /none/a.json", "import file [path] [-f|-k] [-n] [--acl acl] [--widen-acls]"],
    ["diff package.json /a", "diff /a package.json"],
    ["help creat", "help create"],
    ["help foobar", "help"],
    ["ls ／", "the ASCII character / instead of ／"],
    ["ls 、", "the ASCII character / instead of 、"],
    ["delete ／a", "the ASCII character / instead of ／"],
    ["get a／b", "the ASCII character / instead of ／"],
    ["set /a／b data", "the ASCII character / instead of ／"],
    ["create /a／b/c", "the ASCII character / instead of ／"],
    ["ls －s /", "the ASCII character - instead of －"],
    ["ls —s /", "the ASCII character - instead of —"],
    ["get “/a”", 'the ASCII character " instead of “'],
    ["ls\u3000/", "an ASCII space instead of the full-width one"],
    ["ｌｓ /", "the ASCII character l instead of ｌ"],
    ["setAcl /a world：anyone：r", "the ASCII character : instead of ："],
    ["create /new data world:anyone：r", "the ASCII character : instead of ："],
    ["create /new “some data”", 'create /new "some data"'],
    // Names and data may contain full-width punctuation.
    ["get 配置（旧）", "get /配置（旧）"],
    ["create /a 你好，世界", "get /a"],
    ["create /new 时间 上午：九点", 'create /new "时间 上午：九点"'],
    ["set /none（旧） 是／否", "create /none（旧） 是／否"],
  ])("%s", async (line, advice, ...apache: string[]) => {
    const { err, exitCode } = await type(line);
    expect(err).toEqual(expect.arrayContaining(apache));
    expect(err.at(-1)).toBe(`Try: ${advice}`);
    expect(exitCode).not.toBe(0);
  });

  test.each(["nonsense", "get /none", "create /e/x"])("%s: gets no suggestion", async (line) => {
    expect((await type(line)).err.at(-1)).not.toMatch(/^Try/);
  });
});

describe("command-line args", () => {
  async function call(...args: string[]): Promise<string[]> {
    let err = "";
    const output = { out: () => undefined, err: (text: string) => void (err += text) };
    await runZkCli(args, {}, { input: Readable.from([]), output, isTerminal: false });
    return err.split("\n").filter((line) => /^(Ignored|Try): /.test(line));
  }

  test("suggests -server for a bare address", async () => {
    expect(await call("-server", server.address, "localhost:2181")).toEqual(["Try: -server localhost:2181"]);
    expect(await call("-server", server.address, "zk1:2181,zk2:2181/app", "ls", "/")).toEqual([
      "Try: -server zk1:2181,zk2:2181/app ls /",
    ]);
  });
});

describe("surplus arguments", () => {
  test.each([
    ["set /a some words", "words", ['Try: set /a "some words"']],
    ["set /a some words -s", "words", ['Try: set /a "some words" -s']],
    ["set /a “some words”", "words”", ['Try: set /a "some words"']],
    ["set -s /a 6 7 8", "8", ["Remove them."]],
    ["set -v -1 /a retries 5", "5", ['Try: set -v -1 /a "retries 5"']],
    ["delete /a /m", "/m", ["Remove them."]],
    ["deleteall /a /old", "/old", ["Remove them."]],
    ["setAcl /a world:anyone:r, ip:127.0.0.1:cdrwa", "ip:127.0.0.1:cdrwa", ["Remove them."]],
  ])("%s changes nothing", async (line, surplus, advice) => {
    const stat = await zk.set("/a", "5");
    const { err, exitCode } = await type(line);
    expect(err).toEqual([`Nothing was changed, because of surplus arguments: ${surplus}`, ...advice]);
    expect(exitCode).toBe(1);
    expect(await zk.exists("/a")).toEqual(stat);
  });

  test.each(["get /a true /m", "sync /a /m"])("%s runs, and reports them", async (line) => {
    const { err, exitCode } = await type(line);
    expect([err.at(-1), exitCode]).toEqual(["Ignored: /m", 0]);
  });
});

describe("a command that has not done its job exits with 1", () => {
  test.each([
    "setquota -B 10MB /a",
    "setquota -N 0 /a",
    "setquota -n 5 /zookeeper/quota",
    "setAcl /a world:anyone:r,sasl:bob",
    "setAcl /a world:anyone:CDRWA",
    "setAcl -R -v 99 /a world:anyone:r",
    "deleteall /zookeeper/quota",
  ])("%s", async (line) => {
    const stat = await zk.exists("/a");
    expect((await type(line)).exitCode).toBe(1);
    expect(await zk.exists("/a")).toEqual(stat);
  });
});
