import { expect, test } from "vitest";
import { ServiceDiscovery } from "../../../src/recipes/index.ts";
import { actionWorld } from "../../support/clients/action-world.ts";

const world = actionWorld();

/** Registers an instance whose predecessor, with another port, has been disabled. */
async function restarted(serviceType: "STATIC" | "PERMANENT" | "DYNAMIC", enabled?: boolean) {
  const root = await world.plant("/web");
  const path = `${root}/web/one`;
  const service = { name: "web", id: "one", address: "10.0.0.1", port: 80, serviceType };
  const data = JSON.stringify({ ...service, port: 79, registrationTimeUTC: 1, enabled: false });
  await world.ann.create(path, { data, mode: serviceType === "DYNAMIC" ? "ephemeral" : "persistent" });
  const warnings: string[] = [];
  const discovery = new ServiceDiscovery(world.zk, root, {
    onWarning: ({ message }) => warnings.push(message),
  });
  const registration = await discovery.register({ ...service, enabled }, { onForeign: "replace" });
  const stored = async () => (await world.zk.getJson<{ port: number; enabled?: boolean }>(path)).value;
  return { registration, stored, warnings, [Symbol.asyncDispose]: () => discovery.close() };
}

test.each(["STATIC", "PERMANENT"] as const)(
  "a %s instance stays disabled until it is enabled",
  async (type) => {
    await using instance = await restarted(type);
    expect(await instance.stored()).toMatchObject({ port: 80, enabled: false });
    expect(instance.warnings).toEqual([expect.stringContaining("enabled: true")]);
    await instance.registration.update({ port: 81 });
    expect(await instance.stored()).toMatchObject({ port: 81, enabled: false });
    await instance.registration.update({ enabled: true });
    expect((await instance.stored()).enabled).not.toBe(false);
  },
);

test.each([
  ["PERMANENT", true],
  ["DYNAMIC", undefined],
] as const)("a %s instance that is registered with enabled: %s is enabled", async (type, enabled) => {
  await using instance = await restarted(type, enabled);
  expect((await instance.stored()).enabled).not.toBe(false);
  expect(instance.warnings).toEqual([]);
});
