import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterAll, beforeAll, expect, test } from "vitest";
import { runZkCli } from "../../../src/cli/shell/run-zk-cli.ts";
import { type Client, connect, op, parseAcl } from "../../../src/client/index.ts";
import { ClientTestServer } from "../../support/servers/client-server.ts";

const directory = mkdtempSync(join(tmpdir(), "shell-login-"));
const JAAS = "-Djava.security.auth.login.config";
const DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const KERBEROS = "com.sun.security.auth.module.Krb5LoginModule required";
const file = join(directory, "jaas.conf");
writeFileSync(
  file,
  `Server { ${DIGEST} user_ann="s3cr3t"; };
   Client { ${DIGEST} username="ann" password="s3cr3t"; };
   Ticket { ${KERBEROS} useTicketCache=true ticketCache="${directory}/none"; };
   Keytab { ${KERBEROS} useKeyTab=true keyTab="${directory}/none"; };`,
);
const server = new ClientTestServer({
  "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
  "java.security.auth.login.config": `file:${file}`,
  letAnySaslUserDoX: "anyone",
});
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

async function run(flags: string, ...args: string[]) {
  let out = "";
  let err = "";
  const output = { out: (text: string) => void (out += text), err: (text: string) => void (err += text) };
  const streams = { input: Readable.from([]), output, isTerminal: false };
  const exitCode = await runZkCli(["-server", server.address, ...args], { CLIENT_JVMFLAGS: flags }, streams);
  return { out, err, exitCode };
}

test.each(["file:", "file://", "="])("the shell logs in with a JAAS file named %s/…", async (prefix) => {
  expect((await run(`${JAAS}=${prefix}${file}`, "whoami")).out).toContain("sasl: ann");
});

test("letAnySaslUserDoX accepts every SASL user, and nobody else", async () => {
  await zk.create("/members", { acl: parseAcl("sasl:anyone:r") });
  expect((await run(`${JAAS}=${file}`, "get", "/members")).exitCode).toBe(0);
  expect((await run("", "get", "/members")).err).toContain("Insufficient permission");
});

test.each([
  `${JAAS}=${directory}/none`,
  ...["None", "Ticket", "Keytab"].map((name) => `${JAAS}=${file} -Dzookeeper.sasl.clientconfig=${name}`),
])("the shell continues if a login is missing: %#", async (flags) => {
  expect(await run(flags, "ls", "/zookeeper")).toEqual({
    out: expect.stringMatching(/state:AuthFailed.*\[config, quota\]/s),
    err: expect.stringMatching(/^Continuing without SASL: /),
    exitCode: 0,
  });
});

test("an empty client property counts as not set", async () => {
  expect(await run("-Djute.maxbuffer=", "ls", "/")).toMatchObject({
    err: "Ignored: jute.maxbuffer (system property): it is empty\n",
    exitCode: 0,
  });
});

test("the advice for a reply that is too long can be followed", async () => {
  await zk.create("/many");
  for (let at = 0; at < 17; at++) await zk.multi([op.create(`/many/${String(at).padEnd(1_000_000, "x")}`)]);
  const { err } = await run("", "ls", "/many");
  const flag = /CLIENT_JVMFLAGS=(-Djute.maxbuffer=\d+)/.exec(err)?.[1];
  expect(await run(flag ?? "", "ls", "/many")).toMatchObject({ err: "", exitCode: 0 });
});

test("the advice for a request that is too long names the shell's setting", async () => {
  const { err } = await run("-Djute.maxbuffer=1024", "create", "/long", "x".repeat(2000));
  expect(err).toContain("CLIENT_JVMFLAGS=-Djute.maxbuffer=");
});
