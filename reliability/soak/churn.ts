import assert from "node:assert/strict";
import { type Client, op, parseAcl } from "../../src/client/index.ts";

/** The options of a visiting client. */
export const VISITOR = { sessionTimeoutMs: 10_000, afterExpiry: "end" } as const;
const ZNODES_PER_VISIT = 20;
const ignore = (): void => undefined;

/**
 * One short-lived client that leaves nothing behind. Every path, ACL and identity is new, so a table that never evicts
 * them grows. Every fourth client vanishes and lets its session expire. Returns the number of requests.
 */
export async function visit(client: Client, resident: Client, number: number): Promise<number> {
  const home = `/soak/visit-${number}`;
  const acl = parseAcl(`world:anyone:cdrwa,digest:user${number}:hash=:r`);
  try {
    const requests = [
      client.addAuth("digest", `user${number}:password`),
      client.multi([
        op.create(home, { mode: "container" }),
        op.create(`${home}/owner`, { mode: "ephemeral", acl }),
      ]),
      client.create(`${home}/ttl`, { mode: "persistent-ttl", ttlMs: 1_000 }),
      client.watch(home, { mode: "persistent-recursive" }),
      assert.rejects(client.delete(home), { code: "NOTEMPTY" }),
      resident.set("/soak", home),
      resident.get("/soak", { watch: ignore }),
      ...Array.from({ length: ZNODES_PER_VISIT }, (_, i) => useZnode(client, home, number + i)).flat(),
    ];
    return (await Promise.all(requests)).length;
  } finally {
    await client.close(number % 4 === 0 ? { session: "keep" } : {});
  }
}

function useZnode(client: Client, home: string, number: number): Promise<unknown>[] {
  const path = `${home}/n${number}`;
  const data = Buffer.alloc((number * 37) % 400, number);
  return [
    client.create(path, { mode: "ephemeral" }),
    client.exists(`${path}-never`, { watch: ignore }),
    client.set(path, data),
    client
      .get(path, { watch: ignore })
      .then((found) => assert(data.equals(found.data!), `${path} has other data`)),
    number % 2 === 0 ? client.delete(path) : client.children(home, { watch: ignore }),
  ];
}
