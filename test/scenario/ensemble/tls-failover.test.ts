// The sessions outlast the test, so it does not judge speed. Thousands of clients are left to the benchmarks, because
// their attempts to connect time out on a busy machine.
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { testCa, tlsAs } from "../../support/security/secure-server.ts";

const CLIENTS = 200;
const SESSION_MS = 600_000;

test("TLS clients keep their sessions, ephemeral znodes and watches when their member is killed", async () => {
  const stores = directoryWith({ "key.pem": testCa.issue("server"), "trust.pem": testCa.pem });
  await using ensemble = await EnsembleProcesses.start({
    members: ["menagerie", "menagerie", "menagerie"],
    config: {
      "ssl.keyStore.location": join(stores, "key.pem"),
      "ssl.trustStore.location": join(stores, "trust.pem"),
      "client.portUnification": true,
      maxClientCnxns: 0,
      maxSessionTimeout: SESSION_MS,
      initLimit: 600,
      syncLimit: 600,
    },
  });
  const leader = await ensemble.leader();
  const followers = ensemble.members.filter((member) => member !== leader);
  const servers = [leader, ...followers].map(({ address }) => address).join();
  const options = {
    tls: tlsAs(testCa.issue("app")),
    serverOrder: "asListed",
    sessionTimeoutMs: SESSION_MS,
  } as const;
  const clients: Client[] = [];
  const events: Promise<unknown>[] = [];
  onTestFinished(async () => void (await Promise.all(clients.map((zk) => zk.close({ session: "keep" })))));
  const addClient = async (_: unknown, index: number) => {
    const zk = await connect(servers, {
      ...options,
      failover: index % 2 === 0 ? "transparent" : "reconnect",
    });
    await zk.create(`/client-${clients.push(zk)}`, { mode: "ephemeral" });
    let watch!: (event: unknown) => void;
    events.push(new Promise((resolve) => (watch = resolve)));
    await zk.exists("/signal", { watch });
  };
  // In small groups, because a client that waits behind many handshakes goes on to the second member.
  while (clients.length < CLIENTS) await Promise.all(Array.from({ length: 20 }, addClient));

  await ensemble.kill(leader.sid);
  await ensemble.awaitServing(
    followers.map(({ sid }) => sid),
    SESSION_MS,
  );
  await using zk = await connect(servers, options);
  await zk.create("/signal");
  expect(await Promise.all(events)).toMatchObject(Array(CLIENTS).fill({ path: "/signal" }));
  expect((await zk.children("/")).children.filter((name) => name.startsWith("client-"))).toHaveLength(
    CLIENTS,
  );
});
