// The bulk calls on a server without bulk operations, such as Apache's, where other clients can act between their steps.
import { afterEach, beforeEach, expect, vi } from "vitest";
import { ServerOffer } from "../../../../src/client/bulk/server-offer.ts";
import { op, parseAcl } from "../../../../src/client/index.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { type Process, resultOf, scenario } from "../../../support/recipes/scenario.ts";

beforeEach(() => void vi.spyOn(ServerOffer.prototype, "has").mockReturnValue(false));
afterEach(() => void vi.restoreAllMocks());

const TREE = ["/t", "/t/a", "/t/a/1", "/t/b", "/t/b/1", "/t/b/1/x", "/t/c"];
const plant = ({ zk }: Process, paths = TREE) =>
  zk.multi(paths.map((path) => op.create(path, { data: path })));

const RIVALS: Record<string, (rival: Process) => Promise<unknown>> = {
  "deletes a leaf": ({ zk }) => zk.delete("/t/b/1/x"),
  "deletes a branch": ({ zk }) => zk.deleteAll("/t/b"),
  "deletes everything": ({ zk }) => zk.deleteAll("/t"),
  "gives a leaf descendants": ({ zk }) => zk.createAll("/t/b/1/x/y/z"),
  "adds a branch": ({ zk }) => zk.createAll("/t/d/1"),
};

for (const [change, act] of Object.entries(RIVALS))
  for (const step of ["children", "getAcl", "multi"] as const)
    scenario(`deleteAll succeeds if another client ${change} before its call of ${step}`, async (a, b) => {
      for (const batchSize of [2, 500]) {
        await plant(b);
        beforeCall(a.zk, step, "/t/b", () => act(b));
        await a.zk.deleteAll("/t", { batchSize });
        expect(await b.zk.exists("/t")).toBeNull();
      }
    });

scenario("deleteAll counts the znodes of all its rounds", async (a, b) => {
  await plant(b);
  beforeCall(a.zk, "multi", "/t/c", () => b.zk.create("/t/c/new"));
  const progress: string[] = [];
  await a.zk.deleteAll("/t", {
    batchSize: 2,
    onProgress: (deleted, total) => progress.push(`${deleted}/${total}`),
  });
  expect(progress).toEqual(["2/7", "4/7", "5/7", "7/8", "8/8"]);
});

scenario("deleteAll succeeds if another client deletes the rest between two rounds", async (a, b) => {
  await plant(b);
  beforeCall(a.zk, "multi", "/t/c", async () => {
    await b.zk.create("/t/new");
    beforeCall(a.zk, "children", "/t", () => b.zk.deleteAll("/t"));
  });
  expect(await resultOf(a.zk.deleteAll("/t"))).toBe("ok");
});

scenario("deleteAll reports a denial that follows a lost race in the same batch", async (a, b) => {
  await plant(b, ["/p", "/p/t", "/p/t/a"]);
  beforeCall(a.zk, "multi", "/p/t/a", async () => {
    await b.zk.delete("/p/t/a");
    await b.zk.setAcl("/p", parseAcl("world:anyone:r"));
  });
  await expect(a.zk.deleteAll("/p/t")).rejects.toMatchObject({ code: "NOAUTH", path: "/p/t" });
});

for (const [difference, own, other] of [
  ["a masked password", "auth::d", "auth::d"],
  ["the permissions", "ip:127.0.0.0/8:d", "ip:127.0.0.0/8:c"],
])
  scenario(
    `deleteAll deletes nothing if a denying ACL differs from an allowing one only in ${difference}`,
    async (a, b) => {
      await plant(b);
      await a.zk.addAuth("digest", "user:first");
      await b.zk.addAuth("digest", "user:second");
      await a.zk.setAcl("/t", parseAcl(`world:anyone:r,${own}`));
      await b.zk.setAcl("/t/b", parseAcl(`world:anyone:r,${other}`));
      await expect(a.zk.deleteAll("/t", { batchSize: 1 })).rejects.toMatchObject({ code: "NOAUTH" });
      expect(await b.zk.countDescendants("/t")).toBe(TREE.length - 1);
    },
  );

scenario(
  "childrenWithData omits a child that is deleted meanwhile, and names one that is denied",
  async (a, b) => {
    await plant(b);
    beforeCall(a.zk, "get", "/t/a", () => b.zk.deleteAll("/t/a"));
    const { children } = await a.zk.childrenWithData("/t");
    expect(children.map(({ name, data }) => `${name} ${Buffer.from(data!)}`)).toEqual(["b /t/b", "c /t/c"]);
    await b.zk.setAcl("/t/c", parseAcl("world:anyone:c"));
    await expect(a.zk.childrenWithData("/t")).rejects.toMatchObject({ code: "NOAUTH", path: "/t/c" });
  },
);

scenario(
  "getMany has a result for each path, within the limit of pending calls",
  async (a, b) => {
    await plant(b);
    await b.zk.create("/denied", { acl: parseAcl("world:anyone:c") });
    const results = await a.zk.getMany(["/denied", "/missing", ...TREE, "/t"]);
    expect(results.map((each) => (each.isOk ? `${Buffer.from(each.data!)}` : each.error.code))).toEqual([
      "NOAUTH",
      "NONODE",
      ...TREE,
      "/t",
    ]);
  },
  { pendingCallsMax: 4 },
);

scenario(
  "deleteAll stays within the limit of pending calls while it checks one level and lists the next",
  async (a, b) => {
    const parents = Array.from({ length: 8 }, (_, n) => `/t/${n}`);
    await plant(b, ["/t", ...parents.flatMap((path) => [path, `${path}/leaf`])]);
    await a.zk.deleteAll("/t");
    expect(await b.zk.exists("/t")).toBeNull();
  },
  { pendingCallsMax: 5 },
);

scenario(
  "the batches of a view fit into a request although its prefix is long",
  async (a) => {
    const view = a.zk.namespace(`/${"語".repeat(60)}`);
    await view.ensurePath("/t");
    const creates = Array.from({ length: 30 }, (_, n) => op.create(`/t/${n}`, { data: "語".repeat(50) }));
    for (const batch of view.batches(creates)) await view.multi(batch);
    expect(await view.countDescendants("/t")).toBe(30);
    await view.deleteAll("/t");
  },
  { requestBytesMax: 2048 },
);

scenario("a cursor continues after its page, and a full last page has none", async (a) => {
  await plant(a, ["/t", "/t/d", "/t/b", "/t/c", "/t/a"]);
  const { cursor } = await a.zk.childrenPage("/t", { pageSize: 2 });
  await a.zk.delete("/t/b");
  expect(await a.zk.childrenPage("/t", { pageSize: 2, cursor })).toMatchObject({
    children: ["c", "d"],
    cursor: undefined,
  });
});
