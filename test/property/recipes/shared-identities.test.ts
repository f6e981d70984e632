// Identities that belong to no session. The contract test has the others.
import { expect } from "vitest";
import { CREATE, faultAt, type Process, resultOf, scenario, UPDATE } from "../../support/recipes/scenario.ts";

const PATH = "/recipe";
const REPORT = [
  expect.objectContaining({ message: expect.stringContaining("another participant also uses") }),
];

scenario("a lease reports another process with its holder once, but not its predecessor", async (a, b) => {
  const leaseOf = ({ recipes, zk }: Process) =>
    new recipes.Lease(zk, PATH, { holder: "h", durationMs: 60_000 });
  const first = leaseOf(a);
  const second = leaseOf(b);
  await first.obtain();
  faultAt(a, UPDATE, "loseReply", 100);
  for (const lease of [first, first, second, second]) await lease.obtain();
  expect([a.route.onRequest, a.reports, b.reports]).toEqual([undefined, [], []]);
  for (const lease of [first, second, first]) await lease.obtain();
  expect([a.reports, b.reports]).toEqual([REPORT, REPORT]);
});

for (const serviceType of ["STATIC", "PERMANENT"] as const)
  scenario(`a ${serviceType} registration reports another process with its id`, async (a, b) => {
    const register = ({ recipes, zk, id }: Process) =>
      new recipes.ServiceDiscovery(zk, PATH).register({ name: "web", id: "1", address: id, serviceType });
    const first = await register(a);
    faultAt(a, UPDATE, "loseRequest", 100);
    await first.update({ port: 1 });
    faultAt(a, UPDATE, "loseReply", 100);
    await first.update({ port: 2 });
    await a.sleep(100);
    expect(a.reports).toEqual([]);
    await register(b);
    await a.sleep(100);
    expect([a.reports, b.reports]).toEqual([REPORT, []]);
  });

const register = ({ recipes, zk, id }: Process) =>
  new recipes.ServiceDiscovery(zk, PATH).register({
    name: "web",
    id: "1",
    address: id,
    serviceType: "STATIC",
  });
const reportsOf = (...all: Process[]) => all.flatMap(({ reports }) => reports.map(String)).join();

scenario("a STATIC twin is reported after an update that was lost", async (a, b) => {
  const first = await register(a);
  faultAt(a, UPDATE, "loseRequest", 500);
  expect(await resultOf(first.update({ port: 1 }, { deadlineMs: 100 }))).not.toBe("ok");
  await a.sleep(10_000);
  await register(b);
  await a.sleep(1000);
  expect(reportsOf(a, b)).toContain("another participant");
});

scenario("a STATIC twin is reported if it writes between our create and our read", async (a, b) => {
  await b.zk.ensurePath(`${PATH}/web`);
  let hasCreated = false;
  a.route.onRequest = (frame) => {
    if (hasCreated) {
      a.route.onRequest = undefined;
      a.route.stalledUntilMs = a.nowMs + 50;
      void register(b);
    }
    hasCreated = CREATE.includes(frame.readInt32BE(4));
    return undefined;
  };
  await register(a);
  await a.sleep(1000);
  expect(reportsOf(a, b)).toContain("another participant");
});
