// `--prefer` names a server that `--server` lacks, and the proxy starts while the listed one is down.
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { inProcessProxy } from "../../support/servers/in-process-proxy.ts";
import { startInProcessServer } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const DEADLINE_MS = 60_000;

async function withoutFirstMember() {
  const ensemble = await InProcessEnsemble.create(3, { forceSync: "no" });
  onTestFinished(() => ensemble.end());
  await ensemble.start(2, 3);
  await ensemble.untilServing();
  return { ensemble, addressOf: (id: number) => `127.0.0.1:${ensemble.member(id).clientPort}` };
}

test("a member serves with a warning, and keeps its sessions when the listed server returns", async () => {
  const { ensemble, addressOf } = await withoutFirstMember();
  const { port, log, proxy } = await inProcessProxy(addressOf(1), { prefer: addressOf(2) });
  await using zk = await connect(`127.0.0.1:${port}`, { afterExpiry: "end" });
  expect(log.messages("warn").join()).toContain("used untested");
  await ensemble.start(1);
  await until("all are confirmed", () => proxy.status().servers.length === 3, DEADLINE_MS);
  await zk.create("/kept");
  expect(log.messages("warn").join()).not.toContain("failed the test");
});

test("another ensemble is used only until the listed server shows that", async () => {
  const { ensemble, addressOf } = await withoutFirstMember();
  const foreign = `127.0.0.1:${(await startInProcessServer()).port}`;
  const { port, log, proxy } = await inProcessProxy(addressOf(1), { prefer: foreign, fixedServers: true });
  await using early = await connect(`127.0.0.1:${port}`, { afterExpiry: "end" });
  await early.create("/foreign");
  await ensemble.start(1);
  await until("it is withdrawn", () => log.messages("warn").join().includes("failed the test"), DEADLINE_MS);
  await until("its client is disconnected", () => early.state !== "connected", DEADLINE_MS);
  await using late = await connect(`127.0.0.1:${port}`);
  expect(await late.exists("/foreign")).toBeNull();

  // New credentials start the test again, which must remember its result.
  await ensemble.stop(1);
  proxy.useCredentials({});
  await until("the outage is seen", () => !proxy.status().isReady, DEADLINE_MS);
  expect(proxy.status().servers.map(({ name }) => name)).toEqual([addressOf(1)]);
});
