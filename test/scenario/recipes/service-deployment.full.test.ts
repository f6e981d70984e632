// The service of docs/guides/service.md, as real processes on the TLS ensemble that `menagerie init` writes.
import { expect, test } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { ServiceDiscovery } from "../../../src/recipes/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { eventually, ServiceTrial, statusOf } from "../../support/recipes/fleet/service-trial.ts";

async function deployment(trial: ServiceTrial): Promise<void> {
  const failures = await trial.failuresDuring(async () => {
    for (const name of ["a", "b", "c"]) {
      await trial.remove(name, "SIGTERM");
      const before = trial.stops;
      await trial.launch(name, name === "b" ? { NEVER_MOVES: "1" } : {});
      await trial.balanced();
      expect(trial.stops - before, "a join moves only the newcomer's share").toBe(16);
    }
  });
  expect(failures).toBe(0);
}

async function resets(trial: ServiceTrial): Promise<void> {
  const before = trial.stops;
  const failures = await trial.failuresDuring(async () => {
    const endReport = trial.inject("long-reports");
    await eventually("a long report", () => trial.dueTimes("long report started").length > 0);
    for (const { network } of trial.live.values()) {
      const { connections } = network;
      network.reset();
      await eventually("a new connection", () => network.connections > connections);
    }
    endReport();
    const [due] = trial.dueTimes("long report started");
    await eventually("the end of that report", () => trial.dueTimes().includes(due!));
  });
  expect([failures, trial.stops - before]).toEqual([0, 0]);
}

/** Each instance breaks off one request in a hundred, beginning with its tenth. */
async function backgroundErrors(trial: ServiceTrial): Promise<void> {
  const url = `${await trial.live.get("gateway")!.url()}/relay`;
  const endErrors = trial.inject("background-errors");
  for (let failures = 0; failures < 3;) if ((await statusOf(url)) !== 200) failures++;
  endErrors();
  // Three of four have been reported. Once their first second is over, the last must not get all traffic.
  const overAtMs = performance.now() + 1000;
  await eventually("the end of that second", () => performance.now() > overAtMs);
  const greetings: string[] = [];
  while (greetings.length < 20) greetings.push(await (await fetch(url)).text());
  for (const greeting of new Set(greetings))
    expect(greetings.filter((each) => each === greeting).length, greeting).toBeLessThanOrEqual(11);
}

async function brokenMachine(trial: ServiceTrial): Promise<void> {
  const broken = trial.live.get("a")!;
  const healthyStops = (): number => trial.stops - broken.stops;
  const before = healthyStops();
  const repair = trial.inject("broken-a");
  expect(await trial.failuresDuring(() => trial.balanced("a"))).toBe(0);
  await broken.prints(/all handlers of worker a keep failing/);
  expect(healthyStops()).toBe(before);
  repair();
  // It returns only after its quarantine.
  await trial.balanced();
}

/** First one instance and then all are cut off for longer than their sessions last. */
async function cutOffInstances(trial: ServiceTrial, zk: Client): Promise<void> {
  await using caller = await new ServiceDiscovery(zk, "/shop/services", {
    whenEmpty: "last-known",
    onWarning() {},
  }).start();
  const failures = await trial.failuresDuring(async () => {
    const { network } = trial.live.get("c")!;
    network.cutOff();
    await trial.balanced("c");
    network.heal();
    await trial.balanced();

    for (const each of trial.live.values()) each.network.cutOff();
    await eventually("the expiries", async () => (await zk.countDescendants("/shop/services/shop")) === 0);
    await caller.settled();
    const ports = new Set([1, 2, 3, 4].map(() => caller.pick("shop")?.port));
    const statuses = await Promise.all([...ports].map((port) => statusOf(`http://127.0.0.1:${port}/relay`)));
    expect(statuses).toEqual([200, 200, 200, 200]);
    for (const each of trial.live.values()) each.network.heal();
    await trial.balanced();
  });
  expect(failures).toBe(0);
}

async function killedInstance(trial: ServiceTrial): Promise<void> {
  const failures = await trial.failuresDuring(() => trial.remove("b", "SIGKILL"));
  expect(failures).toBeGreaterThan(0);
  expect(failures).toBeLessThanOrEqual(3);
}

async function killedLeader(trial: ServiceTrial, ensemble: EnsembleProcesses): Promise<void> {
  const before = trial.stops;
  const { sid } = await ensemble.leader();
  const failures = await trial.failuresDuring(() =>
    ensemble.kill(sid).then(() => ensemble.leaderOtherThan(sid)),
  );
  expect([failures, trial.stops - before]).toEqual([0, 0]);
}

test("the guide's service survives a deployment, partial failures, kills and an outage", async () => {
  await using ensemble = await EnsembleProcesses.start("init");
  const zk = ensemble.production.client;
  await zk.putJson("/shop/config", {});
  const trial = await ServiceTrial.prepare(ensemble);

  // It has no cache files yet, so it keeps waiting, and must say why.
  const withoutTls = await trial.launch("plain", { ZOOKEEPER_CERTS: "" });
  trial.live.delete("plain");
  for (const name of ["a", "b", "c", "gateway"]) await trial.launch(name);
  await trial.balanced();

  await deployment(trial);
  await withoutTls.prints(/"level":40.*TLS/);
  await withoutTls.end("SIGKILL");
  await resets(trial);
  await brokenMachine(trial);
  await cutOffInstances(trial, zk);
  await killedInstance(trial);
  await killedLeader(trial, ensemble);

  await zk.putJson("/shop/config", { greeting: "Welcome" });
  const greets = (url: string) =>
    eventually("the new greeting", async () => (await (await fetch(url)).text()).startsWith("Welcome"));
  for (const instance of trial.live.values()) await greets(`${await instance.url()}/hello`);
  await trial.launch("b");
  await trial.balanced();
  await backgroundErrors(trial);

  await ensemble.kill(1, 2, 3);
  await greets(`${await (await trial.launch("late")).url()}/relay`);
  const exits = await Promise.all([...trial.live.values()].map((instance) => instance.end("SIGTERM")));
  expect(exits).toEqual([0, 0, 0, 0, 0]);
  trial.expectNoOverlap();
}, 900_000);
