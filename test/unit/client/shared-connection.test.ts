import { expect, test, vi } from "vitest";
import { Int64 } from "../../../src/client/index.ts";
import { resolveOptions } from "../../../src/client/options.ts";
import { SessionMethods } from "../../../src/client/session-methods.ts";
import { SharedConnection } from "../../../src/client/shared-connection.ts";
import { idleClient } from "../../support/clients/idle-client.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";
import { nextTurn } from "../../support/held-calls.ts";
import { scenario } from "../../support/recipes/scenario.ts";

const serversAt = (host: string) => [{ host, port: 1 }];

test("the connection of the feeds has its own session, follows the server list, and ends with the client", async () => {
  const ports = new ManualPorts();
  const second = { when: () => new Promise(() => {}), updateServerList: vi.fn(), close: vi.fn() };
  const open = vi.fn(() => idleClient(second));
  const session = { id: new Int64(1, 2), password: new Uint8Array(16) };
  const options = resolveOptions({ session, afterExpiry: "end", readOnly: "allowed", name: "app" });
  const shared = new SharedConnection({ servers: serversAt("a"), chroot: "/app" }, options, ports, open);
  const zk = new (class extends SessionMethods {})({ shared });
  zk.updateServerList(serversAt("b"));
  void shared.feeds.follow({ path: "/app", isRecursive: true }, "/app", "now", undefined).next();
  shared.host.step({ kind: "tick" });
  ports.turn();
  ports.accept();
  // The feed starts once its sync has ended in any way.
  ports.dialed.at(-1)!.handler.closed({ kind: "lost", message: "gone" });
  await nextTurn();
  expect(open).toHaveBeenCalledWith(
    { servers: serversAt("b"), chroot: "" },
    { ...options, session: undefined, afterExpiry: "newSession", readOnly: "refused", retry: false },
    expect.anything(),
  );
  zk.updateServerList(serversAt("c"));
  expect(second.updateServerList).toHaveBeenCalledWith(serversAt("c"));
  shared.host.step({ kind: "close", keepsSession: true });
  ports.turn();
  expect(second.close).toHaveBeenCalledOnce();
});

scenario(
  "the option auth outlasts a first connection that takes longer than a call may",
  async (a) => {
    a.route.offlineUntilMs = 3000;
    await a.zk.when("connected");
    expect(await a.zk.whoAmI()).toContainEqual({ scheme: "digest", user: "ann" });
  },
  { auth: [{ scheme: "digest", auth: "ann:pw" }], requestDeadlineMs: 100 },
);

scenario("removeWatches ends the watches of that znode in every view, and no others", async ({ zk }) => {
  const options = { mode: "persistent" } as const;
  const view = zk.namespace("/v");
  const watches = [
    await view.watch("/a", options),
    await zk.watch("/v/a", options),
    await zk.watch("/a", options),
  ];
  await view.removeWatches("/a");
  expect(watches.map(({ isClosed }) => isClosed)).toEqual([true, true, false]);
});

scenario("a view does not hide that a znode belongs to the servers", async ({ zk }) => {
  await expect(zk.namespace("/zookeeper").deleteAll("/quota", { dryRun: true })).rejects.toMatchObject({
    code: "BADARGUMENTS",
  });
});
