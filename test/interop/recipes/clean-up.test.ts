import { describe, expect, it } from "vitest";
import { applyDeletion, planDeletion } from "../../../src/actions/delete-found.ts";
import { measureUsage } from "../../../src/actions/usage.ts";
import { connect, op } from "../../../src/client/index.ts";
import { Lock } from "../../../src/recipes/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { DELETE_RACES } from "../../support/clients/delete-races.ts";
import { range } from "../../support/data/storage.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { appears, BASE, readHolders, runPeer, section, sharedServer, TIMEOUT_MS } from "./shared-world.ts";

const ROUNDS = 30;
const LEAKED = 450;
const signal = new AbortController().signal;

describe.each(["menagerie", "apache-3.9"] as const)("find --delete on %s", (kind) => {
  const startWorld = sharedServer(kind);

  it.each(["kazoo", "curator"] as const)(
    "removes leaked parents beside a lock that %s shares with us",
    async (peer) => {
      await using world = await startWorld();
      const { zk, address } = world;
      await using cleaner = await connect(address);
      await zk.multi(["", ...range(1, LEAKED)].map((suffix) => op.create(`${BASE}/recipe${suffix}`)));
      const running = runPeer(peer, address, "lock", ROUNDS);
      await Promise.race([running, appears(zk, `${BASE}/hello`)]);
      expect((await measureUsage(cleaner, BASE, { signal })).subtrees[0]!.znodes).toBe(
        1 + (await zk.countDescendants(BASE)),
      );

      // The lock is idle, so its parent matches too. It is in use by the time of the deletion.
      const plan = await planDeletion(cleaner, BASE, { names: ["recipe*"], isEmpty: true }, { signal });
      expect(plan.count).toBe(LEAKED + 1);
      const lock = new Lock(zk, `${BASE}/recipe`, { layout: peer });
      await lock.run(async () => {
        await zk.create(`${BASE}/go`);
        expect((await planDeletion(cleaner, `${BASE}/recipe`, {}, { signal })).count).toBe(0);
      });
      const ours = async (): Promise<void> => {
        for (let round = 0; round < ROUNDS; round++) await lock.run(() => section(zk));
      };
      const [deleted] = await Promise.all([
        applyDeletion(cleaner, plan, { signal, znodesPerSecond: 1000 }),
        ours(),
        running,
      ]);
      expect([deleted, (await readHolders(zk)).length]).toEqual([LEAKED, 2 * ROUNDS]);
    },
    TIMEOUT_MS,
  );
});

it(
  "find --delete on Apache spares what changes at the last moment, and can be undone",
  async () => {
    await using server = await startServerProcess("apache-3.9", { config: { enforceQuota: true } });
    await using zk = await connect(server.address);
    for (const [at, [, race]] of DELETE_RACES.entries()) await race(zk, `/race${at}`);

    // The pins fill this quota, so the parent's counter must guard the deletion.
    await zk.createAll("/limited/a/b");
    const quota = "/zookeeper/quota/limited/zookeeper";
    await zk.createAll(`${quota}_limits`, { data: "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=4" });
    await zk.create(`${quota}_stats`, { data: "count=0,bytes=0" });
    const plan = await planDeletion(zk, "/limited", {}, { signal });
    expect(await applyDeletion(zk, plan, { signal, znodesPerSecond: 1000 })).toBe(2);

    await zk.createAll("/old/a/b", { data: "kept" });
    const run = (line: string) => runMenagerie(`${line} --yes --server ${server.address}`.split(" "));
    const [, undo] = /run: menagerie (undo .*)/.exec((await run("find /old --name * --delete")).out)!;
    expect(await zk.countDescendants("/old")).toBe(0);
    expect(await run(`${undo} --data-dir ${server.dataDir}`)).toMatchObject({ code: 0 });
    expect([await zk.countDescendants("/old"), (await zk.getText("/old/a/b")).value]).toEqual([2, "kept"]);
  },
  TIMEOUT_MS,
);
