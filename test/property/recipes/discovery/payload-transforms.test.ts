// A lookup returns the schema's output, whereas a registration takes its input.
import { expect } from "vitest";
import { z } from "zod";
import { type Process, scenario } from "../../../support/recipes/scenario.ts";

const schema = z.object({
  limits: z.object({ timeout: z.number().transform((seconds) => seconds * 1000) }),
  zone: z.string().trim().default("a"),
  load: z.number(),
});

async function registered({ recipes, zk }: Process) {
  const services = await new recipes.ServiceDiscovery(zk, "/services", { schema }).start();
  const payload = { limits: { timeout: 5 }, zone: " b ", load: 0 };
  const registration = await services.register({ name: "web", id: "1", address: "web-1", payload });
  await services.settled();
  const stored = async () => (await zk.getJson<{ payload: unknown }>("/services/web/1")).value.payload;
  return { registration, found: services.instances("web")[0]!, payload, stored };
}

scenario("an update refuses a payload from a lookup that would be transformed again", async (a) => {
  const { registration, found, payload, stored } = await registered(a);
  for (const changes of [{ ...found, port: 80 }, { payload: { ...found.payload, load: 1 } }])
    await expect(registration.update(changes)).rejects.toThrow(/"limits.timeout".* registration.instance/);
  expect(await stored()).toEqual(payload);
});

scenario("an update accepts the schema's input, and output that a second pass leaves alone", async (a) => {
  const { registration, found, payload, stored } = await registered(a);
  await registration.update({ payload: { ...payload, load: 1 } });
  await registration.update({ payload: { ...found.payload, limits: { timeout: 6 } } });
  expect(await stored()).toEqual({ limits: { timeout: 6 }, zone: "b", load: 0 });
});
