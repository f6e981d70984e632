// Recipes that a program uses for many keys or instances at once, and the plain calls that are their floors.

import assert from "node:assert/strict";
import { forEachIndex } from "../../../test/support/for-each-index.ts";
import { countdown, range, type Scenario, type ScenarioContext } from "../scenario.ts";

const IN_FLIGHT = 64;
const CONFIG = "/config";
export const PICKS = 100_000;

async function withParent({ open }: ScenarioContext) {
  const zk = await open();
  await zk.create("/locks");
  return zk;
}

async function withConfig({ open, openNear }: ScenarioContext) {
  const near = await openNear();
  await near.putJson(CONFIG, { text: "x".repeat(1000) });
  return { near, zk: await open() };
}

/** With `hasFailures`, every third instance has failed. */
function picks(hasFailures: boolean): Scenario {
  return async ({ library, openNear, size }) => {
    const services = await new library.ServiceDiscovery(await openNear(), "/services").start();
    await forEachIndex(size, IN_FLIGHT, (at) =>
      services.register({ name: "web", address: "192.0.2.1", port: 1 + at }),
    );
    await services.settled();
    assert.equal(services.instances("web").length, size);
    return async () => {
      for (const [at, instance] of services.instances("web").entries())
        if (hasFailures && at % 3 === 1) services.noteError(instance);
      for (let at = 0; at < PICKS; at++) assert(services.pick("web"));
    };
  };
}

export const MANY_KEY_SCENARIOS = {
  async newLocks(context) {
    const zk = await withParent(context);
    const lock = (at: number) => new context.library.Lock(zk, `/locks/${at}`).acquire();
    return () => forEachIndex(context.size, IN_FLIGHT, async (at) => (await lock(at)).release());
  },
  async heldLocks(context) {
    const [zk, holds] = [await withParent(context), [] as { release(): Promise<void> }[]];
    const lock = (at: number) => new context.library.Lock(zk, `/locks/${at}`).acquire();
    return async () => {
      await forEachIndex(context.size, IN_FLIGHT, async (at) => holds.push(await lock(at)));
      await forEachIndex(context.size, IN_FLIGHT, (at) => holds[at]!.release());
    };
  },
  async multiLock(context) {
    const paths = range(context.size).map((at) => `/locks/${at}`);
    const lock = new context.library.MultiLock(await withParent(context), paths);
    return async () => (await lock.acquire()).release();
  },
  async ephemerals(context) {
    const zk = await withParent(context);
    return () =>
      forEachIndex(context.size, IN_FLIGHT, async (at) =>
        zk.delete((await zk.create(`/locks/${at}`, { mode: "ephemeral" })).path),
      );
  },
  async configReaders(context) {
    const { zk } = await withConfig(context);
    return () => Promise.all(range(context.size).map(() => context.library.liveConfig(zk, CONFIG)));
  },
  async configChange(context) {
    const [{ near, zk }, changes] = [await withConfig(context), countdown(context.size)];
    const readers = await Promise.all(range(context.size).map(() => context.library.liveConfig(zk, CONFIG)));
    for (const reader of readers) reader.on(changes.tick);
    return () => Promise.all([near.putJson(CONFIG, { text: "y".repeat(1000) }), changes.done]);
  },
  async watchedGets(context) {
    const { zk } = await withConfig(context);
    return () => Promise.all(range(context.size).map(() => zk.get(CONFIG, { watch() {} })));
  },
  picks: picks(false),
  picksAfterFailures: picks(true),
} satisfies Record<string, Scenario>;
