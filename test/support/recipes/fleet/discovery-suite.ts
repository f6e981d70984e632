import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { ServiceDiscovery, type ServiceDiscoveryOptions } from "../../../../src/recipes/index.ts";
import { Fleet, soon } from "./fleet.ts";

const schema = z.object({ zone: z.string() });
type Payload = z.infer<typeof schema>;

const web = (id: string, zone = "east") => ({ name: "web", id, address: id, payload: { zone } });

function temporaryFile(): string {
  const directory = mkdtempSync(join(tmpdir(), "menagerie-registry-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return join(directory, "services.json");
}

async function open(fleet: Fleet, options: ServiceDiscoveryOptions<Payload> = {}) {
  const machine = await fleet.machine();
  const services = new ServiceDiscovery(machine.zk, fleet.path, {
    schema,
    onError: fleet.onError,
    onWarning: fleet.onWarning,
    ...options,
  });
  const picks = (length: number): string =>
    Array.from({ length }, () => services.pick("web")?.id)
      .sort()
      .join("");
  return { ...machine, services, picks };
}

export function discoverySuite(address: () => string): void {
  test("pick avoids a failed instance until it is replaced, unless all have failed", async () => {
    const { services, picks } = await open(new Fleet(address()), { downMs: Number.POSITIVE_INFINITY });
    const a = await services.register(web("a"));
    const b = await services.register(web("b"));
    await services.start();
    const failed = a.instance;
    services.noteError(failed);
    expect(picks(4)).toBe("bbbb");
    services.noteError(b.instance);
    expect(picks(4)).toBe("aabb");
    await a.update({ port: 81 });
    await soon("the new port", () => services.instances("web")[0]?.port === 81);
    services.noteError(failed);
    expect(picks(4)).toBe("aaaa");
  });

  test("a failed instance is tried again after downMs", async () => {
    const { services, picks } = await open(new Fleet(address()), { downMs: 1 });
    for (const id of "ab") await services.register(web(id));
    (await services.start()).noteError(services.pick("web")!);
    await expect.poll(() => picks(2)).toBe("ab");
  });

  test("alternating filters are fair, and disabled instances are skipped", async () => {
    const { services } = await open(new Fleet(address()));
    for (const id of "abcd") await services.register(web(id, id < "c" ? "east" : "west"));
    await services.register({ ...web("e"), enabled: false });
    const payload = { zone: "east", metadata: { instance_status: "OUT_OF_SERVICE" } };
    await services.register({ ...web("f"), payload });
    await services.start();
    const pickIn = (zone: string) =>
      services.pick("web", { filter: (each) => each.payload.zone === zone })?.id;
    expect(
      [1, 2, 3, 4]
        .flatMap(() => [pickIn("east"), pickIn("west")])
        .sort()
        .join(""),
    ).toBe("aabbccdd");
    expect(pickIn("north")).toBeUndefined();
  });

  test("a start during an outage uses the cache file, and its events lead to the servers' state", async () => {
    const fleet = new Fleet(address());
    const cacheFile = temporaryFile();
    const provider = await open(fleet);
    const earlier = await open(fleet, { cacheFile });
    await earlier.services.start();
    const a = await provider.services.register(web("a"));
    const b = await provider.services.register(web("b"));
    await soon("both are listed", () => earlier.picks(2) === "ab");
    await earlier.services.close();
    await a.unregister();
    await b.update({ payload: { zone: "west" } });
    const { services, picks, proxy, disconnect } = await open(fleet, { cacheFile });
    const events: string[] = [];
    services.on(
      ({ type, instance }) => instance && events.push(`${type} ${instance.id} ${instance.payload.zone}`),
    );
    await disconnect();
    await services.start({ deadlineMs: 1 });
    expect([services.instanceSource, services.names(), picks(2), fleet.errors.length]).toEqual([
      "file",
      ["web"],
      "ab",
      1,
    ]);
    proxy.heal();
    await soon("the servers are read", () => services.instanceSource === "servers");
    expect(events).toEqual(["added a east", "added b east", "changed b west", "removed a east"]);
    await services.close();
  });

  test.each(["{", "null", '{"registry":"/other","znodes":[]}'])(
    "the cache file %s is reported and ignored",
    async (text) => {
      const fleet = new Fleet(address());
      const cacheFile = temporaryFile();
      writeFileSync(cacheFile, text);
      const { services, disconnect, proxy } = await open(fleet, { cacheFile });
      await disconnect();
      await expect(services.start({ deadlineMs: 1 })).rejects.toMatchObject({ name: "DeadlineError" });
      expect(fleet.errors).toMatchObject([{ name: "InvalidDataError" }]);
      proxy.heal();
      await (await services.start()).close();
    },
  );

  test("a restart with a fixed id reports its wait, or replaces the old instance", async () => {
    const fleet = new Fleet(address());
    const old = await open(fleet);
    await old.services.register(web("a"));
    await old.disconnect();
    const { services } = await open(fleet);
    const stop = new AbortController();
    const waiting = services.register(web("a"), { signal: stop.signal });
    await soon("the report", () => fleet.warnings.length === 1);
    expect(fleet.errors).toEqual([]);
    stop.abort();
    await expect(waiting).rejects.toMatchObject({ name: "AbortError" });
    await services.register(web("a", "west"), { onForeign: "replace" });
    expect((await services.start()).pick("web")?.payload.zone).toBe("west");
    await services.register(web("a", "north"));
    await soon("the later data", () => services.pick("web")?.payload.zone === "north");
  });

  test("during an outage, rejected calls change nothing, and close finishes afterwards", async () => {
    const fleet = new Fleet(address());
    const { services, disconnect, proxy, zk } = await open(fleet);
    const registration = await services.register(web("a"));
    await disconnect();
    await expect(services.register(web("b"), { deadlineMs: 1 })).rejects.toMatchObject({
      name: "DeadlineError",
    });
    await expect(registration.update({ port: 1 }, { deadlineMs: 1 })).rejects.toMatchObject({
      name: "DeadlineError",
    });
    expect(registration.instance.port).toBeNull();
    const pending = Promise.allSettled([
      services.register(web("c")),
      registration.update({ port: 2 }),
      services.start(),
    ]);
    await services.close();
    expect(await pending).toMatchObject([
      { reason: { name: "ClosedError" } },
      { status: "fulfilled" },
      { status: "fulfilled" },
    ]);
    proxy.heal();
    await soon(
      "nothing is registered",
      async () => (await zk.exists(`${fleet.path}/web`))?.numChildren === 0,
    );
  });
}
