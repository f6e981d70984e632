import { expect, onTestFinished, test } from "vitest";
import { connect, op } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { inProcessProxy } from "../../support/servers/in-process-proxy.ts";
import { until } from "../../support/until.ts";

const DEADLINE_MS = 60_000;

test("sessions leave a stopping member with their logins, and new ones use it after its return", async () => {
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
  const serving = () => proxy.proxy.status().servers.filter(({ health }) => health === "serving").length;
  await until("all members are known to serve", () => serving() === 3, DEADLINE_MS);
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
  await until("the stop is known", () => serving() === 2, DEADLINE_MS);
  await ensemble.start(follower);
  await until("the return is known", () => serving() === 3, DEADLINE_MS);
  clients.push(await proxy.connect({ timeoutMs: 600_000 }));
  await spreads("3,3,follower 1");
  await expectAllWork();

  await using admin = await connect(addressOf(leader));
  await using proxied = await connect(proxy.address);
  // A reply may be larger than any request.
  await proxied.create("/large", { data: Buffer.alloc(600_000) });
  expect(await proxied.multiRead([op.get("/large"), op.get("/large")])).toHaveLength(2);
  const real = await proxied.config();
  const watched = await proxied.config({ watch() {} });
  expect(real.text).toContain(";");
  // Each server sets the mtime of this znode from its own clock.
  expect(await admin.config()).toEqual({ ...real, stat: { ...real.stat, mtime: expect.any(Number) } });
  expect(watched.text).toBe(real.text.replace(/;.*/g, ""));
  expect(watched.stat).toEqual({ ...real.stat, dataLength: watched.text.length });
  await proxied.close();

  await admin.reconfig({ leaving: [String(follower)] });
  await ensemble.stop(follower);
  await spreads("3,4");
  await expectAllWork();
  expect(proxy.proxy.status()).toMatchObject({ movableSessions: 7, counters: { failedMoves: 0 } });
  expect(await proxy.word("srvr")).toMatch(/^Moves: 3$/m);
}, 240_000);
