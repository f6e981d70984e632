import { describe, expect } from "vitest";
import { disconnect, scenario } from "../../../support/recipes/fleet/virtual-world.ts";

describe("ServiceDiscovery", () => {
  scenario("picks begin in the order of the ids, and results may be modified", async (world) => {
    const services = await world.registry();
    services.instances("web")[0]!.payload.pop();
    const picks = Array.from({ length: 4 }, () => services.pick("web"));
    expect(picks.map((each) => `${each!.id}${each!.payload.pop()}`)).toEqual(["ax", "bx", "cx", "ax"]);
  });

  scenario("a registration after close lasts until the next close", async (world) => {
    const { zk } = world.observer;
    const services = await world.registry();
    await services.close();
    const registration = await services.register({ name: "web", id: "d", address: "d", payload: [] });
    await registration.update({ port: 81 });
    expect((await zk.getText("/services/web/d")).value).toContain('"port":81');
    await services.close();
    expect(await zk.exists("/services/web/d")).toBeNull();
  });

  scenario("a dead instance is avoided although the healthy ones have failed too", async (world) => {
    const services = await world.registry();
    for (const instance of services.instances("web")) services.noteError(instance);
    const picks = Array.from({ length: 9 }, () => {
      const instance = services.pick("web")!;
      if (instance.id === "a") services.noteError(instance);
      return instance.id;
    });
    expect(picks.join("")).toBe("abcbcbcbc");
  });

  scenario("a shutdown during a short outage removes a STATIC instance", async (world) => {
    const machine = world.machine();
    const services = new machine.recipes.ServiceDiscovery(machine.zk, "/services");
    await services.register({ name: "web", id: "a", address: "a", serviceType: "STATIC" });
    disconnect(machine, 8000);
    await machine.sleep(100);
    await services.close();
    await machine.zk.close();
    expect(await world.observer.zk.exists("/services/web/a")).toBeNull();
  });
});
