import { expect } from "vitest";
import { op, parseAcl } from "../../../src/client/index.ts";
import { scenario } from "../../support/recipes/scenario.ts";

scenario("every operation of a multi checks version 0", async ({ zk }) => {
  await zk.multi([op.create("/a"), op.set("/a", "")]);
  const first = { version: 0 };
  for (const stale of [op.set("/a", "", first), op.delete("/a", first), op.check("/a", first)])
    await expect(zk.multi([stale, op.check("/")])).rejects.toMatchObject({
      code: "BADVERSION",
      index: 0,
      path: "/a",
    });
});

scenario("every kind of create stays within a namespace", async ({ zk }) => {
  await zk.create("/v");
  const results = await zk
    .namespace("/v")
    .multi([
      op.create("/", { mode: "persistent-sequential" }),
      op.create("/", { mode: "ephemeral-sequential", result: "pathAndStat" }),
      op.create("/", { mode: "persistent-sequential-ttl", ttlMs: 9000 }),
      op.create("/c", { mode: "container" }),
    ]);
  expect(results.map(({ path }) => path)).toEqual(["/0000000000", "/0000000001", "/0000000002", "/c"]);
  expect(await zk.countDescendants("/v")).toBe(4);
});

const WIDE = "語".repeat(80);
const acl = parseAcl(`digest:${WIDE}:hash:r,world:anyone:r`);

for (const [part, operation] of Object.entries({
  paths: (at: number) => op.create(`/${WIDE}${at}`),
  ACLs: (at: number) => op.create(`/${at}`, { acl }),
  texts: (at: number) => op.create(`/${at}`, { data: WIDE }),
  bytes: () => op.set("/", Buffer.from(WIDE)),
}))
  scenario(
    `batches with large ${part} fit into a request`,
    async ({ zk }) => {
      const operations = Array.from({ length: 12 }, (_, at) => operation(at));
      const batches = [...zk.batches(operations)];
      expect(batches.flat()).toEqual(operations);
      for (const batch of batches) await zk.multi(batch);
    },
    { requestBytesMax: 1024 },
  );
