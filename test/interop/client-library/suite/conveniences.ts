import { describe, expect, it } from "vitest";
import { type Client, connect, op, parseAcl, type WatchEvent } from "../../../../src/client/index.ts";
import { Lock } from "../../../../src/recipes/index.ts";
import { Events, type SuiteWorld } from "./suite-world.ts";

/** A value that only a JavaScript program can pass. */
const untyped = (value: unknown): never => value as never;
const textAt = async (zk: Client, path: string): Promise<string> => (await zk.getText(path)).value;

/** Other libraries' option names, `put`, views, retries and the client's name. */
export function conveniencesSuite(world: SuiteWorld): void {
  describe("other libraries' options", () => {
    it.each([
      [{ ephemeral: true }, "ephemeral"],
      [{ ephemeral: false, sequential: false }, ""],
      [{ sequential: true }, "sequential"],
      [{ sequence: true, ephemeral: true }, "ephemeral sequential"],
      [{ mode: "ephemeral", sequential: true }, "ephemeral sequential"],
      [{ flags: 3 }, "ephemeral sequential"],
      [{ createMode: "EPHEMERAL" }, "ephemeral"],
    ])("%j, in every kind of create", async (options, expected) => {
      const zk = await world.client();
      const base = world.fresh();
      const provided = untyped(options);
      await zk.create(`${base}/a`, untyped({ ...options, makepath: true }));
      await zk.createAll(`${base}/b`, provided);
      await zk.createJson(`${base}/c`, 1, provided);
      await zk.multi([
        op.create(`${base}/d`, provided),
        untyped({ type: "create", path: `${base}/e`, ...options }),
      ]);
      const kinds = (await zk.childrenWithData(base)).children.map(({ name, stat }) =>
        `${stat.ephemeralOwner.isZero() ? "" : "ephemeral"} ${name.length > 1 ? "sequential" : ""}`.trim(),
      );
      expect(kinds).toEqual(Array(5).fill(expected));
    });

    it("parents are created with any kind of value, and deleted recursively", async () => {
      const zk = await world.client();
      const base = world.fresh();
      await zk.createJson(`${base}/x/json`, { a: 1 }, { parents: true });
      await zk.createIfAbsent(`${base}/y/text`, { data: "t", parents: true });
      expect([await textAt(zk, `${base}/x/json`), await textAt(zk, `${base}/y/text`)]).toEqual([
        '{"a":1}',
        "t",
      ]);
      await expect(zk.delete(base, { recursive: false })).rejects.toMatchObject({ code: "NOTEMPTY" });
      await zk.delete(base, { recursive: true });
      expect(await zk.exists(base)).toBeNull();
    });
  });

  describe("put", () => {
    it("creates a znode with its parents, and then replaces its data", async () => {
      const zk = await world.client();
      const path = `${world.fresh()}/a/b`;
      await expect(zk.put(path, "0", { parents: false })).rejects.toMatchObject({ code: "NONODE" });
      expect((await zk.put(path, "1")).version).toBe(0);
      expect((await zk.putJson(path, [2])).version).toBe(1);
      expect(await textAt(zk, path)).toBe("[2]");
    });

    it("succeeds for every client that competes for a missing znode", async () => {
      const clients = [await world.client(), await world.client()];
      const path = `${world.fresh()}/a`;
      const stats = await Promise.all([...clients, ...clients].map((zk) => zk.put(path, "x")));
      expect(stats.map(({ version }) => version).sort()).toEqual([0, 1, 2, 3]);
    });

    it("takes an ephemeral znode over from another session, and keeps its ACL", async () => {
      const old = await world.client();
      const zk = await world.client();
      const path = world.fresh();
      const acl = parseAcl("world:anyone:rwa");
      await old.put(path, "old", { mode: "ephemeral", acl });
      const stat = await zk.put(path, "new", { mode: "ephemeral" });
      await old.close();
      expect(stat.ephemeralOwner).toEqual(zk.session!.id);
      expect([await textAt(zk, path), (await zk.getAcl(path)).acl]).toEqual(["new", acl]);
      expect((await zk.put(path, "again", { mode: "ephemeral" })).czxid).toBe(stat.czxid);
      expect((await zk.put(path, "stays", { mode: "persistent" })).ephemeralOwner.isZero()).toBe(true);
    });
  });

  describe("a view", () => {
    it("has its own paths in results, errors and events, below any chroot", async () => {
      const base = world.fresh();
      const zk = await world.client({}, base);
      const view = zk.namespace("/a").namespace("/").namespace("/a");
      await view.ensurePath("/");
      const events = new Events<Pick<WatchEvent, "path">>();
      (await view.watch("/", { mode: "persistent-recursive" })).on(events.take);
      await view.exists("/a", { watch: events.take });
      const removed = (): void => events.take({ path: "removed" });
      await view.exists("/a", { watch: removed });
      view.unwatch("/a", removed);

      expect((await view.create("/a", { mode: "ephemeral" })).path).toBe("/a");
      expect((await view.multi([op.create("/b")]))[0].path).toBe("/b");
      expect((await events.count(3)).map(({ path }) => path)).toEqual(["/a", "/a", "/b"]);
      expect([await view.ephemerals(), await zk.ephemerals()]).toEqual([["/a"], ["/a/a/a"]]);
      await expect(view.get("/c")).rejects.toMatchObject({ code: "NONODE", path: "/c" });
      expect([view.chroot, view.session]).toEqual([`${base}/a/a`, zk.session]);
    });

    it("serves recipes, and closes only its own watches", async () => {
      const zk = await world.client();
      const base = world.fresh();
      const view = zk.namespace(base);
      await using _ = await new Lock(view, "/lock").acquire();
      expect(await new Lock(zk, `${base}/lock`).tryAcquire()).toBeUndefined();

      const watches = await Promise.all(
        [view, zk, zk.namespace(base)].map((each) => each.watch("/", { mode: "persistent" })),
      );
      await view.close();
      expect([zk.state, ...watches.map(({ isClosed }) => isClosed)]).toEqual([
        "connected",
        true,
        false,
        false,
      ]);
      await zk.close();
      expect([view.state, watches[2]!.isClosed]).toEqual(["closed", true]);
    });
  });

  it("a retry policy repeats reads and idempotent writes after a lost reply, but no other write", async () => {
    const zk = await world.client({ retry: true });
    const base = world.fresh();
    const direct = await connect(`127.0.0.1:${world.server.port}`);
    world.adopt(direct);
    await zk.create(base);
    await zk.childrenWithData(base);
    world.proxy.drop("toClient");
    const repeated = Promise.all([
      zk.createIfAbsent(`${base}/a`),
      zk.children(base),
      zk.childrenWithData(base),
      zk.getText(base),
    ]);
    // A Menagerie server may deliver the lost reply on the next connection.
    const outcome = zk.set(base, "once").then(
      () => "unknown",
      (error) => error.outcome,
    );
    while ((await direct.exists(base))?.version !== 1) await direct.sync(base);
    world.proxy.cut();
    world.proxy.heal();
    expect(await repeated).toMatchObject([undefined, { children: ["a"] }, { children: [{ name: "a" }] }, {}]);
    expect([await outcome, (await zk.exists(base))?.version]).toEqual(["unknown", 1]);
  });

  it("a client with a name opens and resumes its session", async () => {
    const zk = await world.client({ name: `billing \u{1F600}\n${"x".repeat(5000)}` });
    const path = world.fresh();
    const { stat } = await zk.create(path, { mode: "ephemeral" });
    await world.lose(zk);
    expect([await zk.exists(path), zk.session!.id]).toEqual([stat, stat.ephemeralOwner]);
  });
}
