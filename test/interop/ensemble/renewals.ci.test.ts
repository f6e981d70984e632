import { join } from "node:path";
import { expect, it } from "vitest";
import { buildProduct, productOf } from "../../../reliability/drills/products.ts";
import { connect, op } from "../../../src/client/index.ts";
import { EnsembleProcesses, type MemberOptions } from "../../support/ensemble/ensemble.ts";
import { until } from "../../support/until.ts";
import { APACHE_MATRIX } from "../support/suite.ts";
import { untilLogsAreEqual } from "./equal-logs.ts";

/** The last release whose leader does not take a sync for a renewal. */
const RELEASE_0_11 = "b19d27691";
const RENEWALS = 20;

/** One connection stays open while the leadership passes from this release to `other`, with a renewal pending. */
async function expectRenewalsLoggedUnder(other: MemberOptions): Promise<void> {
  // The followers must wait for the paused leader until it is killed.
  const config = { syncLimit: 120 };
  await using ensemble = await EnsembleProcesses.start(
    { members: ["menagerie", other, "menagerie"], config },
    3,
  );
  const near = ensemble.member(1);
  await using zk = await connect(near.address, { sessionTimeoutMs: 60_000, retry: false });
  const renew = () => zk.multi([op.check("/")], { deadlineMs: Infinity });
  async function txnsOfRenewals(): Promise<bigint> {
    const before = await near.zxid();
    for (let left = RENEWALS; left > 0; left--) await renew();
    return (await near.zxid()) - before;
  }
  await zk.create("/held", { mode: "ephemeral" });
  expect(await txnsOfRenewals()).toBe(0n);

  await untilLogsAreEqual(ensemble);
  ensemble.member(3).pause();
  const pending = renew();
  await until(
    "the renewal is pending",
    async () => (await near.monitored("zk_outstanding_requests")) === "1",
    30_000,
  );
  await ensemble.kill(3);
  await pending;
  expect((await ensemble.leader()).sid).toBe(2);
  // The pending renewal is the only txn of the new epoch. A reconnect would have added one.
  expect(BigInt.asUintN(32, await near.zxid())).toBe(1n);
  expect(await txnsOfRenewals()).toBe(BigInt(RENEWALS));
}

it.each(APACHE_MATRIX)("renewals are logged once %s leads, including the pending one", (kind) =>
  expectRenewalsLoggedUnder({ kind }),
);

it("renewals are logged once 0.11.0 leads, including the pending one", () => {
  buildProduct(RELEASE_0_11);
  const program = join(productOf(RELEASE_0_11).checkout!, "dist/bin/zk-server.js");
  const command = (configFile: string) => [process.execPath, program, "start-foreground", configFile];
  return expectRenewalsLoggedUnder({ kind: "menagerie", command });
});
