// A server's wall clock is a year ahead or in 2000 for a while. After its correction, each feature must work as usual.
import { describe, expect, onTestFinished, test } from "vitest";
import { addRule } from "../../../src/actions/rules.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { until } from "../../support/until.ts";
import { SteppedClock, WRONG_CLOCKS } from "../../support/wrong-clocks.ts";

const DAY_MS = 86_400_000;

async function start() {
  const clock = new SteppedClock();
  const settings = { extendedTypesEnabled: "true", "znode.container.checkIntervalMs": "20" };
  const server = await startWithDashboard(settings, { clock });
  onTestFinished(() => server[Symbol.asyncDispose]());
  return { clock, server, zk: await server.client({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] }) };
}

describe.each(WRONG_CLOCKS)("after the clock was %s", (_name, offsetFrom) => {
  test("TTL znodes of that time and of later expire, and a long TTL does not", async () => {
    const { clock, zk } = await start();
    const create = (path: string, ttlMs: number) => zk.create(path, { mode: "persistent-ttl", ttlMs });
    clock.offsetMs = offsetFrom(Date.now());
    await create("/during", 300);
    clock.offsetMs = 0;
    await create("/long", DAY_MS);
    await create("/after", 300);
    const isGone = async () => (await zk.exists("/during")) === null && (await zk.exists("/after")) === null;
    await until("the short TTLs have expired", isGone, 20_000);
    expect(await zk.exists("/long")).not.toBeNull();
  });

  test("a temporary rule applies, until it expires", async () => {
    const { clock, server, zk } = await start();
    await zk.create("/app");
    await zk.setAcl("/", [{ perms: 31, id: { scheme: "auth", id: "" } }]);
    await addRule(zk, { rule: "subtree /app write=x509:CN=app", expires: Date.now() + DAY_MS });
    const anyone = await server.client();
    const write = () =>
      anyone.set("/app", "x").then(
        () => "written",
        ({ code }) => code,
      );
    expect(await write()).toBe("NOAUTH");
    clock.offsetMs = offsetFrom(Date.now());
    expect(await write()).toBe(clock.offsetMs > 0 ? "written" : "NOAUTH");
    clock.offsetMs = 0;
    expect(await write()).toBe("NOAUTH");
    clock.offsetMs = DAY_MS;
    expect(await write()).toBe("written");
  });
});
