import { expect, onTestFinished, test, vi } from "vitest";
import { ChangeWatch } from "../../../../src/actions/follow/change-watch.ts";
import { followChanges } from "../../../../src/actions/follow/follow-changes.ts";
import { SubtreeMirror } from "../../../../src/actions/follow/subtree-mirror.ts";
import { performance } from "../../../../src/base/real-time.ts";
import { type Client, op } from "../../../../src/client/index.ts";
import { replacePauses } from "../../../support/cli/directories.ts";
import { actionWorld, intercept, LOST, lose, once } from "../../../support/clients/action-world.ts";
import { override } from "../../../support/override.ts";

const world = actionWorld();

async function mirrorOf(root: string, client: Client) {
  const watch = new ChangeWatch(client, root, "persistent-recursive");
  await watch.start();
  const mirror = new SubtreeMirror(client, root, watch);
  return async (): Promise<string[]> => {
    await mirror.refresh();
    return [...mirror.znodes].flatMap(([path, { data }]) =>
      path === root ? [] : Buffer.from(data!).toString(),
    );
  };
}

test("a mirror shows whole txns, although one is committed before each of its reads", async () => {
  const root = await world.plant("/a", "/b");
  let version = 0;
  const write = () =>
    world.ann.multi([op.set(`${root}/a`, `${++version}`), op.set(`${root}/b`, `${version}`)]);
  const client = await world.server.connect();
  onTestFinished(() => client.close());
  const get = client.get.bind(client);
  let queue: Promise<unknown> = Promise.resolve();
  override(client, { get: (path) => (queue = queue.then(write).then(() => get(path))) });
  const read = await mirrorOf(root, intercept(client, "multiRead", write));
  for (let round = 0; round < 3; round++) expect(await read()).toEqual([`${version}`, `${version}`]);
});

test("a mirror also reads the other znodes of a txn that overtakes its read", async () => {
  const root = await world.plant("/a", "/b");
  const overtake = vi
    .fn()
    .mockImplementationOnce(() => world.ann.multi(["a", "b"].map((name) => op.set(`${root}/${name}`, "2"))));
  const read = await mirrorOf(
    root,
    intercept(
      intercept(world.zk, "multiRead", overtake),
      "get",
      (path) => path === `${root}/a` && world.ann.set(path, "1"),
    ),
  );
  expect(await read()).toEqual(["2", "2"]);
});

/** Stops the clock. The result advances it by a second. */
function delay(): () => void {
  const nowMs = performance.now();
  const clock = vi.spyOn(performance, "now").mockReturnValue(nowMs);
  onTestFinished(() => void vi.restoreAllMocks());
  return () => void clock.mockReturnValue(nowMs + 1000);
}

test.each([
  ["a new znode", (root: string) => [op.create(`${root}/b`, { data: "2" })], true],
  ["a known znode", (root: string) => [op.set(`${root}/b`, "2")], false],
])(
  "among endless creations, a mirror settles with the whole of a txn that has %s",
  async (_, rest, isNew) => {
    const root = await world.plant("/a", ...(isNew ? [] : ["/b"]));
    const slowDown = delay();
    let reads = 0;
    const overtake = async (): Promise<void> => {
      slowDown();
      expect(++reads).toBeLessThan(5);
      await world.ann.create(`${root}/lock-${reads}`, { data: "" });
      if (reads === 2) await world.ann.multi([op.set(`${root}/a`, "2"), ...rest(root)]);
    };
    const client = intercept(world.zk, "get", (path) => path === `${root}/a` && world.ann.set(path, "1"));
    const read = await mirrorOf(root, intercept(client, "multiRead", overtake));
    expect((await read()).filter(Boolean)).toEqual(["2", "2"]);
  },
);

test("a mirror reads a znode again that is replaced between the reads of its data and its ACL", async () => {
  const root = await world.plant("/a");
  const a = `${root}/a`;
  const b = `${root}/b`;
  const write = (data: string) => world.ann.multi([op.set(a, data), op.create(b, { data })]);
  const replace = once(() => world.ann.delete(b).then(() => write("2")));
  const first = once(() => write("1"));
  const client = intercept(
    world.zk,
    "getAcl",
    (path) => (path === a && first()) || (path === b && replace()),
  );
  expect(await (await mirrorOf(root, client))()).toEqual(["2", "2"]);
});

test("a mirror's multiRead stays within Apache's limit", async () => {
  const root = await world.plant("/a");
  const paths = Array.from({ length: 1001 }, (_, at) => `${root}/${at}`);
  const touch = once(() => world.ann.multi(paths.flatMap((path) => [op.create(path), op.delete(path)])));
  const client = intercept(world.zk, "multiRead", ({ length }) => expect(length).toBeLessThanOrEqual(1000));
  expect(await (await mirrorOf(root, intercept(client, "getAcl", touch)))()).toEqual(["/a"]);
});

test("a mirror does not forget a change whose read has failed", async () => {
  const root = await world.plant("/a");
  const hook = vi.fn();
  const read = await mirrorOf(root, intercept(world.zk, "get", hook));
  await read();
  await world.zk.set(`${root}/a`, "new");
  hook.mockImplementationOnce(lose);
  await expect(read()).rejects.toBe(LOST);
  expect(await read()).toEqual(["new"]);
});

/** Runs the loop until it is idle, and resolves with the delays of its retries. */
async function follow(
  root: string,
  react: () => Promise<unknown>,
  onPause?: (ms: number) => unknown,
): Promise<number[]> {
  const watch = new ChangeWatch(world.zk, root, "persistent");
  const stop = new AbortController();
  const delays = [] as number[];
  replacePauses((ms) => (ms === 5000 ? stop.abort() : onPause?.(ms)));
  const refresh = async (): Promise<boolean> => {
    const hasChanged = watch.paths.size > 0;
    watch.reset();
    return hasChanged;
  };
  await followChanges(
    watch,
    { refresh, react: async () => void (await react()), onFailure: (_, ms) => delays.push(ms) },
    stop.signal,
  );
  return delays;
}

test("a failed reaction is retried without a further change, with growing pauses", async () => {
  let runs = 0;
  const pauses: number[] = [];
  const delays = await follow(
    await world.plant(),
    async () => ++runs <= 7 && lose(),
    (ms) => ms > 100 && pauses.push(ms),
  );
  expect([runs, delays]).toEqual([8, [1000, 2000, 4000, 8000, 16_000, 30_000, 30_000]]);
  expect(pauses).toEqual(delays);
});

test("a burst that begins during a reaction causes one more, after both have ended", async () => {
  const root = await world.plant();
  const log = [] as string[];
  let writes = 0;
  const write = () => writes < 2 && world.zk.set(root, `${++writes}`);
  const react = async (): Promise<void> => {
    log.push(`start at ${writes}`);
    await write();
    log.push("end");
  };
  await follow(root, react, write);
  expect(log).toEqual(["start at 0", "end", "start at 2", "end"]);
});

test("the pauses of a second outage begin with the shortest", async () => {
  const root = await world.plant();
  let runs = 0;
  const react = async () => (++runs === 3 ? world.zk.set(root, "new") : runs < 5 && lose());
  expect(await follow(root, react)).toEqual([1000, 2000, 1000]);
});

async function refreshed(root: string) {
  const watch = new ChangeWatch(world.zk, root, "persistent-recursive");
  await watch.start();
  const mirror = new SubtreeMirror(world.zk, root, watch);
  await mirror.refresh();
  return { watch, mirror };
}

test("after a gap, a mirror finds each change, and keeps its revision if there is none", async () => {
  const root = await world.plant("/a", "/a/deep", "/gone", "/gone/deep", "/hidden", "/replaced");
  await world.protect(`${root}/hidden`, "c");
  const { watch, mirror } = await refreshed(root);
  const changesRevision = async (...operations: Parameters<Client["multi"]>[0]) => {
    const { revision } = mirror;
    await world.zk.multi(operations);
    watch.paths.clear();
    watch.hasGap = true;
    await mirror.refresh();
    return mirror.revision > revision;
  };
  expect(await changesRevision(op.check(root))).toBe(false);
  expect(await changesRevision(op.delete(`${root}/hidden`))).toBe(true);
  expect(await changesRevision(op.delete(`${root}/gone/deep`), op.delete(`${root}/gone`))).toBe(true);
  expect(await changesRevision(op.delete(`${root}/replaced`), op.create(`${root}/replaced`))).toBe(true);
  expect(await changesRevision(op.set(`${root}/a/deep`, "new"))).toBe(true);
  expect([mirror.znodes.size, mirror.unreadable.size]).toEqual([4, 0]);
});

test("a mirror reads what was written below a znode while that was hidden", async () => {
  const root = await world.plant("/a", "/a/old");
  await world.protect(`${root}/a`, "c");
  const { mirror } = await refreshed(root);
  await world.protect(`${root}/a`, "rw");
  await world.zk.set(`${root}/a`, "visible");
  await mirror.refresh();
  expect([mirror.znodes.has(`${root}/a/old`), mirror.unreadable.size]).toEqual([true, 0]);
});

test("a watch that could not be added is added by the next start, and only once", async () => {
  const hook = vi.fn().mockImplementationOnce(lose);
  const watch = new ChangeWatch(intercept(world.zk, "watch", hook), await world.plant(), "persistent");
  await expect(watch.start()).rejects.toBe(LOST);
  await watch.start();
  await watch.start();
  expect(hook).toHaveBeenCalledTimes(2);
});

test("a mirror keeps null data, and notes a new child in the Stat of its parent", async () => {
  const root = await world.plant("/a");
  const { mirror } = await refreshed(root);
  const { path, stat } = await world.zk.create(`${root}/a/b`, { data: null });
  await mirror.refresh();
  expect([mirror.znodes.get(path)!.data, mirror.znodes.get(`${root}/a`)!.stat.pzxid]).toEqual([
    null,
    stat.czxid,
  ]);
});
