import { expect, it } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import { startFaultProxy, startTestEnsemble } from "../../../src/testing/index.ts";

const SESSION = { sessionTimeoutMs: 60_000, serverOrder: "asListed" } as const;

async function statesAfter(client: Client, fault: () => unknown): Promise<string[]> {
  const states: string[] = [];
  await client.set("/", "before");
  client.on("state", (state) => states.push(state));
  await fault();
  await client.exists("/").catch(() => client.when("connected"));
  return [...states];
}

it("a fault helper causes a connection loss even where sessions move", { timeout: 60_000 }, async () => {
  await using zk = await startTestEnsemble({ settings: { "leaderChange.holdTime": 10_000, syncLimit: 300 } });
  await using proxy = await startFaultProxy({ target: zk.connectString });
  await using proxied = await connect(proxy.connectString, SESSION);
  const client = await zk.connect(SESSION);
  const server = () =>
    zk.sids.map((sid) => zk.server(sid)).find((each) => each.connectString === client.server)!;

  // The second cut hits a session that was resumed.
  for (let cuts = 0; cuts < 2; cuts++)
    expect(await statesAfter(proxied, () => proxy.cut())).toEqual(["suspended", "connected"]);
  expect(await statesAfter(client, () => server().dropConnections())).toEqual(["suspended", "connected"]);
  expect(await statesAfter(client, () => server().kill())).toEqual([]);
});
