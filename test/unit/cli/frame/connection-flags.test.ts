// How flags and environment variables become the options of a connection, and the target of a command.

import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { doctorTarget } from "../../../../src/cli/commands/monitor/doctor.ts";
import { adminAccessOf, localAdmin } from "../../../../src/cli/frame/admin-access.ts";
import { connectOptionsOf, tlsFilesOf } from "../../../../src/cli/frame/connection.ts";
import { adminListOf, serversOf } from "../../../../src/cli/frame/members.ts";
import { TestCa } from "../../../support/security/test-ca.ts";

const directory = mkdtempSync(join(tmpdir(), "menagerie-flags-"));
afterAll(() => rmSync(directory, { recursive: true }));

function fileWith(text: string | Uint8Array): string {
  const path = join(directory, randomUUID());
  writeFileSync(path, text);
  return path;
}

const authority = new TestCa();
const CA = authority.pem;
const [KEY = "", CERT = ""] = authority.issue("app").split(/(?=-----BEGIN CERT)/);
const contents = (files: Record<string, string>) =>
  Object.fromEntries(Object.entries(files).map(([name, text]) => [name, Buffer.from(text)]));

test.each<[Record<string, string>, Record<string, string> | undefined]>([
  [{ MENAGERIE_TLS: "0" }, undefined],
  [{ MENAGERIE_TLS: "TRUE" }, {}],
  [{ MENAGERIE_CA: fileWith(CA) }, { ca: CA }],
  [{ MENAGERIE_CERT: fileWith(KEY) }, { cert: KEY, key: KEY }],
  [
    { MENAGERIE_CERT: fileWith(CERT), MENAGERIE_KEY: fileWith(KEY) },
    { cert: CERT, key: KEY },
  ],
])("the environment asks for TLS (%#)", (variables, pem) => {
  const files = tlsFilesOf({}, variables);
  expect(files && { ca: files.ca, cert: files.cert, key: files.key }).toEqual(pem && contents(pem));
});

test("credentials that are not UTF-8 are refused, but a file may contain U+FFFD itself", () => {
  const authOf = (text: string | Uint8Array) => connectOptionsOf({ authFile: fileWith(text) }, {}).auth;
  expect(() => authOf(Buffer.from("ann:s3cr3té", "latin1"))).toThrow("is not UTF-8");
  expect(() => connectOptionsOf({}, { MENAGERIE_AUTH: "ann:s3cr3t\ufffd" })).toThrow(
    "MENAGERIE_AUTH is not UTF-8",
  );
  expect(authOf("ann:s3cr3t\ufffd")).toEqual([{ scheme: "digest", auth: "ann:s3cr3t\ufffd" }]);
});

test("a session gets every credential, and an AdminServer the last one, or else the certificate", async () => {
  const flags = { admin: "a:1", ca: fileWith(CA), cert: fileWith(CERT), key: fileWith(KEY) };
  const auth = ["a:b", "c:d"];
  const pem = { ca: CA, cert: CERT, key: KEY };
  expect(connectOptionsOf({ ...flags, auth }, {})).toMatchObject({
    tls: contents(pem),
    auth: auth.map((each) => ({ scheme: "digest", auth: each })),
  });
  expect((await adminAccessOf({ ...flags, auth }, {})).identity).toEqual({
    authorization: "Basic Yzpk",
    ...pem,
  });
  expect((await adminAccessOf(flags, {})).identity.authorization).toBe("x509");
});

test("the environment names the server, the credentials and the client's properties", async () => {
  const variables = { MENAGERIE_SERVER: "a:1", MENAGERIE_TLS: "1", MENAGERIE_AUTH: "a:b" };
  expect((await adminAccessOf({ admin: "81" }, variables)).urls.join()).toBe("https://a:81/commands");
  expect(connectOptionsOf({}, variables)).toMatchObject({ tls: {}, auth: [{ auth: "a:b" }] });
  expect([serversOf(undefined, {}, variables), serversOf("b:2", {}, variables)]).toEqual(["a:1", "b:2"]);
  expect(await localAdmin({}, { ...variables, MENAGERIE_TLS: "invalid" })).toBeUndefined();
  expect(await adminListOf("a:1", { admin: "none" }, variables)).toBe("none");
  const secure = "zookeeper.client.secure=true";
  for (const each of [{ MENAGERIE_CLIENT_CONFIGURATION: fileWith(secure) }, { JVMFLAGS: `-D${secure}` }])
    expect(connectOptionsOf({}, each).tls).toBeDefined();
});

test.each<[string | undefined, object, string]>([
  ["zk1:2181/app", {}, "zk1:2181/app"],
  ["zk1", {}, "zk1"],
  ["localhost", {}, "localhost:2181"],
  [undefined, { dataDir: "data" }, "data"],
  [undefined, { server: "zk1,zk2/app" }, "zk1:2181,zk2:2181"],
  [undefined, {}, "other:1"],
])("doctor %s with %j examines %s", (argument, flags, target) => {
  expect(doctorTarget(argument, flags, { MENAGERIE_SERVER: "other:1" })).toBe(target);
});
