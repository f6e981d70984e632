import { execFile } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inspect, promisify } from "node:util";
import { afterAll, afterEach, describe, expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { searchForSecrets, streamSearch, takeLeaks } from "../../support/security/secret-search.ts";
import { fourLetterWord } from "../../support/servers/four-letter-word.ts";
import { ServerProcess } from "../../support/servers/server-process.ts";
import {
  startInProcessServer,
  stopInProcessServers,
  temporaryDirectory,
} from "../../support/servers/test-server.ts";

// support/secret-watch.ts searches the output of these tests, as it does for every other test.

const directory = temporaryDirectory("secrets");
afterEach(stopInProcessServers);
afterAll(() => rmSync(directory, { recursive: true }));

function file(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

const ADMIN = { "admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": "0" };
const jaas = (options: string) => ({
  "java.security.auth.login.config": file("jaas.conf", `Server { DigestLoginModule required ${options}; };`),
});

describe("no secret is shown", () => {
  it("by any command of a server, after logins that succeeded and failed", async () => {
    const entries = {
      ...ADMIN,
      ...jaas('user_bob="bob-s3cr3t" user_super="unused-s3cr3t"'),
      "SASLAuthenticationProvider.superPassword": "super-s3cr3t",
      "DigestAuthenticationProvider.superDigest": "super:s3cr3tAAAAAAAAAAAAAAAAAAAAA=",
      "ssl.keyStore.password": "store-s3cr3t",
      "ssl.quorum.trustStore.password": "trust-s3cr3t",
      "audit.enable": "true",
    };
    const { server, port, dataDir } = await startInProcessServer(entries);
    await server.ready();
    const logIn = (password: string) =>
      connect(`127.0.0.1:${port}`, { sasl: { mechanism: "DIGEST-MD5", username: "bob", password } });
    await expect(logIn("wrong-s3cr3t")).rejects.toThrow("wrong password");
    await using client = await logIn("bob-s3cr3t");
    await client.addAuth("digest", "ann:digest-s3cr3t");
    await client.create("/audited");
    for (const word of "conf cons dirs dump envi mntr srvr stat wchc wchp wchs".split(" "))
      expect(await fourLetterWord(port, word)).not.toBe("");
    const get = async (path: string) => (await fetch(`http://127.0.0.1:${server.adminPort}${path}`)).text();
    const commands = new Set((await get("/commands")).match(/\/commands\/\w+/g));
    expect(commands.size).toBeGreaterThan(20);
    for (const path of commands) await get(path);
    const config = configFromEntries({ ...entries, dataDir, clientPort: "0" });
    searchForSecrets(
      "a printed object",
      inspect([config, client, server], { depth: 10 }) + JSON.stringify(config),
    );
    await expect(client.addAuth("unknown", "ann:other-s3cr3t")).rejects.toThrow();
    expect(takeLeaks()).toEqual([]);
  });

  it.each([
    'user_bob "s3cr3t"',
    "user_bob=two s3cr3t",
    'user_bob="s3cr3t',
    "user_bob=a;s3cr3t",
    "user_bob=a;b s3cr3t",
    "user_bob=a s3cr3t=",
  ])("by the error for %s in a JAAS file", async (options) => {
    await expect(startInProcessServer(jaas(options))).rejects.toThrow("jaas.conf line 1");
    expect(takeLeaks()).toEqual([]);
  });

  it("by the error for an invalid option", async () => {
    for (const sasl of ["bob:s3cr3t", { password: "s3cr3t" }, { mechanism: "GSSAPI", keytab: "s3cr3t" }])
      await expect(connect("127.0.0.1:0", { sasl: sasl as never })).rejects.toThrow("connect: sasl");
    expect(takeLeaks()).toEqual([]);
  });
});

describe("the search finds a secret that is planted in", () => {
  const expectLeakIn = (where: string): void => expect(takeLeaks().join("\n")).toContain(`${where}: `);

  it("a log, a four-letter word and an AdminServer response", async () => {
    const { server, port } = await startInProcessServer({ ...ADMIN, "audit.enable": "true" });
    await server.ready();
    const client = await connect(`127.0.0.1:${port}`);
    await client.create("/s3cr3t", { mode: "ephemeral" });
    expectLeakIn("the log of a server");
    await fourLetterWord(port, "dump");
    expectLeakIn("an answer of a server");
    await (await fetch(`http://127.0.0.1:${server.adminPort}/commands/dump`)).text();
    expectLeakIn("an answer of a server");
    await expect(client.create("/s3cr3t")).rejects.toThrow();
    expectLeakIn("an error");
    await client.close();
    await server.close();
    takeLeaks();
  });

  it("the output of a program, and the log file of a server process", async () => {
    const program = file("menagerie.js", 'console.error("s3cr3t")');
    await promisify(execFile)(process.execPath, [program]);
    expectLeakIn("the output of a program");
    const subject = new ServerProcess("menagerie", { program }, 0);
    writeFileSync(subject.logFile, "s3cr3t");
    await subject.dispose();
    expectLeakIn("the log of a server");
  });

  it("two chunks of a stream", () => {
    ["…s3c", "r3t…"].forEach(streamSearch("a stream"));
    expectLeakIn("a stream");
  });

  it.fails("a test that asserts nothing, and fails it", () => {
    searchForSecrets("a test", "s3cr3t");
  });
});
