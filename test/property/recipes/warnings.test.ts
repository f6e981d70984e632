// Programs exit or close a recipe in `onError`, so a situation in which the recipe works must not get there.
import { expect } from "vitest";
import { Perms } from "../../../src/client/index.ts";
import type { ReportOptions } from "../../../src/recipes/index.ts";
import { abortOf } from "../../support/recipes/actor.ts";
import { offline, type Process, scenario } from "../../support/recipes/scenario.ts";

const P = "/recipe";

const select = ({ recipes, zk }: Process, options: object) =>
  void new recipes.LeaderSelector(zk, P, options).run((_, signal) => abortOf(signal));

const SITUATIONS: Record<string, (a: Process, b: Process, options: ReportOptions) => Promise<unknown>> = {
  async "a latch behind its predecessor"(a, b, options) {
    await new b.recipes.LeaderLatch(b.zk, P, { id: "x" }).start().lead();
    new a.recipes.LeaderLatch(a.zk, P, { id: "x", ...options }).start();
  },
  async "a selector behind its predecessor"(a, b, options) {
    select(b, { id: "x" });
    await a.sleep(100);
    select(a, { id: "x", ...options });
  },
  async "a mixture of elections"(a, b, options) {
    await new a.recipes.LeaderLatch(a.zk, P, options).start().lead();
    select(b, {});
  },
  async "a standby node"(a, b, options) {
    await b.zk.create(P, { mode: "ephemeral" });
    void new a.recipes.PersistentNode(a.zk, P, options).start();
  },
  async "a standby member"(a, b, options) {
    await new b.recipes.GroupMember(b.zk, P, "x").start();
    void new a.recipes.GroupMember(a.zk, P, "x", options).start();
  },
  async "a path that is maintained twice"({ recipes, zk }, _, options) {
    await new recipes.PersistentNode(zk, P).start();
    await new recipes.PersistentNode(zk, P, options).start();
  },
  async "a znode whose ACL keeps its data"({ recipes, zk }, _, options) {
    await zk.create(P, { acl: [{ id: { scheme: "world", id: "anyone" }, perms: Perms.read }] });
    await new recipes.PersistentNode(zk, P, {
      mode: "persistent",
      onClose: "delete",
      data: "x",
      ...options,
    }).start();
  },
  async "a close that outlasts its wait"(a, _, options) {
    const node = await new a.recipes.PersistentNode(a.zk, P, { mode: "persistent", ...options }).start();
    await offline(a, 40_000);
    await node.close();
  },
  async "a TTL node with a twin"(a, b, options) {
    await new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 500, ...options }).start();
    await new b.recipes.PersistentTtlNode(b.zk, P, { ttlMs: 500 }).start();
  },
  async "a lease with a twin"(a, b, options) {
    const settings = { holder: "x", durationMs: 60_000 };
    const lease = new a.recipes.Lease(a.zk, P, { ...settings, ...options });
    for (const each of [lease, new b.recipes.Lease(b.zk, P, settings), lease]) await each.obtain();
  },
};

for (const [name, cause] of Object.entries(SITUATIONS))
  for (const target of ["onWarning", "the log"])
    scenario(`${name} is reported to ${target}`, async (a, b) => {
      const errors: unknown[] = [];
      const warnings: unknown[] = [];
      const onWarning = target === "onWarning" ? (warning: Error) => void warnings.push(warning) : undefined;
      await cause(a, b, { onError: (error) => errors.push(error), onWarning });
      await a.sleep(2000);
      expect([errors, warnings.length, a.reports.length]).toEqual(onWarning ? [[], 1, 0] : [[], 0, 1]);
    });
