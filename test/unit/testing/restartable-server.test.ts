import { expect, test } from "vitest";
import { Lifetime } from "../../../src/testing/lifetime.ts";
import { RestartableServer } from "../../../src/testing/restartable-server.ts";
import { HeldCalls, hasSettled } from "../../support/held-calls.ts";
import { override } from "../../support/override.ts";
import { newConfig, runServer } from "../../support/servers/server-parts.ts";

async function create() {
  const [life, launches, closes] = [new Lifetime("server", "start"), new HeldCalls(), new HeldCalls()];
  const running = override((await runServer(newConfig())).server, { close: closes.call });
  const server = new RestartableServer(life, () => launches.call().then(() => running));
  return { life, launches, closes, server };
}

test("a start follows a start or a stop that has failed", async () => {
  const { launches, closes, server } = await create();
  const calls = Promise.allSettled([server.start(), server.start(), server.stop(), server.start()]);
  await hasSettled(calls);
  await launches.reject(0, new Error("EADDRINUSE"));
  await launches.resolve(1);
  expect([launches.count, server.running]).toEqual([2, undefined]);
  await closes.reject(0, new Error("EIO"));
  await launches.resolve(2);
  expect((await calls).map(({ status }) => status)).toEqual([
    "rejected",
    "fulfilled",
    "rejected",
    "fulfilled",
  ]);
});

test("starts during a close wait for its cleanup, and the next close ends them all", async () => {
  const { life, closes } = await create();
  const signals: AbortSignal[] = [];
  const start = () => life.begin(async () => void signals.push(life.signal));
  void life.end(closes.call);
  expect(await hasSettled(Promise.race([life.end(closes.call), start(), start()]))).toBe(false);
  await closes.resolve(0);
  expect(signals.map(({ aborted }) => aborted)).toEqual([false, false]);
  void life.end(closes.call);
  expect([closes.count, ...signals.map(({ aborted }) => aborted)]).toEqual([2, true, true]);
});
