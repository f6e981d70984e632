import { get } from "node:https";
import { type AddressInfo, Server } from "node:net";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../../sim/virtual/virtual-config.ts";
import { awaitMembership } from "../../../../src/server/joining/await-membership.ts";
import { EXPORTER } from "../../../support/clients/scrape.ts";
import { membershipOf } from "../../../support/core/membership.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { HeldCalls } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";
import { TestCa } from "../../../support/security/test-ca.ts";
import { newPorts } from "../../../support/servers/server-parts.ts";

afterEach(() => void vi.restoreAllMocks());

/** A server whose data directory is a copy of another member's. Only its monitoring ports are real. */
async function copy(entries: Record<string, string>, disk = newDisk()) {
  const base = virtualConfig({
    dataDir: "/data",
    initLimit: "10",
    syncLimit: "5",
    "member.seeds": "h1:2181",
    "member.id": "1",
    "member.address": "copy:1:2;3",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": "0",
    ...entries,
  });
  const own = { ...base.joining!.own, secureClient: { host: "copy", port: 4 } };
  const config = override(
    { ...base },
    {
      joining: { own, membersFrom: "members.cfg" },
      ensemble: { membership: membershipOf([1, 2]) },
    },
  );
  disk.put("/data/version-2/snapshot.1", Buffer.of(1));
  const [timer, abort, opens] = [new VirtualClock(), new AbortController(), new HeldCalls()];
  const bound = vi.spyOn(Server.prototype, "listen");
  const listen = vi.fn(async (_options: object) => ({ stop() {} }));
  const opened = opens.call();
  const clock = { now: () => ({ ...timer.now(), wallMs: Date.now() }) };
  const ended = awaitMembership(config, {
    ...newPorts({ disk, clock, timer, listen }),
    seeds: { status: async () => "", connect: vi.fn() },
    signal: abort.signal,
    waiting: () => opens.resolve(0),
  });
  await Promise.race([opened, ended]);
  const servers = bound.mock.contexts as Server[];
  onTestFinished(async () => {
    abort.abort();
    await timer.advance(1000);
    await expect(ended).rejects.toThrow("aborted");
    expect(servers.filter(({ listening }) => listening)).toHaveLength(0);
  });
  return {
    listen,
    addresses: servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`),
  };
}

test("a copy waits at its own client ports, and answers commands at the configured URL", async () => {
  const { listen, addresses } = await copy({ "admin.enableServer": "true", "admin.commandURL": "/zk" });
  expect(addresses).toHaveLength(1);
  const response = await fetch(`http://${addresses[0]}/zk/ruok`);
  expect([response.status, await response.json()]).toMatchObject([
    503,
    { error: expect.stringContaining("belongs to server 1") },
  ]);
  expect(listen.mock.calls.flat()).toMatchObject([
    { host: null, port: 3 },
    { host: "copy", port: 4 },
  ]);
});

test("a copy opens no admin port that is turned off, and serves its metrics over HTTPS", async () => {
  const [disk, ca] = [newDisk(), new TestCa()];
  disk.put("/tls/key.pem", Buffer.from(ca.issue("server")));
  const { addresses } = await copy(
    {
      ...EXPORTER,
      "admin.enableServer": "false",
      "metricsProvider.httpsPort": "0",
      "metricsProvider.ssl.keyStore.location": "/tls/key.pem",
      "metricsProvider.ssl.need.client.auth": "false",
    },
    disk,
  );
  expect(addresses).toHaveLength(2);
  const status = new Promise((resolve, reject) =>
    get(`https://${addresses[1]}/metrics`, { ca: ca.pem, agent: false }, (response) =>
      resolve(response.resume().statusCode),
    ).on("error", reject),
  );
  expect(await status).toBe(200);
});
