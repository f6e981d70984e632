// An earlier request's idle timer or failure must not end the session of a later request.
import { connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import type { Client } from "../../../src/client/index.ts";
import { SharedSessions } from "../../../src/http-api/sessions.ts";
import { apiHost } from "../../support/admin/http-parts.ts";
import { HeldCalls, nextTurn } from "../../support/held-calls.ts";
import { CALLER } from "../../support/servers/server-parts.ts";
import { startInProcessServer } from "../../support/servers/test-server.ts";

async function start() {
  const { server } = await startInProcessServer({});
  const host = { connect: () => connect(server.clientPort!, "127.0.0.1"), requestBytesMax: 0xfffff };
  const clock = new VirtualClock();
  const sessions = new SharedSessions(apiHost(host), clock);
  onTestFinished(() => sessions.close());
  const requests = new HeldCalls();
  /** Resolves with the client of a new request, which stays pending. */
  const begin = (user = "alice") =>
    new Promise<Client>((resolve, reject) => {
      const caller = { ...CALLER, authorization: `digest ${user}:secret` };
      const used = sessions.use(caller, ({ client }) => {
        resolve(client);
        return requests.call();
      });
      used.catch(reject);
    });
  const passIdleTime = async () => {
    while (clock.runNext()) await nextTurn();
  };
  return { begin, requests, passIdleTime };
}

test.each([
  ["succeeded", "before"],
  ["succeeded", "after"],
  ["failed", "before"],
  ["failed", "after"],
])("a request keeps its session if its predecessor %s %s it began", async (result, order) => {
  const { begin, requests, passIdleTime } = await start();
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

test.each(["before", "after"])(
  "further callers do not displace a request whose predecessor ended %s it began",
  async (order) => {
    const { begin, requests } = await start();
    await begin();
    if (order === "before") await requests.resolve(0);
    const busy = await begin();
    if (order === "after") await requests.resolve(0);
    for (let request = 2; request <= 11; request++) {
      await begin(`user${request}`);
      await requests.resolve(request);
    }
    expect(await busy.exists("/")).not.toBeNull();
  },
);
