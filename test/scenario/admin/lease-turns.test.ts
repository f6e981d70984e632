import { connect } from "node:net";
import { expect, test } from "vitest";
import { Leases } from "../../../src/http-api/leases.ts";
import { apiHost } from "../../support/admin/http-parts.ts";
import { CALLER } from "../../support/servers/server-parts.ts";
import { startInProcessServer } from "../../support/servers/test-server.ts";

test("the requests of a lease run one at a time, whether their predecessor succeeds or fails", async () => {
  const { server } = await startInProcessServer({});
  const host = { connect: () => connect(server.clientPort!, "127.0.0.1"), requestBytesMax: 0xfffff };
  const leases = new Leases(apiHost(host));
  const caller = { ...CALLER, authorization: undefined };
  const { lease } = await leases.grant(caller, 40_000);
  const events: string[] = [];
  const use = (name: string, path: string) =>
    leases.use(caller, lease, async (client) => {
      events.push(`${name} begins`);
      await client.get(path).finally(() => events.push(`${name} ends`));
    });

  const [first, second] = [use("a", "/missing"), use("b", "/")];
  // This one arrives after the first has left, while the second is still pending.
  const third = first.catch(() => use("c", "/"));

  const results = await Promise.allSettled([first, second, third]);
  expect(results.map(({ status }) => status)).toEqual(["rejected", "fulfilled", "fulfilled"]);
  expect(events).toEqual(["a", "b", "c"].flatMap((name) => [`${name} begins`, `${name} ends`]));
});
