import { expect, it } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { PENDING_CHANGES_LONG } from "../../../../src/core/watch/deferred-changes.ts";
import { WatchManager } from "../../../../src/core/watch/watch-manager.ts";
import { CROWD_MIN } from "../../../../src/core/watch/watch-table.ts";
import { WatcherType } from "../../../../src/core/watch/watch-types.ts";

const CONNECTIONS = CROWD_MIN + 40;
const PATHS = ["/", "/a", "/a/b", "/c"];
const ADDS = ["addDataWatch", "addChildWatch", "addPersistent", "addRecursive"] as const;
const CHANGES = ["created", "dataChanged", "deleted", "childrenChanged"] as const;

/** A manager and the events of each connection. The ACL id stands for the number of the change. */
function recorded(defers: boolean) {
  const events = Array.from({ length: CONNECTIONS }, () => "");
  const changes = { deferred: 0, pending: 0, pendingMax: 0 };
  const deliver = (connection: number, type: number, path: string, number: number) => {
    events[connection] += `${number} ${type} ${path};`;
  };
  const watches = new WatchManager(deliver);
  if (defers)
    watches.redirect(deliver, (type, path, number) => {
      changes.deferred++;
      changes.pendingMax = Math.max(changes.pendingMax, ++changes.pending);
      return {
        deliver: (connection) => deliver(connection, type, path, number),
        completed: () => changes.pending--,
      };
    });
  return { watches, events, changes };
}

it.each([1, 2, 3, 4, 5, 6, 7, 8])("each connection sees the same as without deferral (seed %i)", (seed) => {
  const rng = createPrng(seed);
  const pick = <T>(values: readonly T[]) => values[rng.below(values.length)]!;
  const eager = recorded(false);
  const lazy = recorded(true);
  const both = (act: (watches: WatchManager) => unknown) =>
    expect(act(lazy.watches)).toBe(act(eager.watches));
  // Some runs have only one-shot watches, so that crowds come and go.
  const adds = seed % 2 === 0 ? ADDS : ADDS.slice(0, 2);
  for (let step = 0; step < 600; step++) {
    const path = pick(PATHS);
    const add = pick(adds);
    const change = pick(CHANGES);
    const type = pick(Object.values(WatcherType));
    const one = rng.below(2) === 0 ? CONNECTIONS - 1 - rng.below(4) : rng.below(CONNECTIONS);
    const dice = rng.below(100);
    if (dice < 4)
      for (let id = rng.below(50); id < CONNECTIONS; id++)
        for (const each of [eager, lazy]) each.watches[add](id, path);
    else if (dice < 30) both((watches) => watches[ADDS[step % 4]!](one, path));
    else if (dice < 65) both((watches) => watches[change](path, step));
    else if (dice < 73) both((watches) => watches.remove(one, path, type));
    else if (dice < 80) both((watches) => watches.contains(one, path, type));
    else if (dice < 85) both((watches) => watches.removeConnection(one));
    else if (dice < 90) lazy.watches.deferred.fireSlice();
    else {
      lazy.watches.deferred.catchUp(one);
      expect(lazy.events[one]).toBe(eager.events[one]);
    }
  }
  lazy.watches.deferred.fireAll();
  expect(lazy.changes.deferred).toBeGreaterThan(0);
  expect(lazy.events).toEqual(eager.events);
  both((watches) => watches.watchCount);
  both((watches) => watches.bytes);
});

it("keeps few changes pending when they come faster than slices", () => {
  const { watches, changes } = recorded(true);
  for (let id = 0; id < CONNECTIONS; id++) watches.addPersistent(id, "/a");
  for (let number = 0; number < 200; number++) watches.dataChanged("/a", number);
  expect(changes.pendingMax).toBeLessThan(2 * PENDING_CHANGES_LONG);
});

it("defers nothing more for one-shot watches that have fired, or for watches of another kind", () => {
  const { watches, changes } = recorded(true);
  for (let id = 0; id < CONNECTIONS; id++) watches.addChildWatch(id, "/a");
  watches.dataChanged("/a", 0);
  for (let number = 0; number < 5; number++) watches.childrenChanged("/a", number);
  expect([changes.deferred, watches.watchCount]).toEqual([1, CONNECTIONS]);
});

it("a redirection completes the pending changes, and ends the old role's deferral", () => {
  const { watches, changes } = recorded(true);
  for (let id = 0; id < CONNECTIONS; id++) watches.addPersistent(id, "/a");
  watches.dataChanged("/a", 0);
  watches.redirect(() => {});
  watches.dataChanged("/a", 1);
  expect(changes).toMatchObject({ deferred: 1, pending: 0 });
});

it("a recursive watcher keeps its order after the whole crowd has caught up", () => {
  const { watches, changes, events } = recorded(true);
  watches.addRecursive(0, "/");
  for (let id = 1; id < CONNECTIONS; id++) watches.addDataWatch(id, "/a");
  watches.dataChanged("/a", 0);
  for (let id = 1; id < CONNECTIONS; id++) expect(watches.pathCountOf(id)).toBe(0);
  watches.dataChanged("/c", 1);
  expect([changes.deferred, events[0]]).toEqual([1, "0 3 /a;1 3 /c;"]);
});
