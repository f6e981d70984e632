import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, test } from "vitest";
import { check } from "../../../src/cli/commands/servers/check.ts";

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "menagerie-check-"));
});
afterAll(() => rmSync(directory, { recursive: true }));

async function checked(text: string, variables = {}) {
  const file = join(directory, "zoo.cfg");
  writeFileSync(file, text);
  let [out, err] = ["", ""];
  const output = { out: (more: string) => void (out += more), err: (more: string) => void (err += more) };
  const exitCode = await check({ configDir: undefined, configName: file }, variables, output);
  return { out: out.replaceAll(directory, "DIR"), err: err.replaceAll(directory, "DIR"), exitCode };
}

test("reports how a server would interpret a configuration, and creates nothing", async () => {
  const flags = { SERVER_JVMFLAGS: "-Xmx1g", JVMFLAGS: "-Dzookeeper.snapCount=5" };
  const text = `dataDir=${directory}/data\nclientPort=2181\nfoo=1\n`;
  expect(await checked(text, flags)).toEqual({
    out:
      "info: line 3: foo is not an option of this server; it has no effect\n" +
      "info: these JVM flags do not apply to this server and are ignored: -Xmx1g\n" +
      "info: -Xmx1g. This differs: JVM options (-Xmx, GC, Java agents, logback). Apache: applied. Menagerie: listed in the log and ignored; ZK_SERVER_HEAP limits the heap. [jvm-options]\n" +
      "DIR/zoo.cfg can be used: one server, clients on port 2181, data in DIR/data\n",
    err: "",
    exitCode: 0,
  });
  expect(readdirSync(directory)).toEqual(["zoo.cfg"]);
});

test("reports the configuration of an ensemble member", async () => {
  mkdirSync(join(directory, "m"));
  writeFileSync(join(directory, "m/myid"), "2");
  const lines = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888;2181`).join("\n");
  const { out } = await checked(`dataDir=${directory}/m\ninitLimit=10\nsyncLimit=5\n${lines}\n`);
  expect(out).toBe("DIR/zoo.cfg can be used: server 2 of 3, clients on port 2181, data in DIR/m\n");
});

test("reports every error of an unusable configuration, and exits with the server's code", async () => {
  const { out, err, exitCode } = await checked("clientPort=x\n");
  expect([out, exitCode]).toEqual(["", 2]);
  expect(err).toMatch(/^DIR\/zoo\.cfg: .*dataDir is not set.*\nDIR\/zoo\.cfg line 1: clientPort=x: .*\n$/);
});

describe("rejects what a server rejects at startup", () => {
  const member = (id: number): string => {
    mkdirSync(join(directory, `m${id}`), { recursive: true });
    writeFileSync(join(directory, `m${id}/myid`), String(id));
    return `dataDir=${directory}/m${id}\ninitLimit=10\nsyncLimit=5\nserver.1=zk1:2888:3888\nserver.2=zk2:2888:3888\n`;
  };
  const misplaced = (): string => {
    for (const kind of ["snap", "log"]) mkdirSync(join(directory, `${kind}/version-2`), { recursive: true });
    writeFileSync(join(directory, "snap/version-2/log.1"), "");
    return `dataDir=${directory}/snap\ndataLogDir=${directory}/log\n`;
  };

  it.each<[string, () => string, number, string]>([
    ["an id that no line has", () => `${member(9)}clientPort=2181`, 1, "My id 9 not in the peer list"],
    [
      "one port for two purposes",
      () => `dataDir=${directory}/d\nclientPort=8080\nadmin.enableServer=true`,
      1,
      "clientPort and admin.serverPort use the same port 8080: give one of them another port\n",
    ],
    [
      "a client port that the others use",
      () => `${member(1)}clientPort=3888`,
      1,
      "clientPort and the second port of server.1 use the same port 3888",
    ],
    [
      "a key store that is missing",
      () => `dataDir=${directory}/d\nsecureClientPort=2281\nssl.keyStore.location=${directory}/none.pem`,
      1,
      "TLS for clients cannot be set up",
    ],
    [
      "a data directory that is missing and must not be made",
      () => `dataDir=${directory}/none\nclientPort=2181\ndatadir.autocreate=false`,
      3,
      "Missing data directory",
    ],
    ["a data directory in a file", () => `dataDir=${directory}/zoo.cfg/d\nclientPort=2181`, 3, "ENOTDIR"],
    ["logs among the snapshots", () => `${misplaced()}clientPort=2181`, 1, "where dataLogDir expects it"],
  ])("%s", async (_what, text, exitCode, message) => {
    const result = await checked(text());
    expect(result.err).toContain(message);
    expect(result.exitCode).toBe(exitCode);
    expect(result.out).not.toContain("can be used");
  });
});
