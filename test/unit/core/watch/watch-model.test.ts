import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { WatchManager } from "../../../../src/core/watch/watch-manager.ts";
import { WatcherType } from "../../../../src/core/watch/watch-types.ts";

const PATHS = ["/", "/a", "/b", "/ab", "/a/b", "/a/b/c"];
const IDS = [1, 2, 3];
const TYPES = {
  addDataWatch: WatcherType.data,
  addChildWatch: WatcherType.children,
  addPersistent: WatcherType.persistent,
  addRecursive: WatcherType.persistentRecursive,
};
type Kind = keyof typeof TYPES;
type Watch = { id: number; path: string; kind: Kind };

function fires({ kind, path }: Watch, change: string, changed: string): boolean {
  if (kind === "addRecursive")
    return change !== "childrenChanged" && (path === "/" || `${changed}/`.startsWith(`${path}/`));
  if (path !== changed) return false;
  return (
    kind === "addPersistent" ||
    change === "deleted" ||
    (kind === "addChildWatch") === (change === "childrenChanged")
  );
}

test.each([1, 2, 3])("events and counts agree with a plain list of watches (seed %i)", (seed) => {
  const rng = createPrng(seed);
  const pick = <T>(values: readonly T[]) => values[rng.below(values.length)]!;
  const notified: number[] = [];
  const watches = new WatchManager((id) => void notified.push(id));
  let model: Watch[] = [];
  for (let step = 0; step < 500; step++) {
    const [id, path, kind, dice] = [
      pick(IDS),
      pick(PATHS),
      pick(Object.keys(TYPES) as Kind[]),
      rng.below(20),
    ];
    if (dice < 8) {
      watches[kind](id, path);
      model.push({ id, path, kind });
    } else if (dice < 11) {
      const left = model.filter((each) => each.id !== id || each.path !== path || each.kind !== kind);
      expect(watches.remove(id, path, TYPES[kind])).toBe(left.length < model.length);
      model = left;
    } else if (dice < 12) {
      watches.removeConnection(id);
      model = model.filter((each) => each.id !== id);
    } else {
      const change = pick(["created", "deleted", "dataChanged", "childrenChanged"] as const);
      const fired = model.filter((each) => fires(each, change, path));
      watches[change](path, -1);
      expect(notified.splice(0).sort()).toEqual([...new Set(fired.map((each) => each.id))].sort());
      model = model.filter((each) => !fired.includes(each) || !each.kind.endsWith("Watch"));
    }
    const pairs = [...new Set(model.map((each) => `${each.id}${each.path}/`))];
    expect([watches.pathCountOf(id), watches.bySubtree.count("/a"), watches.seesChildrenOf(path)]).toEqual([
      pairs.filter((pair) => pair.startsWith(`${id}`)).length,
      pairs.filter((pair) => pair.startsWith("/a/", 1)).length,
      model.some((each) => fires(each, "childrenChanged", path) || fires(each, "deleted", `${path}/x`)),
    ]);
  }
});
