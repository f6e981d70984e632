// Calls of several requests, with another client's write or a lost connection between two of them.
import { expect, vi } from "vitest";
import { op, parseAcl } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { collect, once } from "../../support/clients/action-world.ts";
import { beforeCall } from "../../support/clients/before-call.ts";
import { CREATE, DELETE, faultAt, offline, resultOf, scenario } from "../../support/recipes/scenario.ts";

for (const [mode, step] of [
  ["persistent", "set"],
  ["ephemeral", "getAcl"],
  ["ephemeral", "multi"],
] as const)
  for (const rival of [op.delete("/z"), op.set("/z", "rival")])
    scenario(`put in the mode ${mode} outlasts a rival's ${rival.type} before its ${step}`, async (a, b) => {
      await b.zk.create("/z");
      beforeCall(a.zk, step, "/z", () => b.zk.multi([rival]));
      const stat = await a.zk.put("/z", "own", { mode });
      expect(await b.zk.getText("/z")).toEqual({ value: "own", stat });
      expect(stat.ephemeralOwner.isZero()).toBe(mode === "persistent");
    });

scenario("createAll outlasts the deletion of the parents that it has created", async (a, b) => {
  const acl = parseAcl("world:anyone:cdr");
  beforeCall(a.zk, "ensurePath", "/a/b", () =>
    beforeCall(a.zk, "create", "/a/b/c", () => b.zk.deleteAll("/a")),
  );
  await a.zk.createAll("/a/b/c", { acl });
  for (const path of ["/a", "/a/b", "/a/b/c"]) expect((await b.zk.getAcl(path)).acl).toEqual(acl);
});

scenario("an update starts from its initial value if the znode is deleted before the write", async (a, b) => {
  await b.zk.create("/z", { data: "old" });
  const deletion = once(() => b.zk.delete("/z"));
  const update = async (text: string): Promise<string> => {
    await deletion();
    return `${text}!`;
  };
  expect((await a.zk.updateText("/z", update, { initial: "new" })).value).toBe("new!");
});

const PROTECTED = { mode: "ephemeral-sequential", protection: "guid" } as const;

scenario(
  "a protected create finds its own znode among others, after a second connection loss",
  async (a, b) => {
    await b.zk.createAll("/p/n-", PROTECTED);
    faultAt(a, CREATE, "loseReply", 100);
    beforeCall(a.zk, "children", "/p", () => faultAt(a, [OpCode.getChildren2], "loseReply", 100));
    const { path } = await a.zk.create("/p/n-", PROTECTED);
    expect(await a.zk.ephemerals()).toEqual([path]);
  },
);

scenario(
  "a protected create that times out removes its ephemeral, even after a second connection loss",
  async (a, b) => {
    await b.zk.create("/p");
    faultAt(a, CREATE, "loseReply", 1000);
    expect(await resultOf(a.zk.create("/p/n-", { ...PROTECTED, deadlineMs: 200 }))).toBe(
      "DeadlineError unknown",
    );
    faultAt(a, DELETE, "loseRequest", 100);
    await a.sleep(6000);
    expect(await a.zk.ephemerals()).toEqual([]);
  },
);

scenario("pages of any size have each child once, whichever multis have created them", async ({ zk }) => {
  await zk.create("/p");
  for (const names of ["a", "bcdef", "gh", "i", "jklmnopqr"])
    await zk.multi([...names].map((name) => op.create(`/p/${name}`)));
  for (let pageSize = 1; pageSize < 20; pageSize++) {
    const pages = await collect(zk.childrenPages("/p", { pageSize }));
    expect(
      pages
        .flatMap(({ children }) => children)
        .sort()
        .join(""),
    ).toBe("abcdefghijklmnopqr");
  }
});

scenario(
  "getMany splits an odd number of paths whose data exceeds a reply",
  async ({ zk }) => {
    const sizes = [1500, 1501, 1502, 1503, 1504, 1505, 1506];
    for (const size of sizes) await zk.create(`/${size}`, { data: "x".repeat(size) });
    const results = await zk.getMany(sizes.map((size) => `/${size}`));
    expect(results.map((each) => each.isOk && each.data!.length)).toEqual(sizes);
  },
  { replyBytesMax: 4096 },
);

scenario(
  "a view removes its own watch, and not that of another view with the same path and callback",
  async ({ zk }) => {
    const [left, right, watch] = [zk.namespace("/left"), zk.namespace("/right"), vi.fn()];
    for (const view of [left, right]) await view.exists("/z", { watch });
    left.unwatch("/z", watch);
    await left.createAll("/z");
    expect(watch).not.toHaveBeenCalled();
    await right.createAll("/z");
    expect(watch.mock.calls).toMatchObject([[{ path: "/z" }]]);
  },
);

scenario("a watch whose request was lost does not keep a later read from setting its own", async (a, b) => {
  await b.zk.create("/z");
  faultAt(a, [OpCode.addWatch], "loseRequest", 100);
  await (await a.zk.watch("/z", { mode: "persistent" })).close();
  const watch = vi.fn();
  await Promise.all([a.zk.get("/z", { watch }), a.zk.set("/z", "new")]);
  expect(watch).toHaveBeenCalledOnce();
});

scenario("each outage gives nested watches a gap with its own reason and position", async (a) => {
  const gaps: unknown[] = [];
  for (const path of ["/a", "/a/b"])
    (await a.zk.watch(path, { mode: "persistent-recursive" })).on((event) => gaps.push(event));
  for (const [ms, reason] of [
    [40_000, "newSession"],
    [100, "reconnected"],
  ] as const) {
    const { zxid: afterZxid } = await a.zk.create(`/${reason}`);
    await offline(a, ms);
    await a.sleep(ms + 3000);
    expect(gaps.splice(0)).toMatchObject([
      { reason, afterZxid },
      { reason, afterZxid },
    ]);
  }
  await a.zk.createAll("/a/b/c");
  expect(gaps).toMatchObject(["/a", "/a/b", "/a/b", "/a/b/c", "/a/b/c"].map((path) => ({ path })));
});
