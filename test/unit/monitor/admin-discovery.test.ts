import { once } from "node:events";
import { createServer as createHttpsServer } from "node:https";
import type { AddressInfo, Server } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { TIMEOUT_MS_MAX } from "../../../src/base/real-time.ts";
import { adminUrlOf, discoverAdmin } from "../../../src/monitor/admin-discovery.ts";
import { MONITOR_LIMITS } from "../../../src/monitor/limits.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import { replacePauses } from "../../support/cli/directories.ts";
import { replace } from "../../support/replace.ts";
import { build, buildCa } from "../../support/security/certificate-builder.ts";

// Discovery gives each TLS exchange a few seconds of real time, which no test here is about.
beforeEach(() => {
  replace(MONITOR_LIMITS, "memberTimeoutMs", TIMEOUT_MS_MAX);
  vi.spyOn(AbortSignal, "timeout").mockImplementation(() => new AbortController().signal);
});
afterEach(() => void vi.restoreAllMocks());

const host = "127.0.0.1";
const LOCATION = {
  state: "listening",
  address: "",
  port: 8,
  schemes: ["http"],
  path: "/a/b/",
  instance: "i",
} as const;

test.each([
  ["::", ["http"], false, "http://zk1"],
  ["0.0.0.0", ["http", "https"], false, "http://zk1"],
  ["", ["http", "https"], true, "https://zk1"],
  ["2001:db8::1", ["http"], false, "http://[2001:db8::1]"],
  ["192.0.2.1", ["https"], false, "https://zk1"],
] as const)("an AdminServer on %j with %j (client TLS: %s) is at %s", (address, schemes, usesTls, origin) => {
  expect(adminUrlOf({ host: "zk1", port: 1 }, { ...LOCATION, address, schemes }, usesTls)).toEqual({
    url: `${origin}:8/a/b`,
  });
});

async function listening(server: Server): Promise<number> {
  await once(server.listen(0, host), "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** A client port and an AdminServer that require a certificate. Each command returns the credentials that it got. */
async function secureServer(location: object) {
  const issuer = buildCa("CA");
  const { store } = build("zk", { issuer, host: Buffer.from([127, 0, 0, 1]) });
  const tls = { ca: issuer.pem, cert: store, key: store };
  const adminPort = await listening(
    createHttpsServer({ ...tls, requestCert: true }, ({ url, headers }, response) => {
      response
        .setHeader("connection", "close")
        .end(url!.endsWith("instance") ? '{"instance":"i"}' : (headers.authorization ?? "none"));
    }),
  );
  const port = await listening(
    createTlsServer({ ...tls, requestCert: true }, (socket) => {
      socket
        .on("error", () => {})
        .once("data", () => socket.end(JSON.stringify({ ...LOCATION, port: adminPort, ...location })));
    }),
  );
  return { tls, server: { host, port, adminUrl: `https://${host}:${adminPort}/a/b` } };
}

test("the AdminServer is confirmed with the certificate that the client loads", async () => {
  const { server, tls } = await secureServer({ schemes: ["https"] });
  expect(await discoverAdmin(server, { tls: { load: async () => tls } })).toEqual({ url: server.adminUrl });
});

test("only listings get credentials, which are the last ones of the digest scheme", async () => {
  const { server, tls } = await secureServer({});
  const auth = ["digest", "digest", "ip"].map((scheme, at) => ({ scheme, auth: `user:${at}` }));
  const member = memberAt(server, { tls, auth }, 120_000);
  for (const command of ["connections", "dump", "wchc", "top_traffic?limit=1", "watch_summary?path=/a"])
    expect(await member.command(command)).toBe(`Basic ${btoa("user:1")}`);
  for (const command of ["monitor", "server_stats?path=dump"])
    expect(await member.command(command)).toBe("none");
});

// These locations offer no TLS, so none of them is contacted.
test.each([
  [{ port: 65_535 }, "without TLS"],
  [{ port: 65_536 }, "does not report"],
  [{ port: 0 }, "does not report"],
  [{ address: "a@b" }, "does not report"],
  [{ instance: 1 }, "does not report"],
  [{ state: "starting" }, "still starting"],
])("the location %j is explained by: %s", async (location, problem) => {
  const { server, tls } = await secureServer(location);
  replacePauses();
  expect(await discoverAdmin(server, { tls })).toMatchObject({ problem: expect.stringContaining(problem) });
});

test.each([false, true])(
  "an AdminServer on loopback is used only on its own machine (client TLS: %s)",
  (usesTls) => {
    const find = (isHere: boolean) =>
      adminUrlOf({ host: "zk1", port: 1 }, { ...LOCATION, address: host }, usesTls, isHere);
    expect(find(true)).toEqual({ url: `http://${host}:8/a/b` });
    expect(find(false)).toMatchObject({ isOnOtherLoopback: true });
  },
);
