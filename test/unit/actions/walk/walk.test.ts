import { describe, expect, test, vi } from "vitest";
import { readInSteps, readSubtree } from "../../../../src/actions/export/export.ts";
import { listChildren } from "../../../../src/actions/walk/list-children.ts";
import { pacedWalk, withData } from "../../../../src/actions/walk/paced-walk.ts";
import { byCodeUnit, levelOrder, Traversal, walk } from "../../../../src/actions/walk/walk.ts";
import type { PageOptions } from "../../../../src/client/bulk/bulk-options.ts";
import type { Client } from "../../../../src/client/index.ts";
import { LIST_MANY } from "../../../../src/protocol/children-scan.ts";
import { nameOf } from "../../../../src/protocol/path.ts";
import { RULES_PATH } from "../../../../src/protocol/rules.ts";
import {
  ABORTED,
  actionWorld,
  collect,
  intercept,
  LOST,
  lose,
  NEVER_ABORTED,
  once,
} from "../../../support/clients/action-world.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";

const world = actionWorld();
const below = (root: string, paths: Iterable<string>) => [...paths].map((path) => path.slice(root.length));

test("a traversal takes at most 1,000 paths at a time, and sibling groups take turns", () => {
  const traversal = new Traversal("/");
  traversal.descend("/wide", Array.from({ length: 1100 }, String));
  traversal.descend("/narrow", ["a"]);
  const batches = [...traversal.batches()];
  expect(batches.map(({ length }) => length)).toEqual([1, 1000, 101]);
  expect(batches[2]![0]).toBe("/narrow/a");
});

test("names are compared by code unit", () => {
  expect([byCodeUnit("B", "a"), byCodeUnit("a", "a"), byCodeUnit("a", "B")]).toEqual([-1, 0, 1]);
});

test("a list of several pages has each name once, and the Stat of the last page", async () => {
  const pages = [
    { children: ["a", "b"], cursor: "1", stat: 1 },
    { children: ["b", "c"], cursor: undefined, stat: 2 },
  ];
  const childrenPage = async (_path: string, { cursor = "0" }: PageOptions = {}) => pages[Number(cursor)];
  expect(await listChildren(idleClient({ childrenPage }), "/")).toEqual({
    children: ["a", "b", "c"],
    stat: 2,
  });
});

describe("a walk", () => {
  test("lists level by level, down to its depth, and skips a znode that is deleted meanwhile", async () => {
    const root = await world.plant("/b", "/b/y", "/b/y/deep", "/a", "/a/x", "/gone");
    const client = intercept(
      world.zk,
      LIST_MANY,
      (paths) => paths.includes(`${root}/gone`) && world.ann.delete(`${root}/gone`),
    );
    const visited = await walk(client, root, { depthMax: 2 });
    expect(below(root, visited.keys())).toEqual(["", "/a", "/b", "/a/x", "/b/y"]);
    expect(below(root, levelOrder(visited, root))).toEqual(["", "/a", "/b", "/a/x", "/b/y"]);
  });

  test("fails at a missing root, at an unreadable znode unless that is expected, and when it is interrupted", async () => {
    const root = await world.plant("/secret", "/secret/a");
    await world.protect(`${root}/secret`, "c");
    await expect(walk(world.zk, "/missing")).rejects.toMatchObject({ code: "NONODE" });
    await expect(walk(world.zk, root)).rejects.toMatchObject({ code: "NOAUTH" });
    await expect(walk(world.zk, root, { signal: ABORTED })).rejects.toBe(ABORTED.reason);
    const denied: string[] = [];
    const visited = await walk(world.zk, root, { onDenied: (path) => denied.push(path) });
    expect([below(root, denied), visited.size]).toEqual([["/secret"], 2]);
  });

  test("sets a watch on every znode", async () => {
    const root = await world.plant("/a");
    const fired = new Promise((resolve) => {
      void walk(world.zk, root, { watch: (path) => () => resolve(path) }).then(() =>
        world.ann.create(`${root}/a/new`),
      );
    });
    expect(await fired).toBe(`${root}/a`);
  });
});

describe("a paced walk", () => {
  test("counts what it has visited and what it may not read or list", async () => {
    const root = await world.plant("/open", "/hidden", "/unlisted", "/unlisted/a");
    await world.protect(`${root}/hidden`, "c");
    await world.protect(`${root}/unlisted`, "a");
    const denied: string[] = [];
    const steps = await collect(pacedWalk(world.zk, root, { onDenied: (path) => denied.push(path) }));
    expect([steps.at(-1), below(root, denied)]).toMatchObject([
      { visited: 3, denied: 2 },
      ["/hidden", "/unlisted"],
    ]);
    await expect(collect(pacedWalk(world.zk, `${root}/missing`))).rejects.toMatchObject({ code: "NONODE" });
  });

  test("stays out of a znode with too many children, and reports it at the end", async () => {
    const root = await world.plant("/a", "/wide", "/wide/1", "/wide/2", "/wide/3");
    const exceeded: string[] = [];
    const width = { childrenMax: 2, onExceeded: ({ path }: { path: string }) => exceeded.push(path) };
    expect((await collect(pacedWalk(world.zk, root, width))).at(-1)!.visited).toBe(3);
    expect(below(root, exceeded)).toEqual(["/wide"]);
  });

  test("reads about a megabyte or 1,000 znodes at a time", async () => {
    const sizesOf = async (count: number, dataLength: number) =>
      (await collect(withData(world.zk, Array(count).fill({ path: "/", stat: { dataLength } })))).map(
        ({ length }) => length,
      );
    expect([await sizesOf(1001, 0), await sizesOf(3, 400_000)]).toEqual([
      [1000, 1],
      [2, 1],
    ]);
  });
});

describe("an export", () => {
  const read = (client: Client, root: string, progress = () => {}) =>
    readSubtree(client, root, progress, NEVER_ABORTED);

  test("skips a znode that is deleted meanwhile, and reports its progress", async () => {
    const root = await world.plant("/gone");
    const steps: unknown[] = [];
    const gone = `${root}/gone`;
    const client = intercept(world.zk, "getMany", (paths) => paths.includes(gone) && world.ann.delete(gone));
    const { znodes } = await read(client, root, (...step) => void steps.push(step));
    expect([znodes.length, steps.join(" ")]).toEqual([1, "1,2 2,2"]);
  });

  test("stops when it is interrupted after the walk, and when a read fails", async () => {
    const root = await world.plant();
    const controller = new AbortController();
    const interrupted = intercept(world.zk, LIST_MANY, () => controller.abort());
    await expect(readSubtree(interrupted, root, () => {}, controller.signal)).rejects.toThrow("aborted");
    await expect(read(intercept(world.zk, "getMany", lose), root)).rejects.toBe(LOST);
  });

  test("gives up on a znode whose ACL changes between every two reads", async () => {
    const root = await world.plant();
    let reads = 0;
    const change = () => world.protect(root, ++reads % 2 ? "r" : "rw");
    const restless = intercept(intercept(world.zk, "getMany", change), "getAcl", change);
    await expect(read(restless, root)).rejects.toMatchObject({
      code: "BADVERSION",
      path: root,
      op: "getACL",
      hint: "its ACL kept changing while it was read",
    });
    // Three changes precede the reads of the znode alone.
    expect(reads).toBe(3 + 100);
  });

  test.each([
    ["r", { found: [{ znode: { acl: [expect.any(String), "world:anyone:r"] } }], denied: 0 }],
    ["a", { found: [], denied: 1 }],
  ])("in steps never pairs data with an earlier ACL, if that becomes %s", async (perms, step) => {
    const root = await world.plant();
    const client = intercept(
      world.zk,
      "get",
      once(() => world.protect(root, perms)),
    );
    expect(await collect(readInSteps(client, root, {}))).toMatchObject([step]);
  });

  test("in steps reports a step that has only ephemerals, and counts an unreadable parent once", async () => {
    const root = await world.plant("/secret", "/secret/a", "/locks");
    await world.zk.create(`${root}/locks/a`, { mode: "ephemeral" });
    await world.protect(`${root}/secret`, "a");
    const ephemerals: string[] = [];
    const steps = await collect(readInSteps(world.zk, root, {}, (path) => ephemerals.push(path)));
    expect([steps.at(-1), below(root, ephemerals)]).toEqual([
      { found: [], visited: 4, denied: 1 },
      ["/locks/a"],
    ]);
  });
});

test("a list continues over any number of pages, including empty ones", async () => {
  const pages = [{ children: ["a"], cursor: "1" }, { children: [], cursor: "2" }, { children: ["b"] }];
  const childrenPage = async (_path: string, { cursor = "0" }: PageOptions = {}) => pages[Number(cursor)];
  expect((await listChildren(idleClient({ childrenPage }), "/")).children).toEqual(["a", "b"]);
});

test("a walk of depth 0 visits only its root", async () => {
  const root = await world.plant("/a");
  expect([...(await walk(world.zk, root, { depthMax: 0 })).keys()]).toEqual([root]);
});

test("a znode that is too wide is reported after the deeper levels of its siblings", async () => {
  const root = await world.plant("/a", "/a/1", "/a/2", "/a/3", "/b", "/b/1");
  const onExceeded = vi.fn();
  expect((await collect(pacedWalk(world.zk, root, { childrenMax: 2, onExceeded }))).at(-1)!.visited).toBe(4);
  expect(onExceeded.mock.calls).toMatchObject([[{ path: `${root}/a` }]]);
});

test("wide parents that are listed in separate turns keep their own children and denials", async () => {
  const root = await world.plant("/a", "/a/1", "/b", "/c", "/c/2");
  await world.protect(`${root}/b`, "a");
  const client = Object.assign(world.zk.namespace("/"), {
    getAcl: async () => ({ stat: { numChildren: 9000 } }),
  });
  const onDenied = vi.fn();
  const steps = await collect(pacedWalk(client, root, { onDenied }));
  expect(
    below(
      root,
      steps.at(-1)!.found.map(({ path }) => path),
    ).sort(),
  ).toEqual(["/a/1", "/c/2"]);
  expect(onDenied.mock.calls).toEqual([[`${root}/b`]]);
});

test("a leaf that is hidden during its export still counts in a last step without znodes", async () => {
  const root = await world.plant("/a", "/b");
  await world.zk.create(`${root}/b/lock`, { mode: "ephemeral" });
  // The first change makes the export read the leaf again, and the second hides it.
  const changed = intercept(
    world.zk,
    "getMany",
    (paths) => paths.includes(`${root}/a`) && world.protect(`${root}/a`, "r"),
  );
  const client = intercept(changed, "get", (path) => path === `${root}/a` && world.protect(path, "c"));
  expect((await collect(readInSteps(client, root, {}))).at(-1)).toMatchObject({ found: [], denied: 1 });
});

test("a traversal skips the znode of the rules, and no other of that name", () => {
  const [traversal, name] = [new Traversal("/"), nameOf(RULES_PATH)];
  traversal.descend("/zookeeper/config", [name, "other"]);
  traversal.descend("/a", [name]);
  expect([...traversal.batches()].flat()).toEqual(["/", "/zookeeper/config/other", `/a/${name}`]);
});
