import { expect, test, vi } from "vitest";
import { SET_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { Lease, MultiLease } from "../../../../src/recipes/locks/lease.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { advance, START_MS } from "../../../support/recipes/instant-server.ts";
import { observedServer } from "../../../support/recipes/instant-steps.ts";

const HOLDER = 'host\\"a"';
const RECORD = "/l/lease_holder";
const recordOf = (holder: string, inMs: number, version = 1) =>
  JSON.stringify({ version, holder, end: new Date(START_MS + inMs).toISOString().slice(0, 19) });

async function start() {
  const world = await observedServer();
  const options = { holder: HOLDER, durationMs: 5900, ...world.reports };
  return { ...world, options, lease: new Lease(world.zk, "/l", options) };
}

test.each([
  ["b", 0, 1, true],
  ["b", 1000, 1, false],
  [HOLDER, 9000, 1, true],
  [HOLDER, -1000, 2, false],
])(
  "a record of %s that ends in %i ms, in format %i, is replaced: %s",
  async (holder, inMs, version, isFree) => {
    const { other, lease, text } = await start();
    const data = recordOf(holder, inMs, version);
    await other.createAll(RECORD, { data });
    expect(await lease.obtain()).toBe(isFree ? START_MS + 5000 : undefined);
    expect(JSON.parse(await text(RECORD))).toEqual(JSON.parse(isFree ? recordOf(HOLDER, 5000) : data));
  },
);

test.each(["changed", "deleted"])("a renewal fails if its record is %s before the write", async (change) => {
  const { zk, other, lease } = await start();
  await lease.obtain();
  beforeCall(zk, SET_IF_UNCHANGED, "", () =>
    change === "changed" ? other.set(RECORD, recordOf("b", 9000)) : other.delete(RECORD),
  );
  expect(await lease.obtain()).toBeUndefined();
});

test("neither another holder nor a lost reply is reported as a twin", async () => {
  const { other, lease, link, reports } = await start();
  await lease.obtain();
  await other.set(RECORD, recordOf("b", 0));
  link.loseReplyOf(SET_IF_UNCHANGED);
  const renewed = lease.obtain();
  await advance();
  await link.heal();
  expect([await renewed, reports.onWarning.mock.calls]).toEqual([expect.any(Number), []]);
});

test.each([8, 40])(
  "a pool of %i takes the first free lease, prefers its own, and reports a twin once",
  async (count) => {
    const { zk, other, options } = await start();
    await other.createAll("/l/5/lease_holder", { data: recordOf(HOLDER, 9000) });
    expect((await new MultiLease(zk, "/l", { ...options, count, holder: "b" }).obtain())?.path).toBe("/l/0");
    const pool = new MultiLease(zk, "/l", { ...options, count });
    for (const _ of [1, 2, 3]) {
      expect((await pool.obtain())?.path).toBe("/l/5");
      await other.set("/l/5/lease_holder", recordOf(HOLDER, 9000));
    }
    expect(options.onWarning).toHaveBeenCalledOnce();
  },
);

test("after a lost race, a pool finds a free lease that its sample has missed", async () => {
  const { zk, other, options } = await start();
  const take = (at: number) => other.createAll(`/l/${at}/lease_holder`, { data: recordOf("b", 9000) });
  await take(1);
  beforeCall(zk, "create", "", () => take(0));
  vi.spyOn(Math, "random").mockReturnValue(0);
  expect((await new MultiLease(zk, "/l", { ...options, count: 20 }).obtain())?.path).toBe("/l/2");
});
