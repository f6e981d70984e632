import { describe, expect, it } from "vitest";
import { connect, op } from "../../../src/client/index.ts";
import { EnsembleProcesses, type ProcessMember } from "../../support/ensemble/ensemble.ts";
import { treeErrors } from "../../support/ensemble/ensemble-verdict.ts";
import { APACHE_KINDS } from "../support/suite.ts";
import { untilLogsAreEqual } from "./equal-logs.ts";

/** Uses the bulk calls through `member`, and returns how many txns the recursive delete took. */
async function exercise({ address }: ProcessMember, base: string): Promise<number> {
  await using zk = await connect(address);
  // After this the client knows the operations, so that every createIfAbsent can use one.
  await zk.childrenPage("/");
  for (const path of [base, base, `${base}/gone`, `${base}/kept`]) await zk.createIfAbsent(path);
  await zk.multi(["a", "a/b", "c"].map((name) => op.create(`${base}/gone/${name}`)));
  const before = zk.lastZxid;
  await zk.deleteAll(`${base}/gone`);
  expect((await zk.childrenWithData(base)).children.map(({ name }) => name)).toEqual(["kept"]);
  return zk.lastZxid - before;
}

describe.each(APACHE_KINDS)("bulk operations in an ensemble with %s", (apache) => {
  it("are logged as txns that it can follow and recover, and are not sent to it when it leads", async () => {
    await using ensemble = await EnsembleProcesses.start({ members: ["menagerie", apache, "menagerie"] }, 3);
    expect(await exercise(ensemble.member(1), "/under-ours")).toBe(1);
    expect(await treeErrors(ensemble)).toEqual([]);
    await untilLogsAreEqual(ensemble);
    await ensemble.kill(1, 2, 3);
    // With equal logs the higher id wins, so Apache leads with what it has recovered.
    await ensemble.startMembers(1, 2);
    expect((await ensemble.leader()).sid).toBe(2);
    expect(await exercise(ensemble.member(1), "/under-apache")).toBeGreaterThan(1);
    await ensemble.startMembers(3);
    expect(await treeErrors(ensemble)).toEqual([]);
    expect(ensemble.member(2).log()).not.toMatch(/digests are not matching|First digest mismatch/i);
  });
});
