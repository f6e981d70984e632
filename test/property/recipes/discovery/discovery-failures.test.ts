import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { ServiceDiscovery, type ServiceDiscoveryOptions } from "../../../../src/recipes/index.ts";
import { startTestServer } from "../../../../src/testing/index.ts";
import { disconnect, scenario, type World } from "../../../support/recipes/fleet/virtual-world.ts";

const IDS = [..."abcdefghij"];
const web = (id: string) => ({ name: "web", id, address: id });
const idsOf = (services: ServiceDiscovery): string =>
  services
    .instances("web")
    .map(({ id }) => id)
    .join("");

async function caller(world: World, options?: ServiceDiscoveryOptions) {
  const { recipes, zk } = world.observer;
  return new recipes.ServiceDiscovery(zk, "/services", options).start();
}

describe("noteError", () => {
  /** Sends requests to ten instances, and counts them by instance. */
  async function traffic(world: World) {
    const services = await caller(world);
    for (const id of IDS) await services.register(web(id));
    await world.observer.sleep(100);
    return async (seconds: number, perSecond: number, fails: (id: string) => boolean, among = IDS) => {
      const counts = new Map(among.map((id) => [id, 0]));
      for (let step = 0; step < seconds * 50; step++) {
        for (let n = 0; n < perSecond / 50; n++) {
          const instance = services.pick("web", { filter: ({ id }) => counts.has(id) })!;
          counts.set(instance.id, counts.get(instance.id)! + 1);
          if (fails(instance.id)) services.noteError(instance);
        }
        await world.observer.sleep(20);
      }
      return [...counts.values()];
    };
  }

  for (const [perSecond, perThousand, size] of [
    [200, 2, 10],
    [200, 10, 10],
    [1000, 10, 10],
    [200, 10, 4],
  ] as const)
    scenario(
      `${perThousand} ‰ of ${perSecond} requests a second fail on any of ${size} instances`,
      async (world) => {
        const send = await traffic(world);
        const rng = createPrng(1);
        const among = IDS.slice(0, size);
        for (let period = 0; period < 3; period++) {
          const counts = await send(10, perSecond, () => rng.below(1000) < perThousand, among);
          expect(Math.max(...counts)).toBeLessThanOrEqual((2 * 10 * perSecond) / size);
        }
        await send(1, perSecond, () => false, among);
        expect(Math.max(...(await send(1, perSecond, () => false, among)))).toBe((2 * perSecond) / size);
      },
    );

  scenario("up to half of the instances are avoided for downMs", async (world) => {
    const send = await traffic(world);
    expect((await send(29, 50, (id) => id < "f")).slice(0, 5)).toEqual([1, 1, 1, 1, 1]);
    expect((await send(2, 50, (id) => id < "f")).slice(0, 5)).toEqual([1, 1, 1, 1, 1]);
  });

  scenario("if most instances are dead, each costs a request a second", async (world) => {
    const send = await traffic(world);
    expect(Math.max(...(await send(10, 200, (id) => id < "h")).slice(0, 7))).toBeLessThanOrEqual(10);
  });
});

scenario("only a blank status or UP lets an instance of Spring Cloud be picked", async (world) => {
  const services = await caller(world);
  const statuses = [null, "", " ", "UP", "up", "DOWN", "STARTING", "out_of_service", "UPGRADING", 0];
  for (const [at, status] of statuses.entries())
    await services.register({ ...web(IDS[at]!), payload: { metadata: { instance_status: status } } });
  await world.observer.sleep(100);
  expect(IDS.map(() => services.pick("web")!.id).join("")).toBe("abcdeabcde");
});

describe("whenEmpty", () => {
  async function provider(world: World, id: string) {
    const machine = world.machine();
    const registration = await new machine.recipes.ServiceDiscovery(machine.zk, "/services").register(
      web(id),
    );
    await machine.sleep(100);
    return { machine, registration };
  }

  scenario("instances that are cut off stay callable, although they expire one by one", async (world) => {
    const warnings: string[] = [];
    const services = await caller(world, {
      whenEmpty: "last-known",
      onWarning: ({ message }) => warnings.push(message),
    });
    const plain = await caller(world);
    const followed = new Set<string>();
    services.on(
      ({ type, instance }) => instance && followed[type === "removed" ? "delete" : "add"](instance.id),
    );
    const providers = [await provider(world, "a"), await provider(world, "b"), await provider(world, "c")];
    for (const [at, { machine }] of providers.entries()) {
      disconnect(machine, 200_000 + at * 10_000);
      await machine.sleep(5000);
    }
    await world.observer.sleep(180_000);
    expect([idsOf(services), [...followed].sort().join(""), plain.pick("web")]).toEqual([
      "abc",
      "abc",
      undefined,
    ]);
    services.noteError(services.pick("web")!);
    expect([1, 2, 3, 4].map(() => services.pick("web")!.id).join("")).toBe("bcbc");
    await world.observer.sleep(10_000);
    expect([idsOf(services), [...followed]]).toEqual(["a", ["a"]]);
    await world.observer.sleep(40_000);
    expect([idsOf(services), warnings]).toEqual(["abc", [expect.stringContaining("no instance of web")]]);
  });

  scenario("a caller that returns from an outage before the instances still has them", async (world) => {
    const services = await caller(world, { whenEmpty: "last-known" });
    for (const id of "ab") disconnect((await provider(world, id)).machine, 90_000);
    disconnect(world.observer, 60_000);
    await world.observer.sleep(70_000);
    expect([(await world.observer.zk.children("/services/web")).children, idsOf(services)]).toEqual([
      [],
      "ab",
    ]);
  });

  scenario("instances that left long ago, were replaced or were disabled are not revived", async (world) => {
    const services = await caller(world, { whenEmpty: "last-known" });
    const [a, b, c, d] = await Promise.all([..."abcd"].map((id) => provider(world, id)));
    const stop = async (each: typeof a): Promise<void> => {
      await each!.registration.unregister();
      await world.observer.sleep(100);
    };
    await stop(a);
    await world.observer.sleep(41_000);
    await stop(b);
    const e = await provider(world, "e");
    await c!.registration.update({ enabled: false });
    await stop(c);
    await stop(d);
    await stop(e);
    expect(idsOf(services)).toBe("de");
    const f = await provider(world, "f");
    await f.registration.update({ enabled: false });
    await stop(f);
    expect(idsOf(services)).toBe("");
  });

  scenario("an instance that is not ready does not hide the last known ones", async (world) => {
    const services = await caller(world, { whenEmpty: "last-known" });
    await services.register({ ...web("x"), enabled: false });
    await (await provider(world, "a")).registration.unregister();
    await services.register({ ...web("y"), enabled: false });
    await world.observer.sleep(100);
    expect(services.pick("web")?.id).toBe("a");
  });

  test("the cache file keeps the last known instances in its usual format, for the next start", async () => {
    const directory = mkdtempSync(join(tmpdir(), "menagerie-registry-"));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const cacheFile = join(directory, "services.json");
    await using server = await startTestServer();
    const zk = await server.connect();
    const open = (whenEmpty?: "last-known") =>
      new ServiceDiscovery(zk, "/services", { cacheFile, whenEmpty }).start();
    const providers = new ServiceDiscovery(zk, "/services");
    for (const id of "ab") await providers.register(web(id));
    await providers.register({ ...web("old"), name: "api" });
    const first = await open("last-known");
    await providers.close();
    await first.settled();
    await first.close();
    await providers.register({ ...web("new"), name: "api" });

    const second = await open("last-known");
    expect([idsOf(second), second.instances("api").map(({ id }) => id)]).toEqual(["ab", ["new"]]);
    await second.close();
    expect(JSON.parse(readFileSync(cacheFile, "utf8"))).toEqual({
      registry: "/services",
      znodes: ["api/new", "web/a", "web/b"].map((name) => ({
        path: `/services/${name}`,
        data: expect.any(String),
      })),
    });
    await using third = await open();
    expect(idsOf(third)).toBe("");
  });
});
