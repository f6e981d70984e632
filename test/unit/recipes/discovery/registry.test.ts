import { describe, expect, test } from "vitest";
import { Departures } from "../../../../src/recipes/discovery/departures.ts";
import { InstancePool } from "../../../../src/recipes/discovery/instance-pool.ts";
import { Registry } from "../../../../src/recipes/discovery/registry.ts";
import { completed } from "../../../../src/recipes/discovery/service-instance.ts";
import { znodeAt } from "../../../support/clients/replies.ts";

const instanceOf = (id: string) => completed({ name: "web", id, address: id, port: 1 }, 0);

describe("departures", () => {
  test("expire by the latest time that each has left, and are taken once for each service", () => {
    const departures = new Departures<string>();
    departures.left("other", "x", "x", 0);
    for (const [id, ms] of [
      ["a", 0],
      ["b", 1],
      ["c", 2],
      ["a", 10_000],
      ["d", 50_000],
    ] as const)
      departures.left("web", id, id, ms);
    expect(["web", "web", "other"].map((name) => departures.take(name))).toEqual([["a", "d"], [], ["x"]]);
  });

  test("are replaced by their own return, or else oldest first", () => {
    const departures = new Departures<string>();
    for (const id of "abcd") departures.left("web", id, id, 0);
    for (const id of "cx") departures.joined("web", id);
    expect(departures.take("web")).toEqual(["b", "d"]);
  });
});

describe("a pool", () => {
  function start(ids: string) {
    const pool = new InstancePool<unknown>(30_000);
    for (const id of ids) pool.set(id, instanceOf(id));
    const picks = (count: number, nowMs = 0) =>
      Array.from({ length: count }, () => pool.pick(() => true, nowMs)!.id).join("");
    return { pool, picks };
  }

  test("keeps the turns when instances change, and lets newcomers go first", () => {
    const { pool, picks } = start("abc");
    expect(picks(4)).toBe("abca");
    for (const id of "aed") pool.set(id, instanceOf(id));
    expect(picks(5)).toBe("debca");
  });

  test("after a third has failed, picks the others in turn, and looks at few instances for each", () => {
    const pool = new InstancePool<unknown>(30_000);
    let looks = 0;
    const counted = (id: string) =>
      Object.defineProperty({ ...instanceOf(id) }, "enabled", { get: () => ++looks > 0 });
    const ids = Array.from({ length: 300 }, (_, at) => String(at));
    for (const id of ids) pool.set(id, counted(id));
    for (const id of ids.slice(0, 100)) pool.noteError(instanceOf(id), 0);
    const picks = (count: number, nowMs: number) =>
      Array.from({ length: count }, () => pool.pick(undefined, nowMs)!.id).sort();
    looks = 0;
    expect(picks(400, 5000)).toEqual([...ids.slice(100), ...ids.slice(100)].sort());
    expect(looks).toBeLessThanOrEqual(2 * 400);
    expect(picks(300, 30_000)).toEqual(ids.toSorted());
  });

  test("counts only the enabled instances when it decides whether to avoid all reported ones", () => {
    const { pool } = start("abcdef");
    for (const id of "de") pool.set(id, { ...instanceOf(id), enabled: false });
    pool.delete("f");
    for (const id of "ab") pool.noteError(instanceOf(id), 0);
    expect([1, 2, 3, 4].map(() => pool.pick(undefined, 5000)!.id).join("")).toBe("acac");
    for (const id of "abc") pool.delete(id);
    expect([pool.hasEnabled(), pool.pick(undefined, 5000)]).toEqual([false, undefined]);
  });

  test("keeps an instance's error through an update", () => {
    const { pool, picks } = start("ab");
    pool.noteError(instanceOf("a"), 0);
    pool.set("a", { ...instanceOf("a"), payload: "new" });
    expect(picks(2)).toBe("bb");
  });

  test.each([{ address: "x" }, { port: 2 }, { sslPort: 2 }, { registrationTimeUTC: 2 }])(
    "does not blame a restart with %j for the earlier or late errors of its predecessor",
    (change) => {
      const { pool, picks } = start("ab");
      pool.noteError(instanceOf("a"), 0);
      pool.set("a", { ...instanceOf("a"), ...change });
      pool.noteError(instanceOf("a"), 0);
      expect(picks(2)).toBe("ab");
    },
  );

  test("does not let a repeated error prolong that of another instance", () => {
    const { pool, picks } = start("abcd");
    for (const [id, ms] of [
      ["a", 0],
      ["b", 1000],
      ["a", 20_000],
    ] as const)
      pool.noteError(instanceOf(id), ms);
    expect(picks(4, 31_000)).toBe("bcdb");
  });
});

describe("a registry", () => {
  const listed = (path: string) => ({ node: znodeAt(path), instance: instanceOf(path) });
  function start(keepsLastKnown: boolean) {
    const registry = new Registry<unknown>({ downMs: 1, keepsLastKnown });
    return {
      registry,
      add: (path: string) => registry.apply({ type: "added", node: listed(path).node }, instanceOf(path)),
      remove: (path: string) => registry.apply({ type: "removed", before: listed(path).node }),
      paths: () => [...registry.listed.keys()].sort(),
    };
  }

  test.each([
    [false, ["/a/2"]],
    [true, ["/a/2", "/b/1", "/b/2"]],
  ])(
    "replaces its file's instances only when it is loaded, service by service (last known: %s)",
    (keeps, left) => {
      const { registry, add, paths } = start(keeps);
      const stored = ["/a/1", "/a/2", "/a/3", "/b/1", "/b/2"];
      registry.addUnconfirmed(stored.map(listed));
      add("/a/2");
      expect(paths()).toEqual(stored);
      registry.loaded(stored.map(listed));
      expect(paths()).toEqual(left);
    },
  );

  test("falls back to the instances of each outage, and not to those of an earlier one", () => {
    const { registry, add, remove, paths } = start(true);
    registry.loaded([]);
    const fallbacks = [["/a/1", "/a/2", "/a/3"], ["/a/4"]].map((instances) => {
      instances.forEach(add);
      expect(registry.fallbackOf("a")).toBeUndefined();
      instances.forEach(remove);
      expect(paths()).toEqual(instances);
      return registry.fallbackOf("a");
    });
    expect(fallbacks[0]).not.toBe(fallbacks[1]);
  });

  test("does not take an update for the replacement of an instance that has left", () => {
    const { registry, add, remove, paths } = start(true);
    const { node, instance } = listed("/a/2");
    registry.loaded([]);
    ["/a/1", "/a/2"].forEach(add);
    remove("/a/1");
    registry.apply({ type: "changed", node, before: node }, instance);
    remove("/a/2");
    expect(paths()).toEqual(["/a/1", "/a/2"]);
  });
});
