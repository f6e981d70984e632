import { describe, expect, onTestFinished, test, vi } from "vitest";
import { AbortedError } from "../../../../src/client/errors.ts";
import { DubboRegistry } from "../../../../src/recipes/discovery/dubbo-registry.ts";
import { Registry } from "../../../../src/recipes/discovery/registry.ts";
import { RegistryFile } from "../../../../src/recipes/discovery/registry-file.ts";
import {
  ServiceDiscovery,
  type ServiceDiscoveryOptions,
} from "../../../../src/recipes/discovery/service-discovery.ts";
import { completed, parseInstance } from "../../../../src/recipes/discovery/service-instance.ts";
import { jsonCodec } from "../../../../src/recipes/shared/codecs.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { directoryWith, filesIn } from "../../../support/cli/directories.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { znodeAt } from "../../../support/clients/replies.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { advance } from "../../../support/recipes/instant-server.ts";
import { delayNext, deny, observedServer } from "../../../support/recipes/instant-steps.ts";

const WEB = { name: "web", id: "a", address: "host" };

async function start(options: ServiceDiscoveryOptions = {}) {
  const world = await observedServer();
  return {
    ...world,
    services: await new ServiceDiscovery(world.zk, "/s", { ...world.reports, ...options }).start(),
  };
}

test("fields can be 0, false or null", async () => {
  const { services } = await start();
  const fields = { port: 0, sslPort: 0, payload: false, registrationTimeUTC: 0, enabled: false };
  const registration = await services.register({ ...WEB, ...fields });
  await advance();
  expect(services.instances("web")).toMatchObject([fields]);
  await registration.update({ port: null, payload: null, sslPort: undefined });
  await advance();
  expect(services.instances("web")).toMatchObject([{ ...fields, port: null, payload: null }]);
  expect(() => parseInstance("null")).toThrow("needs the string fields");
});

test.each([
  ["DYNAMIC", false, 0],
  ["STATIC", true, 0],
  ["PERMANENT", true, 1],
] as const)("a %s instance is persistent: %s", async (serviceType, isPersistent, left) => {
  const { services, other, paths } = await start();
  await services.register({ ...WEB, serviceType });
  expect((await other.exists("/s/web/a"))!.ephemeralOwner.isZero()).toBe(isPersistent);
  await services.close();
  expect(await paths("/s/web")).toHaveLength(left);
});

test("a sequential instance cannot be registered", async () => {
  await expect(
    (await start()).services.register({ ...WEB, serviceType: "DYNAMIC_SEQUENTIAL" }),
  ).rejects.toThrow("not registered");
});

test("the close waits for an unregistration that is under way", async () => {
  const { services, zk } = await start();
  const registration = await services.register(WEB);
  const proceed = delayNext(zk, "delete");
  void registration.unregister();
  expect(await hasSettled(services.close())).toBe(false);
  await proceed();
});

test.each([{}, { codec: jsonCodec() }])(
  "only valid data at the level of instances is listed (%j)",
  async (options) => {
    const { services, other } = await start(options);
    for (const path of ["/s/web", "/s/web/a"]) await other.createAll(path, { data: JSON.stringify(WEB) });
    await advance();
    expect([services.names(), services.pick("web")?.id]).toEqual([["web"], "a"]);
    await other.set("/s/web/a", "{");
    await advance();
    expect(services.instances("web")).toEqual([]);
    await other.deleteAll("/s/web");
    await advance();
    expect(services.names()).toEqual([]);
  },
);

describe("a registry with the instances a, b and c", () => {
  test.each([
    ["ab", 1, 1, "abc"],
    ["ab", 5000, 999, "c"],
    ["ab", 5000, 1000, "ac"],
    ["ab", 5000, 5000, "abc"],
    ["abc", 5000, 0, "abc"],
  ])(
    "after errors of %s, with downMs: %i, picks after %i ms from %s",
    async (failed, downMs, ms, expected) => {
      const { services } = await start({ downMs });
      for (const id of "abcx") await services.register({ ...WEB, id });
      await advance();
      for (const id of failed) services.noteError(services.instances("web").find((each) => each.id === id)!);
      await advance(ms);
      const picks = Array.from(
        { length: 6 },
        () => services.pick("web", { filter: ({ id }) => id !== "x" })?.id,
      );
      expect([...new Set(picks)].sort().join("")).toBe(expected);
    },
  );
});

describe("the cache file", () => {
  async function stored() {
    const world = await observedServer();
    const znodes = [
      { path: "/s/web/0", data: "{" },
      ...[..."ab"].map((id) => ({ path: `/s/web/${id}`, data: JSON.stringify({ ...WEB, id }) })),
    ];
    const cacheFile = `${directoryWith({ file: JSON.stringify({ registry: "/s", znodes }) })}/file`;
    const services = new ServiceDiscovery(world.zk, "/s", {
      cacheFile,
      whenEmpty: "last-known",
      ...world.reports,
    });
    onTestFinished(() => services.close());
    // The invalid entry is reported once the file has been read.
    const isRead = new Promise((resolve) => world.reports.onError.mockImplementation(resolve));
    return { ...world, services, isRead, cacheFile };
  }

  test("is used while the servers deny the registry, which is no sign of an empty service", async () => {
    const { zk, services, isRead, reports } = await stored();
    deny(zk, "get", /./);
    const started = services.start();
    await Promise.race([isRead, started]);
    await Promise.all([advance(2000), started]);
    const picked = services.pick("web");
    await advance();
    expect([services.instanceSource, picked?.id, reports.onWarning.mock.calls]).toEqual(["file", "a", []]);
  });

  test("does not turn an abort into a start", async () => {
    await expect((await stored()).services.start({ signal: AbortSignal.abort() })).rejects.toThrow(
      AbortedError,
    );
  });

  test("stands in for a disabled instance, but does not enable it", async () => {
    const { services, other } = await stored();
    await other.createAll("/s/web/a", { data: JSON.stringify({ ...WEB, enabled: false }) });
    await services.start();
    expect(services.instances("web").map(({ enabled }) => enabled)).toEqual([false, true]);
  });

  test("is written after each change, at the path that it had at first", async () => {
    const [directory, stop] = [directoryWith(), new AbortController()];
    const registry = new Registry({ downMs: 0, keepsLastKnown: false });
    const cwd = vi.spyOn(process, "cwd").mockReturnValue(directory);
    const file = new RegistryFile("cache", "/s", registry, { client: idleClient() });
    cwd.mockRestore();
    const [deadline, counts] = [new Deadline("saving", { signal: stop.signal }), [] as number[]];
    vi.spyOn(deadline, "pause").mockImplementation(async () => {
      if (counts.push(JSON.parse(filesIn(directory).cache!).znodes.length) === 3) return stop.abort();
      registry.apply({ type: "added", node: znodeAt(`/s/web/${counts.length}`) }, completed(WEB, 0));
    });
    await expect(file.keepCurrent(deadline)).rejects.toThrow(AbortedError);
    expect(counts).toEqual([0, 1, 2]);
  });
});

test("a Dubbo URL keeps all its characters", async () => {
  const registry = new DubboRegistry((await observedServer()).zk);
  const url = "dubbo://host/a?owner=张三&sum=1+1&path=%2F";
  await registry.register("group/a", "providers", url);
  expect((await registry.follow("group/a", "providers")).urls()).toEqual([url]);
});

test("a nested interface and a space are spelt as Dubbo spells them", async () => {
  const { zk, paths } = await observedServer();
  const registry = new DubboRegistry(zk);
  await zk.createAll("/dubbo/demo.Outer%24Inner/providers/dubbo%3A%2F%2Fa%3Fowner%3Dx+y%2Bz");
  await registry.register("demo.Outer$Inner", "providers", "dubbo://b");
  expect(await paths("/dubbo")).toEqual(["/dubbo/demo.Outer%24Inner"]);
  for (const service of ["demo.Outer$Inner", "demo.Outer%24Inner"])
    expect((await registry.follow(service, "providers")).urls()).toEqual([
      "dubbo://a?owner=x y+z",
      "dubbo://b",
    ]);
});
