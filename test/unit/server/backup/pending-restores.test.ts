// An election, a stop or another command arrives during an operator's snapshot or restore.

import { describe, expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { memberRestorer } from "../../../../src/server/backup/member-restorer.ts";
import { SpaceKeeper } from "../../../../src/server/disk/space-keeper.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { newDatabase } from "../../../support/data/tree.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";
import { AS_SUPER, startWithAdmin } from "../../../support/servers/admin-server.ts";
import { memberContext, newPeer } from "../../../support/servers/server-parts.ts";

describe("a restore through the leader", () => {
  function offered(isTaken = true) {
    const clock = new VirtualClock();
    const database = override(newDatabase(), { lastProcessedZxid: 7 });
    const peer = newPeer({ database: isTaken ? database : newDatabase() });
    const isRunning = vi.fn(() => true);
    const restorer = memberRestorer(
      memberContext({ ports: { clock, timer: clock }, isRunning }),
      peer,
      () => {},
    );
    const result = restorer.restore(database).catch((error) => error.message);
    const soon = () =>
      clock.advance(1000).then(async () => ((await hasSettled(result)) ? result : "pending"));
    return { peer, isRunning, soon };
  }

  test("succeeds only when the member serves again", async () => {
    const { peer, soon } = offered();
    expect(await soon()).toBe("pending");
    override(peer, { isServing: true });
    expect(await soon()).toBe(7);
  });

  test("fails if another leader has replaced the data meanwhile", async () => {
    const { peer, soon } = offered();
    override(peer, { database: newDatabase(), isServing: true });
    expect(await soon()).toMatch("Another server became the leader");
  });

  test("fails when the server stops", async () => {
    const { isRunning, soon } = offered();
    isRunning.mockReturnValue(false);
    expect(await soon()).toMatch("before this server stopped");
  });

  test("is not offered again once the leadership is lost", async () => {
    expect(await offered(false).soon()).toMatch("has no leader");
  });
});

describe.each(["snapshot", "restore"] as const)("a %s that waits for room", (command) => {
  async function waiting() {
    const { http, snapshot, restore, server } = await startWithAdmin({}, { disk: newDisk() });
    const bytes = await snapshot();
    const statusOf = async (name: string) =>
      (
        await (name === "restore"
          ? restore(bytes)
          : http("/commands/snapshot?streaming=false", { headers: AS_SUPER }))
      ).status;
    const checks = new HeldCalls();
    const reached = new Promise<void>((resolve) =>
      vi.spyOn(SpaceKeeper.prototype, "makeRoom").mockImplementationOnce(() => {
        resolve();
        return checks.call();
      }),
    );
    onTestFinished(() => void vi.restoreAllMocks());
    const status = statusOf(command);
    await reached;
    return { server, statusOf, finish: () => checks.resolve(0).then(() => status) };
  }

  test("excludes both commands", async () => {
    const { statusOf, finish } = await waiting();
    expect([await statusOf("snapshot"), await statusOf("restore"), await finish()]).toEqual([429, 429, 200]);
  });

  test("is rejected if the server no longer serves afterwards", async () => {
    const { server, finish } = await waiting();
    vi.spyOn(server.view, "isServing").mockReturnValue(false);
    expect(await finish()).toBe(503);
  });
});
