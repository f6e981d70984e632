// Another client creates a znode again, with the same version, while a recipe's conditional write is on its way.
import { expect } from "vitest";
import { op, parseAcl } from "../../../src/client/index.ts";
import { faultAt, type Process, SET, scenario, UPDATE } from "../../support/recipes/scenario.ts";

const P = "/recipe";
const RECORD = `${P}/last-run`;
const WEB = { name: "web", id: "1", address: "host" };
const INSTANCE = `${P}/web/1`;

const textAt = async ({ zk }: Process, path: string) => (await zk.getText(path)).value;
const recreate = ({ zk }: Process, path: string, data: string) =>
  zk.multi([op.delete(path), op.create(path, { data })]);
const jobOf = ({ recipes, zk }: Process) => new recipes.ScheduledJob(zk, P, { onError() {} });

/** Holds back the next write of `a`, which `call` causes, until `meanwhile` has run. */
async function overtaken<T>(
  a: Process,
  call: () => Promise<T>,
  meanwhile: () => Promise<unknown>,
): Promise<T> {
  faultAt(a, [...SET, ...UPDATE], "stall", 2000);
  const result = call();
  await a.sleep(500);
  expect(a.route.onRequest, "the write has been sent").toBeUndefined();
  await meanwhile();
  return result;
}

scenario("a job does not claim a due time that the new record has", async (a, b) => {
  await jobOf(b).run(1, () => {});
  const result = await overtaken(
    a,
    () => jobOf(a).run(2, () => {}),
    async () => {
      await b.zk.deleteAll(P);
      expect((await jobOf(b).run(2, () => {})).hasRun).toBe(true);
    },
  );
  expect(result).toEqual({ hasRun: false, reason: "claimed" });
});

scenario("a job that refreshes its record keeps the claims of the new one", async (a, b) => {
  await b.zk.createAll(RECORD, { data: '{"claims":[[1,1]],"failing":["other"]}' });
  const restored = '{"claims":[[1,1],[2,2]]}';
  await overtaken(
    a,
    () => jobOf(a).run(1, () => {}),
    () => recreate(b, RECORD, restored),
  );
  expect(await textAt(b, RECORD)).toBe(restored);
});

for (const step of ["start", "end"])
  scenario(`the ${step} of a run leaves the record and the lock of a successor`, async (a, b) => {
    const stall = () => faultAt(a, step === "start" ? SET.concat(UPDATE) : UPDATE, "stall", 2000);
    // The claim is the first write, and the note of the start is the second.
    if (step === "start")
      a.route.onRequest = (frame) => void (UPDATE.includes(frame.readInt32BE(4)) && stall());
    const first = jobOf(a)
      .run(1, () => step === "end" && a.sleep(100).then(stall))
      .catch(() => {});
    await b.sleep(500);
    await b.zk.deleteAll(P);
    // The successor has claimed, and has not started yet.
    await b.zk.createAll(RECORD);
    const record = '{"claims":[[2,2]],"id":"successor"}';
    await b.zk.multi([op.set(RECORD, record), op.create(`${P}/running`, { data: "successor" })]);
    await first;
    await b.sleep(3000);
    expect([await textAt(b, RECORD), await textAt(b, `${P}/running`)]).toEqual([record, "successor"]);
  });

scenario("a pause keeps the pause of a restored queue", async (a, b) => {
  await b.zk.createAll(`${P}/taken`);
  const restored = '{"pausedBy":"operator","pausedAtMs":1}';
  await overtaken(
    a,
    () => new a.recipes.WorkerQueue(a.zk, P).pause(),
    () => recreate(b, `${P}/taken`, restored),
  );
  expect(await textAt(b, `${P}/taken`)).toBe(restored);
});

scenario("a semaphore keeps the limit of the new znode", async (a, b) => {
  const semaphore = new a.recipes.Semaphore(a.zk, P, { maxLeases: 5, layout: "kazoo" });
  const result = await overtaken(
    a,
    () => semaphore.acquire().catch((error) => error),
    () => recreate(b, P, "1"),
  );
  expect([result.name, await textAt(b, P)]).toEqual(["MisuseError", "1"]);
});

scenario("a node does not write its data to the znode of another session", async (a, b) => {
  await a.zk.create(P, { mode: "ephemeral", data: "old" });
  const node = new a.recipes.PersistentNode(a.zk, P, { data: "own", onWarning() {} });
  await overtaken(
    a,
    () => node.start({ deadlineMs: 5000 }).catch(() => {}),
    () => b.zk.multi([op.delete(P), op.create(P, { mode: "ephemeral", data: "its" })]),
  );
  expect(await textAt(b, P)).toBe("its");
});

scenario("an update keeps the edit in an instance's new znode", async (a, b) => {
  const services = new a.recipes.ServiceDiscovery(a.zk, P, { onWarning() {} });
  const registration = await services.register({ ...WEB, serviceType: "STATIC" });
  const disabled = JSON.stringify({ ...JSON.parse(await textAt(b, INSTANCE)), enabled: false });
  await overtaken(
    a,
    () => registration.update({ port: 80 }),
    () => recreate(b, INSTANCE, disabled),
  );
  expect(JSON.parse(await textAt(b, INSTANCE))).toMatchObject({ enabled: false, port: 80 });
});

scenario("an instance is updated without the permission to read it", async (a, b) => {
  const registration = await new a.recipes.ServiceDiscovery(a.zk, P).register(WEB);
  await b.zk.setAcl(INSTANCE, parseAcl("world:anyone:wa"));
  await registration.update({ port: 80 });
  await b.zk.setAcl(INSTANCE, parseAcl("world:anyone:r"));
  expect(JSON.parse(await textAt(b, INSTANCE))).toMatchObject({ port: 80 });
});
