// A server's wall clock is a year ahead or in 2000 for a while. After its correction, each feature must work as usual.
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { addRule } from "../../../src/actions/rules.ts";
import * as realTime from "../../../src/base/real-time.ts";
import { WorkerQueue } from "../../../src/recipes/queues/worker-queue.ts";
import type { RequestEvent } from "../../../src/server/observability/request-event.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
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

  test("a request is traced with the right time, if the server has started with that clock", async () => {
    const times: number[] = [];
    const listener = (event: unknown): void => void times.push((event as RequestEvent).timeMs);
    const { zk } = await start();
    // The process has counted from a wrong origin exactly if its monotonic clock is off by as much.
    const now = realTime.performance.now;
    const offsetMs = offsetFrom(Date.now());
    using _ = vi.spyOn(realTime.performance, "now").mockImplementation(() => now() + offsetMs);
    subscribe("menagerie:server:request", listener);
    onTestFinished(() => void unsubscribe("menagerie:server:request", listener));
    const beforeMs = Date.now();
    await zk.exists("/");
    await until("the request is traced", () => times.length > 0, 20_000);
    expect(times[0]).toBeGreaterThan(beforeMs - 1000);
    expect(times[0]).toBeLessThan(Date.now() + 1000);
  });

  test("apps names a run and a job that are dated in the future", async () => {
    const { clock, server, zk } = await start();
    clock.offsetMs = offsetFrom(Date.now());
    const startedAtMs = clock.now().wallMs;
    const run = { dueMs: startedAtMs, startedAtMs, identifier: "a", outcome: "succeeded" };
    await zk.createAll("/job/last-run", { data: JSON.stringify({ claims: [], run }) });
    await new WorkerQueue(zk, "/queue").put("x");
    const isAhead = clock.offsetMs > 0;
    clock.offsetMs = 0;
    const { out } = await runMenagerie(["apps", "/", "--warn-waiting", "36500d", "--server", server.address]);
    expect([
      /The last run is dated 36. days ahead/.test(out),
      /A job is dated 36. days ahead/.test(out),
    ]).toEqual([isAhead, isAhead]);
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
