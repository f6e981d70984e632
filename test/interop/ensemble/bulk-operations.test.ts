import { describe, expect, it } from "vitest";
import { connect, op } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { treeErrors } from "../../support/ensemble/ensemble-verdict.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { APACHE_MATRIX } from "../support/suite.ts";
import { untilLogsAreEqual } from "./equal-logs.ts";

/** Uses the bulk calls through `member`, and returns how many txns and requests the recursive delete took. */
async function exercise(member: ServerProcess, base: string): Promise<{ txns: number; requests: number }> {
  await using zk = await connect(member.address);
  const received = async () => Number(await member.monitored("zk_packets_received"));
  // After this the client knows the operations, so that every createIfAbsent can use one.
  await zk.childrenPage("/");
  for (const path of [base, base, `${base}/gone`, `${base}/kept`]) await zk.createIfAbsent(path);
  await zk.multi(["a", "a/b", "c"].map((name) => op.create(`${base}/gone/${name}`)));
  const zxidBefore = zk.lastZxid;
  const receivedBefore = await received();
  await zk.deleteAll(`${base}/gone`);
  const requests = (await received()) - receivedBefore;
  expect((await zk.childrenWithData(base)).children.map(({ name }) => name)).toEqual(["kept"]);
  return { txns: zk.lastZxid - zxidBefore, requests };
}

describe.each(APACHE_MATRIX)("bulk operations in an ensemble with %s", (apache) => {
  it("are logged as txns that it can follow and recover, and are not sent to it when it leads", async () => {
    await using ensemble = await EnsembleProcesses.start({ members: ["menagerie", apache, "menagerie"] }, 3);
    const underOurs = await exercise(ensemble.member(1), "/under-ours");
    expect(underOurs.txns).toBe(1);
    expect(await treeErrors(ensemble)).toEqual([]);
    await untilLogsAreEqual(ensemble);
    await ensemble.kill(1, 2, 3);
    // With equal logs the higher id wins, so Apache leads with what it has recovered.
    await ensemble.startMembers(1, 2);
    expect((await ensemble.leader()).sid).toBe(2);
    // Without the bulk operation, each of the four znodes is listed.
    const underApache = await exercise(ensemble.member(1), "/under-apache");
    expect(underApache.requests).toBeGreaterThanOrEqual(underOurs.requests + 4);
    await ensemble.startMembers(3);
    expect(await treeErrors(ensemble)).toEqual([]);
    expect(ensemble.member(2).log()).not.toMatch(/digests are not matching|First digest mismatch/i);
  });
});
