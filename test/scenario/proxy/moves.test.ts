import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { inProcessProxy } from "../../support/servers/in-process-proxy.ts";
import { until } from "../../support/until.ts";

const DEADLINE_MS = 60_000;

test("sessions leave a stopping member with their logins, return to it, and leave a removed one", async () => {
  const entries = { maxSessionTimeout: "600000", reconfigEnabled: "true", skipACL: "yes", forceSync: "no" };
  const ensemble = await InProcessEnsemble.create(3, entries);
  onTestFinished(() => ensemble.end());
  await ensemble.start();
  const leader = await ensemble.untilServing();
  const addressOf = (id: number) => `127.0.0.1:${ensemble.member(id).clientPort}`;
  const follower = ensemble.ids.find((id) => id !== leader)!;
  const proxy = await inProcessProxy(addressOf(leader), { auth: ["lent:s3cr3t"] });
  const spreads = (expected: string) => {
    const spread = () =>
      proxy.proxy
        .status()
        .servers.map(
          ({ name, sessions }) => `${name === addressOf(follower) ? "follower " : ""}${sessions.size}`,
        );
    return until(`the spread is ${expected}`, () => spread().sort().join() === expected, DEADLINE_MS);
  };
  const clients = await Promise.all(Array.from({ length: 6 }, () => proxy.connect({ timeoutMs: 600_000 })));
  let writes = 0;
  const expectAllWork = async () => {
    for (const client of clients) {
      expect((await client.create(`/write-${writes++}`)).err).toBe(0);
      expect(String((await client.request(OpCode.whoAmI)).body)).toContain("lent");
    }
  };
  await spreads("2,2,follower 2");
  await Promise.all([expectAllWork(), ensemble.stop(follower)]);
  await spreads("3,3,follower 0");
  await ensemble.start(follower);
  await spreads("2,2,follower 2");
  await expectAllWork();

  await using admin = await connect(addressOf(leader));
  await admin.reconfig({ leaving: [String(follower)] });
  await spreads("3,3");
  await expectAllWork();
  expect(proxy.proxy.status()).toMatchObject({ movableSessions: 6, counters: { failedMoves: 0 } });
  expect(await proxy.word("srvr")).toMatch(/^Moves: ([6-9]|\d\d+)$/m);
}, 240_000);
