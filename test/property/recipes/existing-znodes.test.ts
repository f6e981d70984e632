// A recipe that maintains a znode finds one that it has not created.
import { expect } from "vitest";
import { op } from "../../../src/client/index.ts";
import { SCAN_CHILDREN } from "../../../src/protocol/children-scan.ts";
import { treeOf } from "../../support/recipes/actor.ts";
import { CREATE, faultAt, type Process, scenario } from "../../support/recipes/scenario.ts";
import { replace } from "../../support/replace.ts";

const P = "/recipe";
const persistent = ({ recipes, zk }: Process, data?: string) =>
  new recipes.PersistentNode(zk, P, { mode: "persistent", data });
const withTtl = ({ recipes, zk }: Process, data: string) =>
  new recipes.PersistentTtlNode(zk, P, { ttlMs: 60_000, data });

for (const [name, node] of Object.entries({ persistent, withTtl }))
  scenario(`a node refuses an ordinary znode with other data, and leaves it (${name})`, async (a, b) => {
    await b.zk.create(P, { data: "operator" });
    await node(a, "own").close();
    const started = node(a, "own");
    await expect(started.start()).rejects.toMatchObject({ code: "NODEEXISTS" });
    await started.close();
    expect(await treeOf(b.zk, P)).toEqual({ [P]: "operator" });
  });

scenario("a node leaves a znode that has replaced its own", async (a, b) => {
  const node = await persistent(a, "own").start();
  await b.zk.multi([op.delete(P), op.create(P, { data: "operator" })]);
  await b.sleep(100);
  await node.close();
  expect(await treeOf(b.zk, P)).toEqual({ [P]: "operator" });
});

scenario("a node deletes the znode that it has created in place of an existing one", async (a, b) => {
  await b.zk.create(P);
  const node = await persistent(a).start();
  await b.zk.delete(P);
  await b.sleep(100);
  await node.close();
  expect(await b.zk.exists(P)).toBeNull();
});

for (const data of [undefined, "own"])
  scenario(`a node with the data ${data} deletes a znode whose create had no reply`, async (a, b) => {
    faultAt(a, CREATE, "loseReply", 100);
    await (await persistent(a, data).start()).close();
    expect(await b.zk.exists(P)).toBeNull();
  });

scenario("a node does not take a rival's znode for that of its lost create", async (a, b) => {
  faultAt(a, CREATE, "loseRequest", 1000);
  const node = persistent(a, "own");
  const started = node.start().catch((error) => error);
  await b.sleep(500);
  await b.zk.create(P, { data: "its" });
  expect(await started).toMatchObject({ code: "NODEEXISTS" });
  await node.close();
  expect(await treeOf(b.zk, P)).toEqual({ [P]: "its" });
});

for (const [hasScans, mode, data, hasTouch, isAccepted] of [
  [true, "container", "old", true, true],
  [true, "container", "old", false, true],
  [true, "persistent", "", false, false],
  [false, "container", "old", true, true],
  [false, "container", "own", false, true],
  [false, "persistent", "old", false, false],
] as const)
  scenario(
    `a TTL node finds a ${mode} znode with "${data}" (touch: ${hasTouch}, scans: ${hasScans})`,
    async (a, b) => {
      if (!hasScans) replace(a.zk, SCAN_CHILDREN, async () => undefined);
      await b.zk.create(P, { mode, data });
      if (hasTouch) await b.zk.create(`${P}/touch`);
      const error = await withTtl(a, "own")
        .start()
        .then(
          () => undefined,
          ({ code }) => code,
        );
      expect([error, (await b.zk.getText(P)).value]).toEqual(
        isAccepted ? [undefined, "own"] : ["NODEEXISTS", data],
      );
    },
  );
