import crypto from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../../src/client/connect.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { CLIENT_REALM } from "../../../src/config/password-file.ts";
import { ClientLogin } from "../../../src/server/clients/client-login.ts";
import { nodeRng } from "../../../src/server/node-ports.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { replace } from "../../support/replace.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

const DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const KERBEROS = 'com.sun.security.auth.module.Krb5LoginModule required principal="zookeeper/a@B"';

/** Imitates FIPS mode, and returns the path of a file with this text. */
function inFipsMode(text = "") {
  const dataDir = temporaryDirectory("fips");
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const file = join(dataDir, "file");
  writeFileSync(file, text);
  writeFileSync(join(dataDir, "myid"), "1");
  const { createHash } = crypto;
  replace(crypto, "getFips", () => 1);
  replace(crypto, "createHash", (name: string) => (name === "md5" ? expect.unreachable() : createHash(name)));
  const load = (entries: Record<string, string>) =>
    configFromEntries({ dataDir, clientPort: "0", ...entries });
  return { file, load };
}

test("the configuration names each setting that needs MD5 or scrypt", () => {
  const { file, load } = inFipsMode();
  const expectRejection = (key: string, entries: Record<string, string>) =>
    expect(() => load(entries)).toThrow(new RegExp(`${key}: .* FIPS mode`));
  const warned = (entries: Record<string, string>) =>
    load(entries).notices.flatMap(({ level, key, message }) =>
      level === "warn" && message.startsWith(`${key} `) && message.includes("FIPS mode") ? key : [],
    );
  expect(warned({ "sasl.passwordFile": file })).toEqual(["sasl.passwordFile"]);
  expect(warned({ "backup.to": "/b", "backup.passwordFile": file })).toEqual(["backup.passwordFile"]);
  expect(warned({ "backup.to": "/b" })).toEqual([]);
  writeFileSync(file, `Server { ${DIGEST} user_a="s3cr3t"; };`);
  const jaas = { "java.security.auth.login.config": file };
  expectRejection("java.security.auth.login.config", jaas);
  writeFileSync(file, `QuorumServer { ${DIGEST} user_a="s3cr3t"; };`);
  const members = {
    "server.1": "127.0.0.1:1:2",
    "server.2": "127.0.0.1:3:4",
    initLimit: "10",
    syncLimit: "5",
  };
  expectRejection("quorum.auth.enableSasl", { ...jaas, ...members, "quorum.auth.enableSasl": "true" });
  writeFileSync(file, `QuorumServer { ${DIGEST}; };`);
  expect(warned({ ...jaas, ...members, "quorum.auth.enableSasl": "true" })).toEqual([
    "quorum.auth.enableSasl",
  ]);
});

test("a server with a password file rejects its users without hashing", () => {
  const { file, load } = inFipsMode(`a:${CLIENT_REALM}:${"0".repeat(32)}\n`);
  const { auth } = load({ "sasl.passwordFile": file });
  expect(auth.saslLogin?.digestUsers.size).toBe(1);
  const login = ClientLogin.of(auth, nodeRng)!;
  expect(login.hasPassword("a", "s3cr3t")).toBe(false);
  const exchange = login.begin(new Uint8Array(0));
  expect(exchange !== "ticket" && exchange.respond(new Uint8Array(0), 0).kind).toBe("rejected");
});

test.each([DIGEST, KERBEROS])("a server without passwords rejects one without hashing it: %s", (module) => {
  const { file, load } = inFipsMode(`Server { ${module}; };`);
  const login = ClientLogin.of(load({ "java.security.auth.login.config": file }).auth, nodeRng)!;
  expect(login.hasPassword("a", "s3cr3t")).toBe(false);
  const exchange = login.begin(new Uint8Array(0));
  expect(exchange === "ticket" ? exchange : exchange.respond(new Uint8Array(0), 0).kind).toBe(
    module === KERBEROS ? "ticket" : "rejected",
  );
});

test("the client, the commands and passwd name FIPS mode", async () => {
  const { file } = inFipsMode(`Client { ${DIGEST} username="a" password="s3cr3t"; };`);
  const sasl = { mechanism: "DIGEST-MD5", username: "a", password: "s3cr3t" } as const;
  await expect(connect("zk.invalid", { sasl })).rejects.toThrow("FIPS mode");
  const variables = { CLIENT_JVMFLAGS: `-Djava.security.auth.login.config=${file}` };
  const failure = { code: 2, err: expect.stringContaining("FIPS mode") };
  expect(await runMenagerie(["ls", "/", "--server", "zk.invalid"], { variables })).toMatchObject(failure);
  expect(await runMenagerie(["passwd", `${file}.users`, "a"])).toMatchObject(failure);
});
