import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, it, onTestFinished } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import { StorageFactory } from "../../../src/server/disk/storage-factory.ts";
import { fourLetterWord } from "../../support/servers/four-letter-word.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { until } from "../../support/until.ts";

const data = Buffer.alloc(10_000);

async function create(entries = {}): Promise<InProcessEnsemble> {
  const ensemble = await InProcessEnsemble.create(3, entries);
  onTestFinished(() => ensemble.end());
  return ensemble;
}

async function client(ensemble: InProcessEnsemble, id: number): Promise<Client> {
  const zk = await connect(`127.0.0.1:${ensemble.member(id).clientPort}`);
  onTestFinished(() => zk.close());
  return zk;
}

it("the member with the least memory sets the limit, and receives a tree that is above it", async () => {
  const ensemble = await create({ forceSnapshotSync: "true" });
  await ensemble.start(1, 2);
  const leader = await ensemble.untilServing();
  const zk = await client(ensemble, 3 - leader);
  for (let i = 0; i < 30; i++) await zk.create(`/n${i}`, { data });

  await ensemble.startWith(3, {}, { treeMemoryLimit: "204800" });
  await until(
    "the leader knows the limit",
    async () => {
      const mntr = await fourLetterWord(ensemble.member(leader).clientPort, "mntr");
      return Number(/^zk_tree_memory_limit_bytes\t(\d+)/m.exec(mntr)?.[1]) <= 204_800;
    },
    20_000,
  );
  expect((await (await client(ensemble, 3)).children("/")).children).toHaveLength(31);
  await expect(zk.create("/more", { data })).rejects.toMatchObject({
    code: "APIERROR",
    outcome: "not-applied",
  });
  expect(ensemble.member(leader).log.messages("warn").join()).toContain("limited by the memory of server 3");
  expect(ensemble.member(3).log.messages("warn").join()).toContain("the tree is short of memory");
  for (let i = 0; i < 15; i++) await zk.delete(`/n${i}`);
  await zk.create("/more", { data });

  await expect(zk.create("/large", { data: Buffer.alloc(100_000) })).rejects.toMatchObject({
    code: "APIERROR",
  });
  await ensemble.stop(3);
  await until(
    "the limit has gone with its member",
    () => zk.create("/large", { data: Buffer.alloc(100_000) }),
    20_000,
  );
});

it("a member frees its initial tree when it receives a snapshot", async () => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  const ensemble = await create({ forceSnapshotSync: "true" });
  await ensemble.start(1, 2);
  await ensemble.untilServing();
  await (await client(ensemble, 1)).create("/n");
  const trees: WeakRef<object>[] = [];
  const { recover } = StorageFactory.prototype;
  StorageFactory.prototype.recover = async function (...args) {
    const recovered = await recover.apply(this, args);
    trees.push(new WeakRef(recovered.target.tree));
    return recovered;
  };
  await ensemble.start(3).finally(() => {
    StorageFactory.prototype.recover = recover;
  });
  await ensemble.untilServing();
  expect(trees).toHaveLength(1);
  await until(
    "the first tree is collected",
    () => {
      collect();
      return trees[0]!.deref() === undefined;
    },
    20_000,
  );
});
