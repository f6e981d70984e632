// An earlier request's idle timer or failure must not end the session of a later request.
import { createHook } from "node:async_hooks";
import { connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { SharedSessions } from "../../../src/http-api/sessions.ts";
import { HeldCalls, nextTurn } from "../../support/held-calls.ts";
import { startInProcessServer } from "../../support/servers/test-server.ts";

/** Clearing a timer sets its callback to null. */
interface NodeTimeout {
  readonly _onTimeout: (() => void) | null;
}

/** Returns a function that fires the pending idle timers. They are real ones, which fake timers do not replace. */
function captureIdleTimers(): () => Promise<void> {
  const timers: NodeTimeout[] = [];
  const hook = createHook({
    init(_id, type, _trigger, timer) {
      if (type === "Timeout" && /at setTimeout .*\n.*at SharedSessions\./.test(new Error().stack!))
        timers.push(timer as NodeTimeout);
    },
  }).enable();
  onTestFinished(() => void hook.disable());
  return () => {
    for (const timer of timers.splice(0)) timer._onTimeout?.();
    return nextTurn();
  };
}

async function start() {
  const { server } = await startInProcessServer({});
  const host = { connect: () => connect(server.clientPort!, "127.0.0.1"), requestBytesMax: 0xfffff };
  const sessions = new SharedSessions(host as never);
  onTestFinished(() => sessions.close());
  const requests = new HeldCalls();
  /** Resolves with the client of a new request, which stays pending. */
  const begin = (user = "alice") =>
    new Promise<Client>((resolve, reject) => {
      const caller = { address: "127.0.0.1", authorization: `digest ${user}:secret` };
      const used = sessions.use(caller as never, ({ client }) => {
        resolve(client);
        return requests.call();
      });
      used.catch(reject);
    });
  return { begin, requests };
}

test.each([
  ["succeeded", "before"],
  ["succeeded", "after"],
  ["failed", "before"],
  ["failed", "after"],
])("a request keeps its session if its predecessor %s %s it began", async (result, order) => {
  const { begin, requests } = await start();
  const passIdleTime = captureIdleTimers();
  const endFirst = () =>
    result === "failed" ? requests.reject(0, new Error("failed")) : requests.resolve(0);
  const client = await begin();
  if (order === "before") await endFirst();
  expect(await begin()).toBe(client);
  if (order === "after") await endFirst();

  await passIdleTime();
  expect(await client.exists("/")).not.toBeNull();

  await requests.resolve(1);
  await passIdleTime();
  await expect(client.exists("/")).rejects.toThrow(/closed/);
  expect(await (await begin()).exists("/")).not.toBeNull();
});

test("further callers displace the oldest idle session, and none that is in use", async () => {
  const { begin, requests } = await start();
  const busy = await begin();
  const idle: Client[] = [];
  for (let request = 1; request <= 10; request++) {
    idle.push(await begin(`user${request}`));
    await requests.resolve(request);
  }
  expect(await busy.exists("/")).not.toBeNull();
  await expect(idle[0]!.exists("/")).rejects.toThrow(/closed/);
});
