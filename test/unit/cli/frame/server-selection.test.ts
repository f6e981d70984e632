// Which server and identity result from empty, partial and surplus settings.

import http from "node:http";
import type { AddressInfo } from "node:net";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { adminAccessOf } from "../../../../src/cli/frame/admin-access.ts";
import { callAdmin } from "../../../../src/cli/frame/admin-call.ts";
import {
  connectOptionsOf,
  credentialsOf,
  serverOf,
  tlsFilesOf,
} from "../../../../src/cli/frame/connection.ts";
import { adminListOf, remoteServers } from "../../../../src/cli/frame/members.ts";
import { fakeWords, systemError } from "../../../support/cli/fake-system.ts";
import { liftQueryDeadlines } from "../../../support/cli/query-deadlines.ts";

beforeEach(liftQueryDeadlines);

test.each(["SERVER", "CLIENT_CONFIGURATION", "CA", "CERT", "KEY", "TLS", "AUTH", "AUTH_FILE"])(
  "an empty MENAGERIE_%s counts as unset",
  (name) => {
    const variables = { [`MENAGERIE_${name}`]: "" };
    expect([serverOf({}, variables), connectOptionsOf({}, variables)]).toEqual([
      "localhost:2181",
      connectOptionsOf({}, {}),
    ]);
  },
);

test.each([
  [{ ca: "" }, { MENAGERIE_CA: "missing" }],
  [{ cert: "" }, { MENAGERIE_CERT: "missing" }],
  [{}, { MENAGERIE_TLS: "False" }],
  [{}, { MENAGERIE_TLS: "0" }],
])("%j with %j uses no TLS", (flags, variables) => {
  expect(tlsFilesOf(flags, variables)).toBeUndefined();
});

test("every --auth needs a password", () => {
  expect(() => credentialsOf({ auth: ["a:1", "b"] }, {})).toThrow("USER:PASSWORD");
});

test("TLS without a certificate identifies by address, and IPv6 gets the default port", async () => {
  const { urls, identity } = await adminAccessOf({ tls: true, admin: "[::1],[::1]:9/c" }, {});
  expect([urls.map(String), identity.authorization]).toEqual([
    ["https://[::1]:8080/commands", "https://[::1]:9/c"],
    "ip",
  ]);
});

async function httpPort(respond: http.RequestListener): Promise<number> {
  const server = http.createServer(respond);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

test("one server that reports its AdminServer is enough", async () => {
  const instance = "0".repeat(32);
  const port = await httpPort((_, response) =>
    response.setHeader("connection", "close").end(JSON.stringify({ instance })),
  );
  const location = JSON.stringify({
    state: "listening",
    port,
    schemes: ["http"],
    address: "127.0.0.1",
    path: "/commands",
    instance,
  });
  fakeWords((address) => (address === `127.0.0.1:${port}` ? location : systemError("ECONNREFUSED")));
  expect((await adminAccessOf({ server: `a.invalid:1,127.0.0.1:${port}` }, {})).urls.map(String)).toEqual([
    `http://127.0.0.1:${port}/commands`,
  ]);
});

test("no admin port is assumed on a shared host", async () => {
  fakeWords(() => systemError("ECONNREFUSED"));
  expect(await adminListOf("a.invalid:1,a.invalid:2,b.invalid:1", {}, {}, 9)).toBe("none,none,9");
});

test("--admin has one valid port for each server", () => {
  expect(remoteServers("a:1,b:1", "1,65535").map(({ adminUrl }) => adminUrl)).toEqual([
    "http://a:1/commands",
    "http://b:65535/commands",
  ]);
  for (const admin of ["1,2,3", "0", "65536", "http://a:1"])
    expect(() => remoteServers("a:1,b:1", admin)).toThrow("--admin");
});

test("an admin call skips a server that does not serve, and fails by the status alone", async () => {
  const paths: unknown[] = [];
  const port = await httpPort(({ url }, response) => {
    paths.push(url);
    response
      .writeHead(url!.endsWith("srvr") ? 200 : 503, { connection: "close" })
      .end(JSON.stringify({ version: "menagerie", error: url === "/a/srvr" ? "not serving" : null }));
  });
  const address = `127.0.0.1:${port}`;
  await expect(
    callAdmin(
      { flags: { admin: `${address}/a,${address}/b` }, variables: {} },
      { command: "act", subject: "It", onApache: "", onUnknown: "" },
    ),
  ).rejects.toThrow("It did not succeed");
  expect(paths).toEqual(["/a/srvr", "/b/srvr", "/b/act"]);
});
