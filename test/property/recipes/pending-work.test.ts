import { expect } from "vitest";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { faultAt, type Process, scenario, within } from "../../support/recipes/scenario.ts";

const PATH = "/recipe";

/** Takes a second for each value. */
const slowSchema = ({ sleep }: Process) => ({
  schema: {
    "~standard": { version: 1 as const, validate: (value: unknown) => sleep(1000).then(() => ({ value })) },
  },
});

scenario("a configuration settles only when its schema has validated the last change", async (a, b) => {
  await b.zk.putJson(PATH, "first");
  const config = await a.recipes.liveConfig(a.zk, PATH, slowSchema(a));
  await b.zk.putJson(PATH, "second");
  await a.sleep(100);
  await config.settled();
  expect(config.value).toBe("second");
});

scenario("a cache that is closed while its schema validates does not change afterwards", async (a, b) => {
  await b.zk.putJson(PATH, "first");
  const cache = await new a.recipes.TreeCache(a.zk, PATH, slowSchema(a)).start();
  await b.zk.putJson(PATH, "second");
  await a.sleep(100);
  await cache.close();
  await a.sleep(2000);
  expect(cache.get()).toMatchObject({ value: "first" });
});

scenario("the time limit of a completed job does not abort its signal", async (a) => {
  const queue = new a.recipes.WorkerQueue(a.zk, PATH);
  const signals: AbortSignal[] = [];
  queue.work((_value, { signal }) => signals.push(signal), { timeoutMs: 1000 });
  await queue.put("job");
  await a.sleep(2000);
  expect(signals.map(({ reason }) => reason?.name)).toEqual([undefined]);
});

scenario("a job that fails during a stop does not delay it by its backoff", async (a) => {
  const queue = new a.recipes.WorkerQueue(a.zk, PATH);
  const fail = () => a.sleep(1000).then(() => Promise.reject(new Error("failed")));
  const worker = queue.work(fail, { backoff: { initialMs: 60_000 } });
  await queue.put("job");
  await a.sleep(500);
  expect(await within(a, 1000, worker.stop())).toBe("ok");
});

const SERVICE = { name: "api", id: "one", address: "api.test", port: 1 };

scenario("a registration that is validated during a close is rejected, and creates nothing", async (a, b) => {
  const discovery = new a.recipes.ServiceDiscovery(a.zk, PATH, slowSchema(a));
  const result = within(a, 5000, discovery.register({ ...SERVICE, payload: 1 }));
  await discovery.close();
  expect(await result).toBe("ClosedError not-applied");
  await a.sleep(5000);
  expect(await b.zk.exists(`${PATH}/api/one`)).toBeNull();
});

scenario("a registry closes only when its instances are removed", async (a, b) => {
  const discovery = new a.recipes.ServiceDiscovery(a.zk, PATH);
  await discovery.register(SERVICE);
  a.route.stalledUntilMs = a.nowMs + 500;
  const closed = discovery.close();
  expect(await within(a, 100, closed)).toBe("pending");
  await closed;
  expect(await b.zk.exists(`${PATH}/api/one`)).toBeNull();
});

scenario("a permanent instance gets its pending update before the registry has closed", async (a, b) => {
  const discovery = new a.recipes.ServiceDiscovery(a.zk, PATH, slowSchema(a));
  const registration = await discovery.register({ ...SERVICE, serviceType: "PERMANENT", payload: 1 });
  const result = within(a, 5000, registration.update({ port: 2 }));
  await discovery.close();
  await a.zk.close();
  expect(await result).toBe("ok");
  expect(Buffer.from((await b.zk.get(`${PATH}/api/one`)).data!).toString()).toContain('"port":2');
});

scenario("closing a client ends the delay before a retry", async (a) => {
  await a.zk.exists("/");
  faultAt(a, [OpCode.getData], "loseRequest", 100);
  const result = within(
    a,
    10_000,
    a.zk.get("/", { retry: { initialMs: 60_000, maxMs: 60_000 }, deadlineMs: 100_000 }),
  );
  expect(await within(a, 5000, result)).toBe("pending");
  await a.zk.close();
  expect(await result).toMatch(/Error/);
});
