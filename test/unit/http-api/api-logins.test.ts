import { connect } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import type { ApiHost } from "../../../src/admin/api-host.ts";
import { Client } from "../../../src/client/client.ts";
import { SessionExpiredError } from "../../../src/client/errors.ts";
import { Leases } from "../../../src/http-api/leases.ts";
import { type ApiCaller, SharedSessions } from "../../../src/http-api/sessions.ts";
import { apiHost } from "../../support/admin/http-parts.ts";
import { HeldCalls } from "../../support/held-calls.ts";
import { ManualTimer } from "../../support/manual-timer.ts";
import { type Overrides, override } from "../../support/override.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";

const CALLER: ApiCaller = {
  address: "192.0.2.1",
  port: 1,
  localAddress: "127.0.0.1",
  encryption: undefined,
  authorization: undefined,
};

async function start() {
  const { server } = await startWithAdmin({ "admin.enableServer": "false" });
  const host = {
    connect: vi.fn(() => connect(server.clientPort!, "127.0.0.1")),
    requestBytesMax: 0xfffff,
  } satisfies Overrides<ApiHost>;
  const timer = new ManualTimer();
  const sessions = new SharedSessions(apiHost(host), timer);
  onTestFinished(() => sessions.close());
  const clientOf = (caller: Overrides<ApiCaller> = {}) =>
    sessions.use(override({ ...CALLER }, caller), async ({ client }) => client);
  return { host, timer, sessions, clientOf, leases: new Leases(apiHost(host)) };
}

test("callers share a session only if their address, encryption, certificate and login agree", async () => {
  const { clientOf, sessions, timer } = await start();
  const callers = [
    {},
    { address: "192.0.2.2" },
    { encryption: {} },
    { encryption: { certificate: { subject: "a" } } },
    { encryption: { certificate: { subject: "b" } } },
    { authorization: "digest a:1" },
    { authorization: "digest a:2" },
  ];
  const clients = new Set(await Promise.all([...callers, ...callers].map((caller) => clientOf(caller))));
  expect(clients.size).toBe(callers.length);
  await sessions.close();
  expect([timer.count, ...new Set([...clients].map(({ state }) => state))]).toEqual([0, "closed"]);
});

test("a failed login is not reused, and its cleanup spares the next one", async () => {
  const { host, clientOf } = await start();
  host.connect.mockImplementationOnce(() => {
    throw new Error("too many connections");
  });
  const retried = await Promise.all([1, 2].map(() => clientOf().catch(() => clientOf())));
  expect(new Set([...retried, await clientOf()]).size).toBe(1);
});

test("a late request of a rejected session does not remove its successor", async () => {
  const { sessions, clientOf } = await start();
  const successor = await sessions.use(CALLER, async ({ client }) => {
    vi.spyOn(client, "state", "get").mockReturnValue("authFailed");
    await clientOf();
    const next = await clientOf();
    expect(next === client).toBe(false);
    return next;
  });
  expect((await clientOf()) === successor).toBe(true);
});

test("the logins of one address do not displace the session of another", async () => {
  const { clientOf } = await start();
  const client = await clientOf();
  for (let user = 0; user < 10; user++)
    await clientOf({ address: "192.0.2.2", authorization: `digest ${user}:x` });
  expect((await clientOf()) === client).toBe(true);
});

test("a lease outlives a request whose login fails", async () => {
  const { leases } = await start();
  const { lease } = await leases.grant(CALLER, 40_000);
  using whoAmI = vi.spyOn(Client.prototype, "whoAmI");
  whoAmI.mockImplementationOnce(async function (this: Client) {
    await this.exists("/");
    throw new Error("failed");
  });
  await expect(leases.use(CALLER, lease, async () => {})).rejects.toThrow("failed");
  expect(await leases.use(CALLER, lease, async () => "alive")).toBe("alive");
});

test("a revocation that does not reach the server is reported as unknown", async () => {
  const { leases } = await start();
  const { lease } = await leases.grant(CALLER, 40_000);
  const { close } = Client.prototype;
  using _lost = vi.spyOn(Client.prototype, "close").mockImplementation(function (this: Client) {
    return close.call(this, { session: "keep" });
  });
  await expect(leases.revoke(CALLER, lease)).rejects.toMatchObject({ status: 504 });
});

test("a lease that ends during a write does not hide an unknown outcome", async () => {
  const { leases } = await start();
  const { lease } = await leases.grant(CALLER, 600_000);
  const lost = new SessionExpiredError("expired", "unknown");
  await expect(leases.use(CALLER, lease, () => Promise.reject(lost))).rejects.toBe(lost);
});

test("a user's name ends at the first colon", async () => {
  const { clientOf } = await start();
  await expect(clientOf({ authorization: "digest :a:b" })).rejects.toMatchObject({ status: 401 });
});

test("a slow request of a rejected session does not end its successor", async () => {
  const { clientOf, sessions } = await start();
  vi.spyOn(await clientOf(), "state", "get").mockReturnValue("authFailed");
  const work = new HeldCalls();
  const slow = sessions.use(CALLER, () => work.call());
  await clientOf();
  const successor = await clientOf();
  await work.resolve(0);
  await slow;
  expect((await clientOf()) === successor).toBe(true);
});

test.each([
  ["Basic", "base64"],
  ["digest", "latin1"],
] as const)("%s credentials are UTF-8", async (scheme, encoding) => {
  const { clientOf } = await start();
  const client = await clientOf({ authorization: `${scheme} ${Buffer.from("jörg:x").toString(encoding)}` });
  expect(await client.whoAmI()).toContainEqual({ scheme: "digest", user: "jörg" });
});
