// A cleanup is itself delayed or denied.
import { expect } from "vitest";
import { Perms } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { treeOf } from "../../support/recipes/actor.ts";
import {
  CREATE,
  DELETE,
  faultAt,
  type Process,
  resultOf,
  scenario,
  within,
} from "../../support/recipes/scenario.ts";

const P = "/recipe";
const FEW_CALLS = { pendingCallsMax: 10 };
const ALL = Perms.read | Perms.write | Perms.create | Perms.delete | Perms.admin;
const allExcept = (denied: number) => [{ perms: ALL & ~denied, id: { scheme: "world", id: "anyone" } }];
const burst = (a: Process) => Promise.allSettled(Array.from({ length: 10 }, () => a.zk.exists("/")));

for (const kind of ["DoubleBarrier", "MemberQueue"] as const) {
  const entryOf = (a: Process) => {
    const group = new a.recipes[kind](a.zk, P, { members: 2 });
    return (options = {}): Promise<unknown> =>
      "enter" in group ? group.enter(options) : group.join(options);
  };

  scenario(
    `a member of a ${kind} that tries again under load does not pass alone`,
    async (a) => {
      const enter = entryOf(a);
      const stop = new AbortController();
      const first = resultOf(enter({ signal: stop.signal }));
      await a.sleep(200);
      const load = burst(a);
      stop.abort();
      expect(await first).toBe("AbortError not-applied");
      await load;
      expect(await within(a, 5000, enter())).toBe("pending");
    },
    FEW_CALLS,
  );

  scenario(`a member of a ${kind} that tries again through two outages does not pass alone`, async (a) => {
    await a.zk.create(P);
    const enter = entryOf(a);
    faultAt(a, CREATE, "loseReply", 500);
    expect(await resultOf(enter({ deadlineMs: 100 }))).not.toBe("ok");
    faultAt(a, DELETE, "loseRequest", 500);
    expect(await within(a, 10_000, enter())).toBe("pending");
  });
}

for (const mode of ["persistent", "ephemeral"] as const)
  scenario(`a node leaves no ${mode} znode that its own ACL makes unreadable`, async (a, b) => {
    await a.zk.create(P);
    const node = new a.recipes.PersistentNode(a.zk, `${P}/n`, {
      mode,
      data: "x",
      acl: allExcept(Perms.read),
    });
    await resultOf(node.start());
    await a.sleep(500);
    const closed = await resultOf(node.close());
    expect([closed, (await b.zk.children(P)).children]).toEqual(["ok", []]);
  });

scenario("close removes a STATIC instance whose unregister was denied", async (a, b) => {
  const services = new a.recipes.ServiceDiscovery(a.zk, P);
  const registration = await services.register({ name: "web", id: "1", address: "h", serviceType: "STATIC" });
  await b.zk.setAcl(`${P}/web`, allExcept(Perms.delete));
  expect(await resultOf(registration.unregister())).not.toBe("ok");
  await b.zk.setAcl(`${P}/web`, allExcept(0));
  await services.close();
  expect((await b.zk.children(`${P}/web`)).children).toEqual([]);
});

scenario("a second close of an unstarted TTL node removes what the first could not", async (a, b) => {
  await b.zk.createAll(`${P}/touch`);
  await b.zk.setAcl(P, allExcept(Perms.delete));
  const node = new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 4000 });
  expect(await resultOf(node.close())).not.toBe("ok");
  await b.zk.setAcl(P, allExcept(0));
  await node.close();
  expect(await treeOf(b.zk, P)).toEqual({});
});

scenario("close removes a TTL node that was created again just before an outage", async (a, b) => {
  const node = await new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 4000 }).start();
  faultAt(a, [OpCode.getData], "loseRequest", 5000);
  await b.zk.deleteAll(P);
  await a.sleep(15_000);
  await a.zk.create(`${P}/child`);
  await node.close();
  expect(await treeOf(b.zk, P)).toEqual({});
});

scenario("a lock whose release was denied is freed once the ACL permits it", async (a, b) => {
  await b.zk.create(P);
  const hold = await new a.recipes.Lock(a.zk, P).acquire();
  await b.zk.setAcl(P, allExcept(Perms.delete));
  await expect(hold.release()).rejects.toMatchObject({ code: "NOAUTH" });
  await b.sleep(1000);
  await b.zk.setAcl(P, allExcept(0));
  expect(await within(b, 5000, new b.recipes.Lock(b.zk, P).acquire())).toBe("ok");
});

scenario("a latch whose close was denied reports that, and leaves once the ACL permits it", async (a, b) => {
  await b.zk.create(P);
  const errors: unknown[] = [];
  const latch = new a.recipes.LeaderLatch(a.zk, P, { onError: (error) => errors.push(error) }).start();
  await latch.lead();
  await b.zk.setAcl(P, allExcept(Perms.delete));
  await latch.close();
  await b.zk.setAcl(P, allExcept(0));
  expect(errors).toMatchObject([{ code: "NOAUTH" }]);
  expect(await within(b, 5000, new b.recipes.LeaderLatch(b.zk, P).start().lead())).toBe("ok");
});

scenario("a selector leads again after the end of its term was denied", async (a, b) => {
  await b.zk.create(P);
  const selector = new a.recipes.LeaderSelector(a.zk, P, { onError: a.onError });
  const ran = within(
    a,
    10_000,
    selector.run(() => a.sleep(1000), { terms: 2 }),
  );
  await b.sleep(100);
  await b.zk.setAcl(P, allExcept(Perms.delete));
  await b.sleep(2000);
  await b.zk.setAcl(P, allExcept(0));
  expect([await ran, (await b.zk.children(P)).children]).toEqual(["ok", []]);
});
