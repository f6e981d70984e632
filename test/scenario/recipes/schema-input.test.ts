import { expect, expectTypeOf, it } from "vitest";
import { z } from "zod";
import {
  LockingQueue,
  PriorityQueue,
  Queue,
  ServiceDiscovery,
  SharedValue,
  WorkerQueue,
} from "../../../src/recipes/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";

const schema = z.object({
  to: z.string().transform((text) => text.split(",")),
  copies: z.number().default(1),
});
const input = { to: "a,b" };
const output = { to: ["a", "b"], copies: 1 };

it("recipes write a schema's input and read its output", async () => {
  await using server = await startTestServer();
  const zk = await server.connect();
  const jobs = new WorkerQueue(zk, "/jobs", { schema });
  const fifo = new Queue(zk, "/fifo", { schema });
  const ranked = new PriorityQueue(zk, "/ranked", { schema });
  const locking = new LockingQueue(zk, "/locking", { schema });
  const shared = new SharedValue(zk, "/shared", input, { schema });
  await using services = new ServiceDiscovery(zk, "/services", { schema });
  await Promise.all([jobs.put(input), fifo.put(input), ranked.put(input, 1), locking.put(input)]);
  await services.register({ name: "mail", id: "1", address: "a", port: 1, payload: input });
  await services.start();
  const values = [
    await new Promise<typeof output>((resolve) => jobs.work(resolve)),
    await fifo.take(),
    await ranked.take(),
    (await locking.take()).value,
    (await shared.get()).value,
    (await shared.set(input)).value,
    (await shared.update(({ to }) => ({ to: to.join() }))).after.value,
    services.pick("mail")!.payload,
  ];
  expectTypeOf(values).toEqualTypeOf<(typeof output)[]>();
  expect(values).toEqual(Array(8).fill(output));
  // The output of this schema is not valid input.
  await expect(jobs.put(output)).rejects.toMatchObject({ name: "InvalidDataError" });
});

it("a program may name only the output type, and write output whose JSON is valid input", async () => {
  await using server = await startTestServer();
  const zk = await server.connect();
  const dates = { schema: z.string().transform((text) => new Date(text)) };
  const inferred = new Queue(zk, "/dates", dates);
  await inferred.put(new Date(1));
  const named: Queue<Date> = new Queue<Date>(zk, "/dates", dates);
  const jobs = new WorkerQueue(zk, "/jobs", dates);
  const locking = new LockingQueue(zk, "/locking", dates);
  const shared = new SharedValue(zk, "/shared", new Date(1), dates);
  const services = new ServiceDiscovery(zk, "/services", dates);
  jobs satisfies WorkerQueue<Date, string>;
  locking satisfies LockingQueue<Date, string>;
  shared satisfies SharedValue<Date, string>;
  services satisfies ServiceDiscovery<Date, string>;
  expect(await named.take()).toEqual(new Date(1));
});
