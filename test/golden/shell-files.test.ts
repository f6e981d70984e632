import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { VERSIONS_NOTE } from "../../src/actions/versions-note.ts";
import { runZkCli } from "../../src/cli/shell/run-zk-cli.ts";
import { type Client, connect } from "../../src/client/index.ts";
import { SAVED } from "../support/repository/saved-text.ts";
import { ClientTestServer } from "../support/servers/client-server.ts";

/** Shell input from a file or a pipe, in the encodings that various editors save. */
const directory = mkdtempSync(join(tmpdir(), "shell-files-"));
const server = new ClientTestServer();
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

async function run(args: readonly string[], input: readonly Buffer[] = [], flags = "") {
  let out = "";
  let err = "";
  const output = { out: (text: string) => void (out += text), err: (text: string) => void (err += text) };
  const streams = { input: Readable.from(input), output, isTerminal: false };
  const exitCode = await runZkCli(["-server", server.address, ...args], { CLIENT_JVMFLAGS: flags }, streams);
  return { out, err, exitCode };
}

async function dataOf(path: string): Promise<string> {
  return new TextDecoder().decode((await zk.get(path)).data!);
}

const WAYS = Object.entries(SAVED);

describe("a script through a pipe", () => {
  const SCRIPT = 'create /é\nset /é "déjà vu"\nget /é\n';

  test.each(WAYS)("%s", async (_name, save) => {
    const { out, err, exitCode } = await run([], [save(SCRIPT)]);
    expect(err).toBe("Created /é\n");
    expect(exitCode).toBe(0);
    expect(out).toMatch(/^déjà vu$/m);
    expect(await dataOf("/é")).toBe("déjà vu");
    await zk.delete("/é");
  });

  test("in pieces", async () => {
    const bytes = [...Buffer.from("create /é ü\r\nget /é\r\n")].map((byte) => Buffer.of(byte));
    expect(await run([], bytes)).toMatchObject({
      err: "Created /é\n",
      exitCode: 0,
      out: expect.stringContaining("\nü\n"),
    });
    await zk.delete("/é");
  });
});

test("a JAAS file, with a server without SASL", async () => {
  const file = join(directory, "jaas.conf");
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  writeFileSync(file, `Client { ${module} username="bob" password="secret"; };`);
  const { err, exitCode } = await run(["ls", "/"], [], `-Djava.security.auth.login.config=${file}`);
  expect(err).toBe(
    "KeeperErrorCode = AuthFailed for /\n" +
      "the server does not do SASL, or it has refused the login: see its log, or go on without it: CLIENT_JVMFLAGS=-Dzookeeper.sasl.client=false\n",
  );
  expect(exitCode).toBe(1);
});

describe("import", () => {
  const EXPORT = JSON.stringify(
    { format: "menagerie-znodes/1", root: "/é", znodes: [{ path: "", data: "déjà vu" }] },
    null,
    2,
  );

  test.each(WAYS)("%s", async (_name, save) => {
    const file = join(directory, "export.json");
    writeFileSync(file, save(`${EXPORT}\n`));
    expect(await run(["import", file])).toMatchObject({
      err: `Note: ${VERSIONS_NOTE}.\n`,
      exitCode: 0,
    });
    expect(await dataOf("/é")).toBe("déjà vu");
    expect(await run(["diff", "/é", file])).toMatchObject({ err: "", exitCode: 0 });
    await zk.delete("/é");
  });
});
