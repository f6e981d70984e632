import { expect } from "vitest";
import { ZooKeeperError } from "../../../../../src/client/index.ts";
import { type Actor, contentsOf, treeOf } from "../../actor.ts";
import type { RandomRun, Workload, Workloads } from "../random-run.ts";

const PATH = "/recipe";

/** Puts numbered items while the faults last. Resolves with those that are stored, and those that must not be. */
async function produce(run: RandomRun, put: (actor: Actor, item: string) => Promise<unknown>) {
  const stored: string[] = [];
  const rejected: string[] = [];
  let count = 0;
  await run.repeat((actor) => {
    const item = String(count++);
    return put(actor, item).then(
      () => stored.push(item),
      (error) => error.outcome === "unknown" || rejected.push(item),
    );
  });
  expect(stored.length).toBeGreaterThan(10);
  return { stored, rejected };
}

/** With several consumers, a lost reply can duplicate an item with "deliver", and lose one with "drop". */
const queueing =
  (consumers: number, onLoss: "deliver" | "drop"): Workload =>
  async (run) => {
    const open = ({ recipes, zk }: Actor) => new recipes.Queue(zk, PATH, { codec: recipes.textCodec });
    const queues = new Map(run.actors.map((actor) => [actor, open(actor)]));
    const taken: string[] = [];
    const take = async (actor: Actor) =>
      taken.push(await queues.get(actor)!.take({ ...run.limits(actor), onLoss }));
    const [{ stored, rejected }] = await Promise.all([
      produce(run, (actor, item) => queues.get(actor)!.put(item, run.limits(actor))),
      run.repeat(take, run.actors.slice(0, consumers)),
      run.healed,
    ]);
    const found = [...taken, ...Object.values(await treeOf(run.observer.zk, PATH)).slice(1)];
    expect(
      rejected.filter((item) => found.includes(item)),
      "invented",
    ).toEqual([]);
    if (onLoss === "deliver")
      expect(
        stored.filter((item) => !found.includes(item)),
        "lost",
      ).toEqual([]);
    if (onLoss === "drop" || consumers === 1) expect(found, "duplicated").toEqual([...new Set(found)]);
  };

function ignoreRequestError(error: unknown): void {
  if (!(error instanceof ZooKeeperError)) throw error;
}

export const WORKLOADS: Workloads = {
  "Queue with one consumer": queueing(1, "deliver"),
  "Queue that never loses an item": queueing(4, "deliver"),
  "Queue that never repeats an item": queueing(4, "drop"),

  async LockingQueue(run) {
    const open = ({ recipes, zk }: Actor) => new recipes.LockingQueue(zk, PATH, { codec: recipes.textCodec });
    const consumed: string[] = [];
    const uncertain: string[] = [];
    const take = async (actor: Actor): Promise<void> => {
      await using item = await open(actor).take(run.limits(actor));
      await run.work(actor);
      expect(item.signal.reason?.reason).not.toBe("deleted");
      if (run.draw(true, false, false)) await item.release();
      await item.consume(run.limits(actor)).then(
        (isConsumed) => isConsumed && consumed.push(item.value),
        (error) => error.outcome === "unknown" && uncertain.push(item.value),
      );
    };
    const put = (actor: Actor, item: string) => run.work(actor).then(() => open(actor).put(item));
    const [{ stored }] = await Promise.all([produce(run, put), run.repeat(take), run.healed]);
    const found = [...consumed, ...Object.values(await treeOf(run.observer.zk, `${PATH}/entries`)).slice(1)];
    expect(found, "duplicated").toEqual([...new Set(found)]);
    expect(
      stored.filter((item) => !found.includes(item) && !uncertain.includes(item)),
      "lost",
    ).toEqual([]);
  },

  async Counter(run) {
    const results: number[] = [];
    let unknown = 0;
    const add = (actor: Actor) =>
      new actor.recipes.Counter(actor.zk, PATH).add(1, run.limits(actor)).then(
        ({ after }) => results.push(after),
        (error) => (unknown += Number(error.outcome === "unknown")),
      );
    await Promise.all([run.repeat((actor) => Promise.all([add(actor), add(actor)])), run.healed]);
    const total = Number((await treeOf(run.observer.zk, PATH))[PATH]);
    expect(results).toEqual([...new Set(results)]);
    expect(total).toBeGreaterThanOrEqual(results.length);
    expect(total).toBeLessThanOrEqual(results.length + unknown);
  },

  async "TreeCache with a slow schema"(run) {
    const caches = run.actors.map(({ recipes, zk, sleep }) => {
      const validate = (value: unknown) => sleep(run.draw(0, 0, 20)).then(() => ({ value }));
      return new recipes.TreeCache(zk, PATH, {
        schema: { "~standard": { version: 1, validate } },
      });
    });
    const starts = caches.map(async (cache, at) => {
      while (!(await cache.start(run.limits(run.actors[at]!)).catch(ignoreRequestError)))
        await run.work(run.actors[at]!);
    });
    let count = 0;
    await run.repeat(({ zk }) => {
      const parent = `${PATH}/${Math.floor(++count / 40)}${run.draw("a", "b")}`;
      const path = run.draw(parent, `${parent}/${count % 20}`, `${parent}/${count % 20}/leaf`);
      return (run.rng.below(8) === 0 ? zk.deleteAll(path) : zk.putJson(path, count)).catch(
        ignoreRequestError,
      );
    });
    await Promise.all([...starts, run.healed]);
    const tree = await treeOf(run.observer.zk, PATH);
    for (const cache of caches) {
      expect(contentsOf(cache.nodes())).toEqual(tree);
      const paths = [PATH];
      for (const path of paths) paths.push(...cache.children(path).map((name) => `${path}/${name}`));
      expect(paths.sort()).toEqual(Object.keys(tree).sort());
      await cache.close();
    }
  },

  async GroupMember(run) {
    const open = ({ recipes, zk, id }: Actor) =>
      new recipes.GroupMember(zk, PATH, id, { payload: "new", onForeign: run.draw("wait", "replace") });
    const members = new Map<string, { member: ReturnType<typeof open>; payload: string }>();
    await run.repeat(async (actor) => {
      const entry = members.get(actor.id);
      const payload = String(run.rng.uint32());
      if (entry === undefined)
        members.set(actor.id, { member: await open(actor).start(run.limits(actor)), payload: "new" });
      else if (run.rng.below(5) > 0)
        await entry.member.setPayload(payload, run.limits(actor)).then(() => (entry.payload = payload));
      else await entry.member.close().then(() => members.delete(actor.id));
    });
    await run.healed;
    const expected = Object.fromEntries([...members].map(([id, { payload }]) => [id, payload]));
    expect((await run.observer.zk.children(PATH)).children.sort()).toEqual([...members.keys()].sort());
    for (const { member } of members.values())
      expect(contentsOf([...member.members()].map(([path, data]) => ({ path, data })))).toEqual(expected);
    await Promise.all([...members.values()].map(({ member }) => member.close()));
  },
};
