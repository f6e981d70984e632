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
const LOGIN = String.raw`"$(printf 'ann:s3cr3t\351')"`;

test.each([
  [`${SHELL} create /x ${GBK}`, /Warning: .*not UTF-8/],
  [`${CREATE} ${GBK}`, /Warning: .*not UTF-8/],
  [`echo create /x ${GBK} | ${SHELL}`, /Warning: .*Windows-1252/],
  [`${CREATE} --acl auth::cdrwa --auth ${LOGIN} && ${CREATE}/child --auth ${LOGIN}`, /Warning: .*not UTF-8/],
  // These bytes are a word in GBK, and also valid UTF-8.
  [String.raw`LC_ALL=zh_CN.GBK ${CREATE} "$(printf '\304\277\302\274')"`, /Warning: .*GBK/],
  [`${CREATE} \ufffd`, /Warning: .*FFFD/],
  [`echo create /x 北京 | ${SHELL}`, /^Created \/x\n$/],
])("%s", async (command, message) => {
  await using server = await startTestServer();
  const env = { PATH: process.env.PATH, NODE: process.execPath, SERVER: server.connectString };
  const child = spawn("sh", ["-c", command], { env, cwd: REPOSITORY, stdio: ["ignore", "ignore", "pipe"] });
  const [printed, [code]] = await Promise.all([text(child.stderr), once(child, "close")]);
  expect(printed).toMatch(message);
  expect(code).toBe(0);
  expect((await (await server.connect()).children("/")).children).toContain("x");
});

test("piped text is read in the locale's charset", async () => {
  await using server = await startTestServer();
  const env = { PATH: process.env.PATH, NODE: process.execPath, SERVER: server.connectString };
  const command = `echo create /${GBK} | LANG=zh_CN.GBK ${SHELL}`;
  const child = spawn("sh", ["-c", command], { env, cwd: REPOSITORY, stdio: ["ignore", "ignore", "pipe"] });
  expect(await text(child.stderr)).not.toContain("UTF-8");
  expect(await (await server.connect()).exists("/北京")).not.toBeNull();
});

test("a new password that is not UTF-8 is accepted with a warning", async () => {
  const input = Readable.from([Buffer.from("s3cr3t\xb1\xb1\n", "latin1")]);
  const printed: string[] = [];
  expect(await promptNewPassword(input, "", (line) => printed.push(line))).toBeDefined();
  expect(printed).toEqual([expect.stringMatching(/^Warning: .*not UTF-8/)]);
});
