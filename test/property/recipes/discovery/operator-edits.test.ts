// An operator edits the znode of a registered instance.
import { expect } from "vitest";
import { SET_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { faultAt, offline, type Process, scenario, UPDATE } from "../../../support/recipes/scenario.ts";

const ZNODE = "/services/web/1";
const WEB = { name: "web", id: "1", address: "host", payload: { load: 0 } };

const edit = ({ zk }: Process, fields: object) =>
  zk.updateJson<object>(ZNODE, (all) => ({ ...all, ...fields }));
const stored = async (b: Process) => b.recipes.parseInstance((await b.zk.getText(ZNODE)).value);

for (const serviceType of ["DYNAMIC", "STATIC"] as const) {
  const register = ({ recipes, zk, onError }: Process) =>
    new recipes.ServiceDiscovery(zk, "/services", { onError, onWarning: onError }).register({
      ...WEB,
      serviceType,
    });

  scenario(`a disabled ${serviceType} instance stays so until the program enables it`, async (a, b) => {
    const registration = await register(a);
    await edit(b, { enabled: false });
    await registration.update({ payload: { load: 1 } });
    await registration.update({ ...registration.instance, port: 80 });
    expect(await stored(b)).toMatchObject({ enabled: false, payload: { load: 1 }, port: 80 });
    await registration.update({ enabled: true });
    expect([(await stored(b)).enabled, a.reports]).toEqual([true, []]);
  });

  scenario(`an edit just before the write of a ${serviceType} instance is kept`, async (a, b) => {
    const registration = await register(a);
    beforeCall(a.zk, SET_IF_UNCHANGED, ZNODE, () => edit(b, { enabled: false }));
    await registration.update({ port: 80 });
    expect(await stored(b)).toMatchObject({ enabled: false, port: 80 });
  });

  for (const fault of ["loseRequest", "loseReply"] as const)
    scenario(`the repeated update of a ${serviceType} instance keeps an edit (${fault})`, async (a, b) => {
      const registration = await register(a);
      faultAt(a, UPDATE, fault, 1000);
      const updated = registration.update({ port: 80 });
      await b.sleep(500);
      await edit(b, { enabled: false });
      await updated;
      expect(await stored(b)).toMatchObject({ enabled: false, port: 80 });
    });

  for (const isEnabledAgain of [false, true])
    scenario(`a ${serviceType} instance returns as it was last seen (${isEnabledAgain})`, async (a, b) => {
      await register(a);
      for (const enabled of [false, isEnabledAgain]) await edit(b, { enabled }).then(() => b.sleep(100));
      await offline(a, 40_000);
      await b.zk.delete(ZNODE);
      await b.sleep(60_000);
      expect((await stored(b)).enabled).toBe(isEnabledAgain);
    });

  scenario(
    `of another ${serviceType} instance in its znode, a registration keeps only enabled`,
    async (a, b) => {
      const registration = await register(a);
      await b.zk.putJson(ZNODE, { name: "web", id: "1", address: "other", enabled: false });
      await registration.update({ port: 80 });
      await b.zk.set(ZNODE, "{");
      await registration.update({ sslPort: 443 });
      expect(await stored(b)).toMatchObject({ address: "host", enabled: false, port: 80, sslPort: 443 });
    },
  );
}

scenario("an update of the payload keeps the status that was set for Spring", async (a, b) => {
  const services = await new a.recipes.ServiceDiscovery(a.zk, "/services").start();
  const registration = await services.register(WEB);
  await edit(b, { payload: { load: 0, metadata: { instance_status: "OUT_OF_SERVICE" } } });
  await registration.update({ payload: { load: 1 } });
  await services.settled();
  expect(services.instances("web")).toMatchObject([{ enabled: false, payload: { load: 1 } }]);
});
