// A cache meets znodes whose ACL denies reads.
import { expect } from "vitest";
import { OPEN_ACL, Perms } from "../../../src/client/index.ts";
import { offline, scenario } from "../../support/recipes/scenario.ts";

const P = "/recipe";
const UNREADABLE = [{ perms: Perms.create | Perms.admin, id: { scheme: "world", id: "anyone" } }];

scenario("a registry starts although one service is unreadable", async (a, b) => {
  await new b.recipes.ServiceDiscovery(b.zk, P).register({ name: "web", address: "x" });
  await b.zk.create(`${P}/private`, { acl: UNREADABLE });
  const services = new a.recipes.ServiceDiscovery(a.zk, P, { onError: a.onError });
  await services.start();
  expect(services.instances("web")).toHaveLength(1);
  expect(a.reports).toMatchObject([{ code: "NOAUTH" }]);
});

scenario("a group reports once that its list of members is incomplete", async (a, b) => {
  await b.zk.create(P);
  for (const id of ["one", "two"]) await b.zk.create(`${P}/${id}`, { acl: UNREADABLE });
  await new a.recipes.GroupMember(a.zk, P, "me", { onError: a.onError }).start();
  await a.sleep(20_000);
  expect(a.reports).toMatchObject([{ code: "NOAUTH" }]);
});

for (const siblings of [1, 1000])
  scenario(
    `a running cache reports an unreadable znode beside ${siblings} others, and a new one does not start`,
    async (a, b) => {
      const cache = await new a.recipes.TreeCache(a.zk, P, { onError: a.onError }).start();
      await offline(a, 500);
      await b.zk.createAll(`${P}/private/child`);
      await Promise.all(Array.from({ length: siblings }, (_, n) => b.zk.create(`${P}/${n}`)));
      await b.zk.setAcl(`${P}/private`, UNREADABLE);
      const errors: unknown[] = [];
      cache.on((event) => event.type === "failed" && errors.push(event.error));
      const late = new b.recipes.TreeCache(b.zk, P);
      await expect(late.start()).rejects.toMatchObject({ code: "NOAUTH", path: `${P}/private` });
      await a.sleep(5000);
      expect(cache.children()).toHaveLength(siblings);
      expect(errors).toMatchObject([{ code: "NOAUTH" }]);
      await b.zk.setAcl(`${P}/private`, OPEN_ACL);
      await a.sleep(5000);
      expect(cache.children(`${P}/private`)).toEqual(["child"]);
      expect((await late.start()).size).toBe(cache.size);
    },
  );

scenario("a cache whose root is unreadable does not start", async (a, b) => {
  await b.zk.create(P, { acl: UNREADABLE });
  await expect(new a.recipes.TreeCache(a.zk, P).start()).rejects.toMatchObject({ code: "NOAUTH" });
});

scenario("a reconnect shows a cache the changes whose events an ACL has withheld", async (a, b) => {
  await b.zk.createAll(`${P}/old`);
  const cache = await new a.recipes.ChildrenCache(a.zk, P).start();
  await b.zk.setAcl(`${P}/old`, UNREADABLE);
  await b.zk.delete(`${P}/old`);
  await b.zk.create(`${P}/new`, { acl: UNREADABLE });
  await b.zk.setAcl(`${P}/new`, OPEN_ACL);
  await offline(a, 100);
  await a.sleep(5000);
  expect(cache.names()).toEqual(["new"]);
});

scenario("a Dubbo registry reports that its list of providers is incomplete", async (a, b) => {
  await b.zk.createAll("/dubbo/s/providers/open");
  await b.zk.create("/dubbo/s/providers/private", { acl: UNREADABLE });
  const errors: unknown[] = [];
  const registry = new a.recipes.DubboRegistry(a.zk, "/dubbo", { onError: (error) => errors.push(error) });
  expect((await registry.follow("s", "providers")).urls()).toEqual(["open"]);
  expect(errors).toMatchObject([{ code: "NOAUTH" }]);
});

scenario(
  "a cache retries an unreadable znode although its tree changes faster than it can read",
  async (a, b) => {
    const paths = Array.from({ length: 20 }, (_, n) => `${P}/${n}`);
    for (const path of paths) await b.zk.createAll(path);
    const cache = await new a.recipes.ChildrenCache(a.zk, P, { onError: a.onError }).start();
    await offline(a, 100);
    await b.zk.create(`${P}/private`, { acl: UNREADABLE });
    await a.zk.when("connected");
    const writeFor = async (forMs: number): Promise<void> => {
      for (let ms = 0; ms < forMs; ms += 20)
        await Promise.all([a.sleep(20), ...paths.map((path) => b.zk.set(path, "busy"))]);
    };
    await writeFor(40);
    await b.zk.setAcl(`${P}/private`, OPEN_ACL);
    await writeFor(2100);
    expect(cache.names()).toContain("private");
  },
);
