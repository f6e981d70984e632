import { afterAll, beforeAll, expect, test } from "vitest";
import { sendHistoryQuery } from "../../../../src/client/feed/send-history-query.ts";
import { type Client, OPEN_ACL, op, parseAcl } from "../../../../src/client/index.ts";
import { startTestServer, type TestServer } from "../../../../src/testing/index.ts";
import { collect } from "../../../support/clients/action-world.ts";

const CLOSED = parseAcl("world:anyone:cdwa");
let server: TestServer;
let zk: Client;

beforeAll(async () => {
  server = await startTestServer({ storage: "disk", settings: { preAllocSize: "64" } });
  zk = await server.connect();
});
afterAll(() => server.close());

test.each([
  { name: "never", first: OPEN_ACL, later: OPEN_ACL, now: OPEN_ACL, isListed: true },
  { name: "then", first: CLOSED, later: OPEN_ACL, now: OPEN_ACL, isListed: false },
  { name: "later", first: OPEN_ACL, later: CLOSED, now: OPEN_ACL, isListed: false },
  { name: "now", first: OPEN_ACL, later: OPEN_ACL, now: CLOSED, isListed: false },
])(
  "a change below an ancestor that is unreadable $name is listed: $isListed",
  async ({ name, first, later, now, isListed }) => {
    const top = `/${name}`;
    const [ancestor, parent, leaf] = [`${top}/a`, `${top}/a/b`, `${top}/a/b/c`];
    await zk.create(top);
    await zk.create(ancestor, { acl: first });
    await zk.create(parent);
    await zk.create(leaf);
    const to = `${zk.lastZxid}`;
    await zk.setAcl(ancestor, later);
    await zk.multi([op.delete(leaf), op.delete(parent), op.delete(ancestor)]);
    await zk.multi([op.create(ancestor, { acl: now }), op.create(parent), op.create(leaf)]);
    const lists = async (path: string) =>
      (await collect(sendHistoryQuery(zk, { queryType: "changes", path, depth: -1, to }))).some(
        (line) => line.type === "change" && line.path === leaf,
      );
    expect(await lists(top)).toBe(isListed);
    // An ancestor outside the queried subtree protects no name that the viewer does not know already.
    expect(await lists(parent)).toBe(true);
  },
);
