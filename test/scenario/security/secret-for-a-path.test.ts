// A secret that is given in place of the path of its file appears in no message.

import { spawnSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";
import { afterAll, expect, test } from "vitest";
import { shownPasswordPath, shownPath } from "../../../src/base/shown-path.ts";
import { withoutSecret } from "../../../src/tools/apply/host-changes.ts";
import { TLS_FILES } from "../../../src/transport/dialling/dial-options.ts";
import { clientTlsOf } from "../../../src/transport/dialling/tls-source.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

const directory = temporaryDirectory("secret-path");
afterAll(() => rmSync(directory, { recursive: true }));
const store = join(directory, "store.pem");
writeFileSync(store, new TestCa().issue("own"));
const BODY = "Ab1s3cr3t".repeat(8);
const KEY = `-----BEGIN PRIVATE KEY-----\n${BODY}\n-----END PRIVATE KEY-----\n`;
const KEYS = [KEY, KEY.replaceAll("\n", "\\n"), BODY];
const STORES = `-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location=${store}`;

async function expectHidden(args: string[], variables: Record<string, string> = {}): Promise<void> {
  const { out, err } = await runMenagerie(args, { variables });
  expect(out + err).toMatch(/not shown|unknown option|\*\*\*/);
  expect(out + err).not.toContain("s3cr3t");
}

test("flags and variables of the commands", async () => {
  const ls = ["ls", "/", "--server", "zk.invalid"];
  for (const key of KEYS)
    for (const name of ["ca", "cert", "key", "client-configuration", "auth-file"]) {
      await expectHidden([...ls, "--cert", store, `--${name}`, key]);
      await expectHidden(ls, {
        MENAGERIE_CERT: store,
        [`MENAGERIE_${name.toUpperCase().replace("-", "_")}`]: key,
      });
    }
  await expectHidden([...ls, "--auth-file", "admin:s3cr3t"]);
  await expectHidden([...ls, "--auht=admin:s3cr3t"]);
  await expectHidden(["ls", "/", "--server", "admin:s3cr3t@zk.invalid:2181"]);
  await expectHidden(["doctor", "--server", "zk.invalid", "--admin", "admin:s3cr3t@zk.invalid"]);
  await expectHidden(ls, { MENAGERIE_CLIENT_CONFIGURATION: "zookeeper.ssl.keyStore.password=s3cr3t" });
  await expectHidden(ls, { CLIENT_JVMFLAGS: `${STORES} -Dzookeeper.ssl.keyStore.passwordPath=s3cr3t` });
});

test.each([
  ...KEYS.map((key) => `ssl.keyStore.location=${key}`),
  `ssl.keyStore.location=${store}\nssl.keyStore.passwordPath=s3cr3t # mine`,
  "sasl.passwordFile=admin:s3cr3t",
  `ssl.keyStore.location=${store}\nmember.authFile=a:s3cr3t`,
  'java.security.auth.login.config=Server { Module required user_a="s3cr3t"; };',
])("a server's settings (%#)", async (lines) => {
  const file = join(directory, "zoo.cfg");
  writeFileSync(
    file,
    `dataDir=${directory}\nsecureClientPort=0\nssl.trustStore.location=${store}\n${lines}\n`,
  );
  await expectHidden(["check", file]);
});

test("the plan of apply", () => {
  expect(withoutSecret("backup.passwordFile=s3cr3t")).toBe("backup.passwordFile=***");
  expect(withoutSecret("backup.passwordFile=/etc/key")).toBe("backup.passwordFile=/etc/key");
});

test.each(TLS_FILES)("the client's option %sFile", async (name) => {
  const error = await clientTlsOf({ [`${name}File`]: KEY }).catch((thrown: unknown) => thrown);
  expect(inspect(error)).toContain(`${name}File (not shown`);
  expect(inspect(error)).not.toContain("s3cr3t");
});

test.each([
  ["any other message", ["ls", KEY], "(a private key, not shown)"],
  ["the shell", ["cli", "--server", "zk.invalid", "--client-configuration", BODY, "ls", "/"], "(not shown"],
  ["a whole configuration", ["check", "dataDir=data\nssl.keyStore.password=s3cr3t"], "(not shown"],
])("%s of the program", (_, args, replacement) => {
  const program = fileURLToPath(new URL("../../../dist/bin/menagerie.js", import.meta.url));
  const { stdout, stderr } = spawnSync(process.execPath, [program, ...args], { encoding: "utf8" });
  expect(stderr).toContain(replacement);
  expect(stdout + stderr).not.toContain("s3cr3t");
});

test.each([
  "/run/secrets/password",
  "./password",
  "C:\\Users\\Ann\\key.pem",
  `/var/lib/docker/volumes/${"0f".repeat(32)}/key`,
])("%s is shown", (path) => {
  expect([shownPath(path), shownPasswordPath(path)]).toEqual([path, path]);
});
