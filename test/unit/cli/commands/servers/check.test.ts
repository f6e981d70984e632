import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { loadConfig } from "../../../../../src/config/load.ts";
import { LOAD_CHECKS } from "../../../../../src/tools/doctor/config/load-checks.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";
import { build } from "../../../../support/security/certificate-builder.ts";

const HASH = "0".repeat(32);

function configWith(line: string): string {
  const users = `ann:zookeeper:${HASH}\nbob:other:${HASH}\nbob:zk-sasl-md5:${HASH}\n`;
  const dir = directoryWith({ myid: "1", dynamic: "", users });
  const lines = [
    `dataDir=${dir}`,
    "clientPort=2181",
    "initLimit=10",
    "syncLimit=5",
    line.replace("DIR", dir),
  ];
  writeFileSync(join(dir, "zoo.cfg"), lines.join("\n"));
  return join(dir, "zoo.cfg");
}

const check = (line: string, ...flags: string[]) => runMenagerie(["check", configWith(line), ...flags]);

test("an error that the server would only log fails a strict check", async () => {
  const line = "dynamicConfigFile=DIR/dynamic";
  expect(await check(line, "--strict")).toMatchObject({
    code: 2,
    err: expect.stringContaining("names no server"),
  });
  expect((await check(line)).code).toBe(0);
});

test("a lone server line passes a strict check", async () => {
  expect(await check("server.1=localhost:2888:3888", "--strict")).toMatchObject({
    code: 0,
    out: expect.not.stringContaining("error:"),
  });
});

test("the users who have a password only in another realm are named", async () => {
  expect(await check("sasl.passwordFile=DIR/users")).toMatchObject({
    code: 0,
    out: expect.stringContaining("users: ann cannot log in"),
  });
});

test("those users are no finding of doctor, because another program may share the file", () => {
  const notices = loadConfig(configWith("sasl.passwordFile=DIR/users")).notices.filter(({ message }) =>
    message.includes("realm"),
  );
  expect(notices).toHaveLength(1);
  expect(LOAD_CHECKS.flatMap(({ find }) => find({ rejections: [], notices }))).toEqual([]);
});

test("a name is looked up in --config-dir, whose java.env applies", async () => {
  const directory = join(configWith(""), "..");
  const run = () => runMenagerie(["check", "zoo.cfg", "--config-dir", directory]);
  expect((await run()).code).toBe(0);
  writeFileSync(
    join(directory, "java.env"),
    `SERVER_JVMFLAGS=-Dzookeeper.sasl.passwordFile=${directory}/users\n`,
  );
  expect((await run()).out).toContain("ann cannot log in");
});

test("the summary names the address and the port", async () => {
  expect((await check("clientPortAddress=127.0.0.1")).out).toContain(
    "one server, clients on 127.0.0.1, port 2181, data in",
  );
});

test("a missing data directory has the server's exit code", async () => {
  const variables = { ZOO_DATADIR_AUTOCREATE_DISABLE: "1" };
  const { code, out } = await runMenagerie(["check", configWith("dataDir=DIR/myid/data"), "--json"], {
    variables,
  });
  expect([code, JSON.parse(out).valid]).toEqual([3, false]);
});

const ONLY_RSA = "ciphersuites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";

test("a key that fits no cipher suite is a warning, also in a strict check", async () => {
  const keys = directoryWith({ "ec.pem": build("ec", {}).store });
  const lines = ["secureClientPort=2281", `ssl.keyStore.location=${keys}/ec.pem`, `ssl.${ONLY_RSA}`];
  expect(await check([...lines, "ssl.clientAuth=none"].join("\n"), "--strict")).toMatchObject({
    code: 0,
    out: expect.stringMatching(/warn: .* fits no enabled cipher suite/),
  });
});

test("the key with which a member only dials need not fit a cipher suite", async () => {
  const keys = directoryWith({
    "ec.pem": build("ec", {}).store,
    "rsa.pem": build("rsa", { rsaBits: 2048 }).store,
  });
  const lines = [
    ...[1, 2, 3].map((id) => `server.${id}=127.0.0.${id}:2888:3888`),
    "sslQuorum=true",
    "ssl.quorum.hostnameVerification=false",
    "ssl.quorum.clientAuth=none",
    `ssl.quorum.keyStore.location=${keys}/rsa.pem`,
    `ssl.quorum.client.keyStore.location=${keys}/ec.pem`,
    `ssl.quorum.${ONLY_RSA}`,
  ];
  expect(await check(lines.join("\n"))).toMatchObject({
    code: 0,
    out: expect.not.stringContaining("cannot be used"),
  });
});

test("the shared file of `init` is referred to `apply`, and a host's file is checked", async () => {
  const dir = join(directoryWith({}), "ensemble");
  await runMenagerie(["init", "127.0.0.1", "--dir", dir]);
  expect(await runMenagerie(["check", join(dir, "zoo.cfg")])).toMatchObject({
    code: 2,
    err: expect.stringContaining(`run menagerie apply --dry-run --dir ${dir}`),
  });
  expect((await runMenagerie(["check", join(dir, "127.0.0.1/zoo.cfg")])).code).toBe(0);
});

test.each(["backup.interval", "backup.fullInterval"])("%s=6M is not taken for minutes", async (key) => {
  expect(await check(`backup.to=DIR/backups\n${key}=6M`)).toMatchObject({
    code: 2,
    err: expect.stringContaining("Write m for minutes, or d for days"),
  });
  expect((await check(`backup.to=DIR/backups\n${key}=6m`)).code).toBe(0);
});

test("a password file with which no backup would be made is reported", async () => {
  const files = directoryWith({ header: "-----BEGIN PRIVATE KEY-----\ns3cr3t\n", plain: "s3cr3t\n" });
  const outputWith = async (name: string) =>
    (await check(`backup.to=DIR/backups\nbackup.passwordFile=${files}/${name}`)).out;
  expect(await outputWith("header")).toMatch(/backups will fail: .*looks like a header/);
  expect(await outputWith("plain")).not.toContain("backups will fail");
});

test("a login for joining that is not UTF-8 is reported", async () => {
  const login = join(directoryWith({}), "login");
  const member = `member.seeds=127.0.0.1:2181\nmember.address=127.0.0.1:2888:3888;2181\nmember.authFile=${login}`;
  writeFileSync(login, "ann:café", "latin1");
  expect((await check(member)).out).toMatch(/warn: this server could not join: .* Save it as UTF-8/);
  writeFileSync(login, "ann:café");
  expect(await check(member)).toMatchObject({ code: 0, out: expect.not.stringContaining("could not join") });
});
