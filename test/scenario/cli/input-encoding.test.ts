import { spawn } from "node:child_process";
import { once } from "node:events";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { promptNewPassword } from "../../../src/cli/frame/password-prompt.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { REPOSITORY } from "../../support/repository/root.ts";

const SHELL = "bin/zkCli.sh -server $SERVER";
const CREATE = '"$NODE" dist/bin/menagerie.js create --server $SERVER /x';
const GBK = String.raw`"$(printf '\261\261\276\251')"`;

test.each([
  [`${SHELL} create /x ${GBK}`, /not UTF-8, so nothing was done/, false],
  [`${CREATE} ${GBK}`, /not UTF-8, so nothing was done/, false],
  [`echo create /x ${GBK} | ${SHELL}`, /Warning: .*Windows-1252/, true],
  // These bytes are a word in GBK, and also valid UTF-8.
  [String.raw`LC_ALL=zh_CN.GBK ${CREATE} "$(printf '\304\277\302\274')"`, /Warning: .*GBK/, true],
  [`${CREATE} \ufffd`, /Warning: .*FFFD/, true],
  [`echo create /x 北京 | ${SHELL}`, /^Created \/x\n$/, true],
])("%s", async (command, message, isStored) => {
  await using server = await startTestServer();
  const env = { PATH: process.env.PATH, NODE: process.execPath, SERVER: server.connectString };
  const child = spawn("sh", ["-c", command], { env, cwd: REPOSITORY, stdio: ["ignore", "ignore", "pipe"] });
  const [printed, [code]] = await Promise.all([text(child.stderr), once(child, "close")]);
  expect(printed).toMatch(message);
  expect([code === 0, (await (await server.connect()).exists("/x")) !== null]).toEqual([isStored, isStored]);
});

test("piped text is read in the locale's charset", async () => {
  await using server = await startTestServer();
  const env = { PATH: process.env.PATH, NODE: process.execPath, SERVER: server.connectString };
  const command = `echo create /${GBK} | LANG=zh_CN.GBK ${SHELL}`;
  const child = spawn("sh", ["-c", command], { env, cwd: REPOSITORY, stdio: ["ignore", "ignore", "pipe"] });
  expect(await text(child.stderr)).not.toContain("UTF-8");
  expect(await (await server.connect()).exists("/北京")).not.toBeNull();
});

test("a new password that is not UTF-8 is rejected", async () => {
  const input = Readable.from([Buffer.from("s3cr3t\xb1\xb1\n", "latin1")]);
  await expect(promptNewPassword(input, "", () => {})).rejects.toThrow("not UTF-8");
});
