// `--prefer` names a server that `--server` lacks, and the proxy starts while the listed one is down.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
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

test("an untested server is not used while a confirmed member serves", async () => {
  const { ensemble, addressOf } = await withoutFirstMember();
  await ensemble.start(1);
  await ensemble.untilServing();
  let [isServing, probes] = [false, 0];
  const foreign = createServer((socket) => {
    if (isServing) probes++;
    socket
      .on("error", () => {})
      .resume()
      .end(isServing ? "Mode: standalone\n" : "");
  });
  await once(foreign.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void foreign.close());
  const prefer = `127.0.0.1:${(foreign.address() as AddressInfo).port}`;
  const { proxy } = await inProcessProxy(addressOf(1), { prefer });
  const serving = () => proxy.status().servers.filter(({ health }) => health === "serving").length;
  await until("all are confirmed", () => serving() === 3, DEADLINE_MS);
  await ensemble.stop(1);
  await ensemble.untilServing();
  await until("the others serve", () => serving() === 2, DEADLINE_MS);
  isServing = true;
  await until("its first test has ended", () => probes >= 2, DEADLINE_MS);
  expect(proxy.status().servers.map(({ name }) => name)).not.toContain(prefer);
});
