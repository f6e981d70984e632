import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { ConfirmedMembers } from "../../../src/proxy/confirmed-members.ts";
import { startFaultProxy } from "../../../src/testing/index.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { testCa, tlsAs } from "../../support/security/secure-server.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { RecordedLog, startInProcessServer } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const DEADLINE_MS = 50_000;

async function twoOfThree(entries: Record<string, string> = {}): Promise<InProcessEnsemble> {
  const ensemble = await InProcessEnsemble.create(3, { forceSync: "no", ...entries });
  onTestFinished(() => ensemble.end());
  await ensemble.start(1, 2);
  await ensemble.untilServing();
  return ensemble;
}

test.each([
  {},
  { "enforce.auth.enabled": "true", "enforce.auth.schemes": "digest" },
  { localSessionsEnabled: "true", localSessionsUpgradingEnabled: "true" },
])(
  "with %j, a listed member is used once it runs, and a server of another ensemble is not",
  async (entries) => {
    const ours = await twoOfThree(entries);
    const other = await twoOfThree();
    const ports = ours.ids.map((id) => ours.member(id).clientPort);
    const listed = [...ports, other.member(1).clientPort].map((port) => ({ host: "127.0.0.1", port }));
    const log = new RecordedLog();
    const used = new Set<number>();
    const members = new ConfirmedMembers(listed.slice(0, 1), {}, log, (confirmed) => {
      for (const { port } of confirmed) used.add(port);
    });
    onTestFinished(() => members.close());
    members.list(listed);
    await until(
      "the foreign server is reported",
      () => log.messages("warn").join().includes("another ensemble"),
      DEADLINE_MS,
    );
    expect(used).not.toContain(ports[2]);
    await ours.start(3);
    await until("the members are confirmed", () => used.size >= 3, DEADLINE_MS);
    expect(used).toEqual(new Set(ports));
  },
);

test("with local sessions that cannot be upgraded, only the given server is used, with a warning", async () => {
  const ours = await twoOfThree({ localSessionsEnabled: "true" });
  const listed = [1, 2].map((id) => ({ host: "127.0.0.1", port: ours.member(id).clientPort }));
  const log = new RecordedLog();
  const used = new Set<number>();
  const members = new ConfirmedMembers(listed.slice(0, 1), {}, log, (confirmed) => {
    for (const { port } of confirmed) used.add(port);
  });
  onTestFinished(() => members.close());
  members.list(listed);
  await until("it warns", () => /local sessions.*--server/.test(log.messages("warn").join()), DEADLINE_MS);
  expect([...used]).toEqual([listed[0]!.port]);
});

test("another address of a member is confirmed over TLS", async () => {
  const dir = directoryWith({ "ca.pem": testCa.pem, "server.pem": testCa.issue("server") });
  const { server } = await startInProcessServer({
    secureClientPort: "0",
    secureClientPortAddress: "127.0.0.1",
    "ssl.keyStore.location": `${dir}/server.pem`,
    "ssl.trustStore.location": `${dir}/ca.pem`,
  });
  const given = { host: "127.0.0.1", port: server.secureClientPort! };
  await using forwarded = await startFaultProxy({ target: `127.0.0.1:${given.port}` });
  const listed = { host: "127.0.0.1", port: forwarded.port };
  let isConfirmed = false;
  const members = new ConfirmedMembers(
    [given],
    { tls: tlsAs(testCa.issue("app")) },
    new RecordedLog(),
    (confirmed) => {
      isConfirmed = confirmed.includes(listed);
    },
  );
  onTestFinished(() => members.close());
  members.list([listed]);
  expect(isConfirmed).toBe(false);
  await until("the address is confirmed", () => isConfirmed, DEADLINE_MS);
});

test("a new list does not confirm an address whose check is still pending", async () => {
  const checks: Socket[] = [];
  const stranger = createServer((socket) => checks.push(socket.on("error", () => {}).resume()));
  await once(stranger.listen(0, "127.0.0.1"), "listening");
  const listed = { host: "127.0.0.1", port: (stranger.address() as AddressInfo).port };
  const used: unknown[] = [];
  const members = new ConfirmedMembers([], {}, new RecordedLog(), (confirmed) => used.push(...confirmed));
  onTestFinished(() => {
    members.close();
    stranger.close();
  });

  members.list([listed]);
  members.list([listed]);

  // Both checks fail, and only that of the second list is repeated.
  await until("a check is repeated", () => checks.length >= 3, DEADLINE_MS);
  expect(used).toEqual([]);
});
