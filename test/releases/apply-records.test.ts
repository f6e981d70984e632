import { execFile } from "node:child_process";
import { X509Certificate } from "node:crypto";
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
import { CaRegister } from "../../src/tools/certs/ca-register.ts";
import { revokedSerialNumbers } from "../../src/tools/certs/revocation-list.ts";
import { commitAll, git } from "../support/cli/git-copies.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { freeBasePort } from "../support/free-port.ts";
import { releasedCommand } from "../support/release/released-code.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";
import { until } from "../support/until.ts";

const HOST = "127.0.0.1";
const APPLY = ["apply", "--yes", "--settle", "0"];

/** The lines of a plan that name an action or a change. */
const changesIn = (plan: string): string[] =>
  plan.split("\n").filter((line) => /^(127| {2}\S+: [-+nr])/.test(line));

/** Up to 0.9.0, the unit did not wait for the clock. That is the only difference, and it needs no restart. */
const UNIT_UPDATE = [
  `${HOST} (server 1): update without a restart`,
  expect.stringMatching(/^ {2}zookeeper.service: \+ ExecStartPre=.*time-sync.target/),
];

/** The release's own command and host script write the files. The server runs in this process, and is never restarted. */
async function ensembleOf(commit: string) {
  const root = temporaryDirectory("release");
  onTestFinished(() => rmSync(root, { recursive: true }));
  const command = await releasedCommand(commit);
  const path = (name = ""): string => join(root, "ensemble", name);
  const read = (name: string): string => readFileSync(path(name), "utf8");
  const program = (name: string, text = ""): void =>
    writeFileSync(join(root, "bin", name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  mkdirSync(join(root, "bin"));
  for (const name of ["menagerie", "zkServer"]) program(name);
  const env = { PATH: `${root}/bin:${process.env.PATH}` };
  const released = (...args: string[]) =>
    promisify(execFile)(process.execPath, [command, ...args, "--dir", path()], { env });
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
  return { root, path, read, program, released, apply };
}

it("the directory and the host's records of 4142a6e0's apply are adopted, even in mid-change", {
  timeout: 300_000,
}, async () => {
  const { root, path, read, program, released, apply } = await ensembleOf("4142a6e0");
  await released(...APPLY, "--replace-cas");
  expect(changesIn(await apply(0, "--dry-run"))).toEqual(UNIT_UPDATE);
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
});

it("today's apply catches up from the change record that ae4e6f32 has left on the host", {
  timeout: 300_000,
}, async () => {
  const { path, read, released, apply } = await ensembleOf("ae4e6f32");
  await released(...APPLY);
  git(path(), "init");
  commitAll(path());

  // The directory becomes a copy that has not seen the last change.
  const seen = read("change.json");
  writeFileSync(path("files/old"), "files/old");
  await released(...APPLY);
  rmSync(path("files/old"));
  writeFileSync(path("change.json"), seen);
  expect(await apply(1)).toContain("files/old was added");
  await apply(0, "--edits", "keep");
  expect(JSON.parse(read("change.json")).commit).toBe(git(path(), "rev-parse", "HEAD"));
  for (const folder of ["files", HOST]) expect(read(`${folder}/old`)).toBe("files/old");
});

it("today's apply extends a revocation of 91945877 to an older copy's renewals", {
  timeout: 300_000,
}, async () => {
  const { root, path, read, released, apply } = await ensembleOf("91945877");
  async function today(...args: string[]): Promise<unknown> {
    if (args[0] === "apply") return apply(0);
    return expect(await runMenagerie([...args, "--dir", path()])).toMatchObject({ code: 0 });
  }
  const serialNumberOf = (name: string): string =>
    new X509Certificate(read(`certs/${name}/keystore.pem`)).serialNumber;
  await released(...APPLY);
  expect(changesIn(await apply(0, "--dry-run"))).toEqual(UNIT_UPDATE);

  const revoked: string[] = [];
  const name = "app";
  await released("certs", "client", name);
  revoked.push(serialNumberOf(name));
  cpSync(path("certs"), join(root, name), { recursive: true });
  await released("certs", "revoke", name);
  await released(...APPLY);

  rmSync(path("certs"), { recursive: true });
  cpSync(join(root, name), path("certs"), { recursive: true });
  await today("certs", "renew", name);
  const keyless = serialNumberOf(name);
  await today("certs", "renew", name);
  revoked.push(keyless, serialNumberOf(name));
  // Without its key, as 0.5.0 records it, a renewal is revoked as a precaution and listed in `learnt`.
  const issued = "certs/authority/issued";
  writeFileSync(path(issued), read(issued).replace(new RegExp(`^${name} ${keyless} .*\n`, "m"), ""));
  await today(...APPLY);
  expect(revokedSerialNumbers(read(`${HOST}/tls/crl.pem`))).toEqual(expect.arrayContaining(revoked));
  expect(new CaRegister(path("certs/authority")).learnt()).toContain(keyless);

  // The plain records alone yield the same list, with its entries for keys.
  const listed = (): string[] => revokedSerialNumbers(read("certs/authority/crl.pem")).sort();
  const before = listed();
  rmSync(path("certs/authority/crl.pem"));
  await today("certs", "revoke");
  expect(listed()).toEqual(before);
  expect(before).not.toContain(serialNumberOf("admin"));
});
