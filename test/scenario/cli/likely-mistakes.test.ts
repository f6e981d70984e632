import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { digestAcl, formatAcl } from "../../../src/client/index.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../support/clients/action-world.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";

const world = actionWorld();
const variables = () => ({ MENAGERIE_SERVER: world.server.connectString });
const menagerie = (line: string) => runMenagerie(line.split(" "), { variables: variables() });

test.each([
  ["get ROOT -b -x", "--base64 has no effect"],
  ["import DIR ROOT", "no file in"],
])("%s succeeds with a warning", async (line, warning) => {
  const result = await menagerie(line.replace("ROOT", await world.plant()).replace("DIR", directoryWith()));
  expect(result).toMatchObject({ code: 0, err: expect.stringContaining(warning) });
});

test.each([
  ["set ROOT -", "--file -"],
  ["set ROOT --file -", "the input is empty"],
  ["create ROOT/b -", "--file -"],
  ["create ROOT/b --file -", "the input is empty"],
  ["find ROOT --older-than 6M --delete --yes", "Write months as days"],
  ["undo --from 6M ROOT --yes", "neither a zxid nor a time"],
  ["find ROOT --name a/b", "Nothing can match"],
  ["find ROOT --older-than 2d --newer-than 1d", "Nothing can match"],
  ["find ROOT --larger-than 5 --smaller-than 6", "Nothing can match"],
])("%s is refused", async (line, reason) => {
  const root = await world.plant("/a");
  expect(await menagerie(line.replace("ROOT", root))).toMatchObject({
    code: 1,
    err: expect.stringContaining(reason),
  });
  expect(await world.zk.exists(root)).toMatchObject({ version: 0, numChildren: 1 });
});

test("set refuses a named pipe that delivers nothing, but stores an empty file", async () => {
  const [root, directory] = [await world.plant(), directoryWith({ empty: "" })];
  execFileSync("mkfifo", [`${directory}/pipe`]);
  const [refused] = await Promise.all([
    menagerie(`set ${root} --file ${directory}/pipe`),
    writeFile(`${directory}/pipe`, ""),
  ]);
  expect([refused.code, (await world.zk.exists(root))!.version]).toEqual([1, 0]);
  expect((await menagerie(`set ${root} --file ${directory}/empty`)).code).toBe(0);
});

test.each([
  ["create ROOT/a --acl", "s3cr3t"],
  ["acl set ROOT", "aLongPasswordOfLettersAndDigits1"],
  ["import DIR ROOT --acl", "with:colon"],
])("%s refuses the password %s in place of a hash, and offers the hash", async (line, password) => {
  const root = await world.plant();
  const start = line.replace("ROOT", root).replace("DIR", directoryWith({ a: "" }));
  const { code, err } = await menagerie(`${start} digest:bob:${password}:r`);
  expect([code, err.includes(password)]).toEqual([1, false]);
  expect(err).toContain(formatAcl(digestAcl("bob", password, { perms: "r" })));
  expect(await world.zk.exists(root)).toMatchObject({ aversion: 0, numChildren: 0 });
});

test.each([
  `acl set ROOT digest:bob:${"A".repeat(27)}=:r,world:anyone:r`,
  "find ROOT --larger-than 5 --smaller-than 7",
])("%s gets no warning", async (line) => {
  expect(await menagerie(line.replace("ROOT", await world.plant()))).toMatchObject({ code: 0, err: "" });
});

test("create refuses redirected input only if it has no data", async () => {
  const root = await world.plant();
  const create = (...args: string[]) =>
    runMenagerie(["create", ...args], { variables: variables(), isInputRedirected: () => true });
  expect(await create(`${root}/a`)).toMatchObject({ code: 1, err: expect.stringContaining("--file -") });
  expect(await create(`${root}/a`, "")).toMatchObject({ code: 0, err: "" });
});

test.each([
  ["*.log\n", true],
  ["/*\r\n!/zoo.cfg\r\n", false],
])("init with the .gitignore %j is refused for its keys: %s", async (text, isRefused) => {
  const dir = directoryWith();
  writeFileSync(`${dir}/.gitignore`, text);
  const { code, err } = await menagerie(`init zk1.invalid --backup-to /backups --dir ${dir}`);
  expect([code, err.includes("private keys")]).toEqual([Number(isRefused), isRefused]);
  expect(existsSync(`${dir}/certs`)).toBe(!isRefused);
});

test("initialize warns of an id that is no number", async () => {
  const dir = directoryWith();
  writeFileSync(`${dir}/zoo.cfg`, `dataDir=${dir}/data`);
  expect((await menagerie(`initialize --configfile ${dir}/zoo.cfg --myid zk1`)).err).toContain(
    "not a number",
  );
});

test("an empty command and a full disk are errors, not crashes", async () => {
  expect(await menagerie("lock /empty -- ")).toMatchObject({
    code: 1,
    err: expect.stringContaining("empty name"),
  });
  const out = (): never => {
    throw Object.assign(new Error("ENOSPC"), { syscall: "write" });
  };
  expect((await runMenagerie(["version"], { output: { out, err() {} } })).code).toBe(1);
});

test("watch warns of an unreadable znode, and fails if it is interrupted before its count", async () => {
  const root = await world.plant("/a");
  await menagerie(`acl set ${root} world:anyone:a`);
  const command = [process.execPath, "dist/bin/menagerie.js", "watch", "-R", root, "--count", "1000000"];
  const watcher = new RunningProgram(command, { env: variables() });
  await watcher.prints(/you may not read/);
  let isWatching = false;
  const shown = watcher.prints(/zxid/).finally(() => (isWatching = true));
  while (!isWatching) await world.zk.set(`${root}/a`, "x");
  await shown;
  expect(await watcher.end("SIGINT")).toBe(130);
});
