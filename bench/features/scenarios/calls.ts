// The client's calls, the test servers, and the floors that other features are compared with.

import assert from "node:assert/strict";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Client } from "../../../src/client/index.ts";
import { forEachIndex } from "../../../test/support/for-each-index.ts";
import { inSeries, range, type Scenario, type ScenarioContext } from "../scenario.ts";
import { plant, TREE, treeOf } from "../shapes.ts";

async function withTree({ shape, size, seed, open, openNear }: ScenarioContext) {
  const [znodes, near] = [treeOf(shape, size, seed), await openNear()];
  await plant(near, znodes);
  return { zk: await open(), near, paths: znodes.map(({ path }) => path) };
}

function testServers(start: "startTestServer" | "startTestEnsemble"): Scenario {
  return async ({ checkout, size }) =>
    async () => {
      const testing: typeof import("../../../src/testing/index.ts") = await import(
        pathToFileURL(join(checkout, "dist/testing.js")).href
      );
      await inSeries(size, async () => (await testing[start]())[Symbol.asyncDispose]());
    };
}

/** Makes `size` calls on a value of 1 MB, eight at a time. */
function onLargeValue(call: (zk: Client, path: string, data: Uint8Array) => Promise<unknown>): Scenario {
  return async ({ open, size }) => {
    const [zk, data] = [await open(), Buffer.alloc(1_000_000, "x")];
    const { path } = await zk.create("/large", { data });
    return () => forEachIndex(size, 8, () => call(zk, path, data));
  };
}

export const CALL_SCENARIOS = {
  async writes({ open, size }) {
    const zk = await open();
    await zk.create("/value");
    return () => inSeries(size, (at) => zk.set("/value", String(at)));
  },
  async creates({ open, shape, size, seed }) {
    const [zk, znodes] = [await open(), treeOf(shape, size, seed)];
    return () => plant(zk, znodes);
  },
  async updateJson({ open, size }) {
    const zk = await open();
    await zk.putJson("/value", { count: 0 });
    return () =>
      inSeries(size, () => zk.updateJson<{ count: number }>("/value", (old) => ({ count: old!.count + 1 })));
  },
  async getMany(context) {
    const { zk, paths } = await withTree(context);
    return async () => assert((await zk.getMany(paths)).every(({ isOk }) => isOk));
  },
  async deleteAll(context) {
    const { zk } = await withTree(context);
    return () => zk.deleteAll(TREE);
  },
  async watch({ open, openNear, size, shape, seed }) {
    const [zk, near] = [await open(), await openNear()];
    const events = (await zk.watch(TREE, { mode: "persistent-recursive" }))[Symbol.asyncIterator]();
    return () => Promise.all([plant(near, treeOf(shape, size, seed)), inSeries(size, () => events.next())]);
  },
  async feed({ open, openNear, size, shape, seed }) {
    const [zk, near] = [await open(), await openNear()];
    const from = `0x${(await near.create("/start")).stat.czxid.toString(16)}`;
    await plant(near, treeOf(shape, size, seed));
    const changes = zk.changes(TREE, { recursive: true, from });
    return () => inSeries(size, () => changes.next());
  },
  async connects({ open, size }) {
    return () => Promise.all(range(size).map(async () => (await open()).close()));
  },
  largeGets: onLargeValue((zk, path) => zk.get(path)),
  largeSets: onLargeValue((zk, path, data) => zk.set(path, data)),
  testServer: testServers("startTestServer"),
  testEnsemble: testServers("startTestEnsemble"),
} satisfies Record<string, Scenario>;
