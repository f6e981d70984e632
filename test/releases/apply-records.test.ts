import { execFile } from "node:child_process";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { loadConfig } from "../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../src/server/start-server.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { freeBasePort } from "../support/free-port.ts";
import { bundle } from "../support/repository/bundle.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";
import { until } from "../support/until.ts";
import { extract } from "./support/released-tests.ts";

const HOST = "127.0.0.1";

// The release's own command and host script write the files. The server runs in this process, and is never restarted.
it("the directory and the host's records of 4142a6e0's apply are adopted, even in mid-change", {
  timeout: 300_000,
}, async () => {
  const root = temporaryDirectory("release");
  onTestFinished(() => rmSync(root, { recursive: true }));
  extract("4142a6e0", ["src"], root);
  await bundle([join(root, "src/cli/main.ts")], root);
  const path = (name = ""): string => join(root, "ensemble", name);
  const read = (name: string): string => readFileSync(path(name), "utf8");
  const program = (name: string, text = ""): void =>
    writeFileSync(join(root, "bin", name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  mkdirSync(join(root, "bin"));
  for (const name of ["menagerie", "zkServer"]) program(name);
  const env = { PATH: `${root}/bin:${process.env.PATH}` };
  const released = (...args: string[]) =>
    promisify(execFile)(process.execPath, [join(root, "main.mjs"), ...args, "--dir", path()], { env });
  const APPLY = ["apply", "--yes", "--settle", "0"];
  async function apply(expected: number, ...flags: string[]): Promise<string> {
    const { code, out, err } = await runMenagerie([...APPLY, ...flags, "--dir", path()], { variables: env });
    expect(code, out + err).toBe(expected);
    return out + err;
  }
  const offsets = [0, 1, 2, 3, 4];
  const port = await freeBasePort(offsets);
  await released("init", HOST, "--ports", offsets.map((offset) => port + offset).join());
  const server = await startServer(loadConfig(path(`${HOST}/zoo.cfg`)), { log: SILENT_LOG });
  onTestFinished(() => server.close());
  await until("the server serves", () => server.view.isServing(), 40_000);
  await released(...APPLY, "--replace-cas");
  expect(await apply(0, "--dry-run")).toContain("up to date");
  const ownNames = (): string[] => readdirSync(path()).filter((name) => name !== HOST && name !== "backups");
  for (const name of ownNames()) cpSync(path(name), join(root, "older", name), { recursive: true });

  writeFileSync(path("files/key"), "s3cr3t\n");
  appendFileSync(path("zoo.cfg"), `backup.passwordFile=${path(`${HOST}/key`)}\n`);
  const killed = released(...APPLY);
  program("zkServer", `[ "$3" != restart ] || { kill -KILL ${killed.child.pid}; exit 1; }`);
  await expect(killed).rejects.toMatchObject({ signal: "SIGKILL" });
  program("zkServer");
  expect(existsSync(path(`${HOST}/.apply/old/zoo.cfg`))).toBe(true);
  const oldCa = read("certs/authority/previous/certificate.pem");
  appendFileSync(path("zoo.cfg"), "snapCount=7000\n");
  expect(await apply(0, "--retire-cas")).not.toMatch(/Edited|lacks/);
  expect(existsSync(path(`${HOST}/.apply/old`))).toBe(false);

  for (const name of ownNames()) rmSync(path(name), { recursive: true });
  cpSync(join(root, "older"), path(), { recursive: true });
  expect(await apply(1)).toContain("files/key was added");
  await apply(0, "--edits", "keep");
  expect([read("files/key"), read(`${HOST}/key`)]).toEqual(["s3cr3t\n", "s3cr3t\n"]);
  expect(read(`${HOST}/zoo.cfg`)).toMatch(/passwordFile.*snapCount=7000/s);
  expect(read(`${HOST}/tls/truststore.pem`)).not.toContain(oldCa);
  // The earlier release can still use the directory.
  expect((await released(...APPLY, "--dry-run")).stdout).toContain("up to date");
});
