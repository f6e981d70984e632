import { expect, test } from "vitest";
import { startTestServer } from "../../../src/testing/index.ts";

test("large replies that fill the socket arrive intact while their buffers are reused", async () => {
  await using server = await startTestServer();
  const clients = await Promise.all([0, 1, 2].map(() => server.connect()));
  const values = clients.map((_, at) => Buffer.alloc(1_000_000, at + 1));
  for (const [at, data] of values.entries()) await clients[0]!.create(`/${at}`, { data });
  const reads = clients.flatMap((zk) => Array.from({ length: 30 }, (_, i) => zk.get(`/${i % 3}`)));
  const replies = await Promise.all(reads);
  expect(replies.filter(({ data }, i) => !values[i % 3]!.equals(data!))).toHaveLength(0);
});
