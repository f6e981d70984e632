import { expect, onTestFinished, test, vi } from "vitest";
import { op, parseAcl } from "../../../src/client/index.ts";
import { deleteRecursively, SUBTREE_LIMITS } from "../../../src/http-api/subtrees.ts";
import { getZnode } from "../../../src/http-api/znode-routes.ts";
import { apiCall } from "../../support/admin/http-parts.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";

const PATHS = ["/r/a", "/r/a/x", "/r/a/x/y", "/r/b", "/r/b/x"];

async function start() {
  const zk = await (await startWithAdmin({ "admin.enableServer": "false" })).client();
  await zk.multi(["/r", ...PATHS].map((path) => op.create(path, { data: "x" })));
  const read = async (query: object) =>
    getZnode(await apiCall({ request: { params: { "*": "r" }, query } }, zk));
  const limits = { ...SUBTREE_LIMITS };
  onTestFinished(() => void Object.assign(SUBTREE_LIMITS, limits));
  return { zk, read };
}

test.each([
  ["readZnodes", PATHS.length],
  ["readBytes", PATHS.join("").length + PATHS.length],
] as const)("the limit %s applies to all levels together", async (limit, needed) => {
  const { read } = await start();
  SUBTREE_LIMITS[limit] = needed;
  expect(await read({ recursive: "" })).toMatchObject({ descendants: PATHS.map((path) => ({ path })) });
  SUBTREE_LIMITS[limit]--;
  await expect(read({ recursive: "" })).rejects.toMatchObject({ status: 413 });
});

test("a recursive read names every denied znode", async () => {
  const { zk, read } = await start();
  const denied = ["/r/a/x", "/r/b"];
  for (const path of denied) await zk.setAcl(path, parseAcl("world:anyone:a"));
  expect(await read({ recursive: "" })).toMatchObject({ descendants: [{ path: "/r/a" }], denied });
});

test("the limit of a recursive delete counts all levels before anything is deleted", async () => {
  const { zk } = await start();
  SUBTREE_LIMITS.deletedZnodes = PATHS.length - 1;
  await expect(deleteRecursively(zk, "/r")).rejects.toMatchObject({ status: 413 });
  expect(await zk.countDescendants("/r")).toBe(PATHS.length);
  SUBTREE_LIMITS.deletedZnodes++;
  await deleteRecursively(zk, "/r");
  expect(await zk.exists("/r")).toBeNull();
});

test("a znode that changes during a request is consistent with its children", async () => {
  const { zk, read } = await start();
  const first = await zk.get("/r");
  vi.spyOn(zk, "get").mockResolvedValue(first);
  await zk.multi([op.set("/r", "new"), op.create("/r/c")]);
  expect(await read({ children: "" })).toMatchObject({
    data: "new",
    stat: { numChildren: 3 },
    children: ["a", "b", "c"],
  });
  await zk.deleteAll("/r");
  await expect(read({ children: "" })).rejects.toMatchObject({ code: "NONODE" });
});

test("a very wide znode has the children of all pages, each once", async () => {
  const { zk, read } = await start();
  const znode = await zk.get("/r");
  vi.spyOn(zk, "get").mockResolvedValue({ ...znode, stat: { ...znode.stat, numChildren: 100_001 } });
  vi.spyOn(zk, "childrenPages").mockImplementation(async function* () {
    for (const children of [["c", "a"], [], ["b", "a"]])
      yield { children, stat: znode.stat, cursor: undefined };
  });
  expect(await read({ children: "" })).toMatchObject({ children: ["a", "b", "c"] });
});
