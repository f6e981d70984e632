import { expect, onTestFinished, test, vi } from "vitest";
import { type BackgroundWork, MemoryShortageError } from "../../../src/base/working-memory.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { MemoryArbiter } from "../../../src/server/memory/memory-arbiter.ts";
import { AS_SUPER, startWithAdmin } from "../../support/servers/admin-server.ts";

const SHORTAGE = new MemoryShortageError("It needs at least 9 MiB of memory");
const QUERY = { queryType: "state", path: "/", depth: -1 } as const;

/** A server with a megabyte of data, whose memory the test grants and takes back. */
async function start() {
  const fixture = await startWithAdmin({ "admin.httpApi": "readOnly" });
  const zk = await fixture.client();
  for (let n = 0; n < 10; n++) await zk.create(`/n${n}`, { data: Buffer.alloc(100_000, "x") });
  const open = new Set<{ evicted?: ((error: MemoryShortageError) => void) | undefined }>();
  const denied = new Set<BackgroundWork>();
  const spy = vi.spyOn(MemoryArbiter.prototype, "claim").mockImplementation((work, evicted) => {
    const claim = { evicted };
    open.add(claim);
    const grow = (): void => {
      if (denied.has(work)) throw SHORTAGE;
    };
    return { grow, release: () => void open.delete(claim) };
  });
  onTestFinished(() => spy.mockRestore());
  return { fixture, zk, open, denied };
}

async function drain(lines: AsyncIterable<unknown>): Promise<void> {
  for await (const _line of lines);
}

const BUSY = { code: "BUSY", message: expect.stringContaining(SHORTAGE.message) };

test("a history query that does not fit says what it needs", async () => {
  const { zk, open, denied } = await start();
  denied.add("history query");
  await expect(drain(sendHistoryQuery(zk, QUERY))).rejects.toMatchObject(BUSY);
  expect(open.size).toBe(0);
});

test("an evicted history query ends while its client reads nothing, and tells the client later", async () => {
  const { zk, open } = await start();
  const lines = sendHistoryQuery(zk, QUERY);
  await lines.next();
  [...open][0]!.evicted!(SHORTAGE);
  await vi.waitFor(() => expect(open.size).toBe(0), 20_000);
  await expect(drain(lines)).rejects.toMatchObject(BUSY);
});

test("a feed whose old changes do not fit gets a reset", async () => {
  const { zk, denied } = await start();
  denied.add("change feed");
  const changes = zk.changes("/", { from: (await zk.exists("/n0"))!.czxid });
  expect((await changes.next()).value).toMatchObject({
    kind: "reset",
    reason: expect.stringContaining(SHORTAGE.message),
  });
  await changes.return?.();
});

test("a restore that does not fit changes nothing", async () => {
  const { fixture, zk, open, denied } = await start();
  const body = await fixture.snapshot();
  await zk.create("/later");
  denied.add("restore");
  const response = await fixture.http("/commands/restore", { method: "POST", headers: AS_SUPER, body });
  expect([response.status, await response.text()]).toEqual([507, expect.stringContaining(SHORTAGE.message)]);
  expect(await zk.exists("/later")).not.toBeNull();
  expect(open.size).toBe(0);
});

test("a recursive read over HTTP that does not fit says what it needs", async () => {
  const { fixture, open, denied } = await start();
  denied.add("HTTP reply");
  const response = await fixture.http("/v1/znodes/?recursive");
  expect([response.status, await response.text()]).toEqual([503, expect.stringContaining(SHORTAGE.message)]);
  await vi.waitFor(() => expect(open.size).toBe(0), 20_000);
});
