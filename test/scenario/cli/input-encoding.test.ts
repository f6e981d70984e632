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

async function run(command: string) {
  await using server = await startTestServer();
  const env = { PATH: process.env.PATH, NODE: process.execPath, SERVER: server.connectString };
  const child = spawn("sh", ["-c", command], { env, cwd: REPOSITORY, stdio: ["ignore", "ignore", "pipe"] });
  const [printed, [code]] = await Promise.all([text(child.stderr), once(child, "close")]);
  const zk = await server.connect();
  const names = (await zk.children("/")).children.filter((name) => name !== "zookeeper");
  return {
    printed,
    code,
    values: await Promise.all(names.map(async (name) => (await zk.getText(`/${name}`)).value)),
  };
}

test.each([
  [`${SHELL} create /x ${GBK}`, "Argument 5"],
  [`${CREATE} ${GBK}`, "Argument 4"],
  [`${CREATE} --auth ${LOGIN}`, "The text after --auth"],
  [`printf 'create /x %s\\ncreate /y\\n' ${GBK} | LANG=zh_CN.GBK ${SHELL}`, "Command 1 of the input"],
  [String.raw`printf 'l\0s\0\n\0' | ${SHELL}`, "Command 1 of the input"],
])("%s is refused", async (command, what) => {
  const { printed, code, values } = await run(command);
  expect([printed, code, values]).toEqual([expect.stringContaining(`${what} is not UTF-8`), 1, []]);
  expect(printed).not.toContain("s3cr3t");
});

test.each(["北京", "\ufffd", "a\u2028b"])("%j is piped unchanged, after a comment in GBK", async (value) => {
  const { code, values } = await run(`printf '# %s\\r\\ncreate /x %s\\r\\n' ${GBK} '${value}' | ${SHELL}`);
  expect([code, values]).toEqual([0, [value]]);
});

test("a new password that is not UTF-8 is refused", async () => {
  const input = Readable.from([Buffer.from("s3cr3t\xb1\xb1\n", "latin1")]);
  const printed: string[] = [];
  expect(await promptNewPassword(input, "", (line) => printed.push(line))).toBeUndefined();
  expect(printed).toEqual([expect.stringMatching(/^The password is not UTF-8/)]);
});
