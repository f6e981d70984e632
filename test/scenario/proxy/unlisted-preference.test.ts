// `--prefer` names a server that `--server` lacks, and the proxy starts while the listed one is down.
import { expect, onTestFinished, test } from "vitest";
import { connect, connectLazily } from "../../../src/client/index.ts";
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

test("a member is used once the listed server has confirmed it", async () => {
  const { ensemble, addressOf } = await withoutFirstMember();
  const { port, proxy } = await inProcessProxy(addressOf(1), { prefer: addressOf(2), fixedServers: true });
  const names = () => proxy.status().servers.map(({ name }) => name);
  expect(names()).toEqual([addressOf(1)]);
  await ensemble.start(1);
  await until("it is confirmed", () => names().includes(addressOf(2)), DEADLINE_MS);
  await ensemble.stop(1);
  await using zk = await connect(`127.0.0.1:${port}`);
  await zk.create("/served");
});

test("another ensemble gets no write, neither before the listed server returns nor afterwards", async () => {
  const { ensemble, addressOf } = await withoutFirstMember();
  const foreign = `127.0.0.1:${(await startInProcessServer()).port}`;
  const { port, log, proxy } = await inProcessProxy(addressOf(1), { prefer: foreign, fixedServers: true });
  await using zk = connectLazily(`127.0.0.1:${port}`, { requestDeadlineMs: DEADLINE_MS });
  const created = zk.create("/written");
  await ensemble.start(1);
  await created;
  await until("the test has failed", () => log.messages("warn").join().includes("is not used"), DEADLINE_MS);

  expect(proxy.status().servers.map(({ name }) => name)).toEqual([addressOf(1)]);
  await using stranger = await connect(foreign);
  expect(await stranger.exists("/written")).toBeNull();
});
