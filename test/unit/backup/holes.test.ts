import { expect, test } from "vitest";
import type { ChangingSource } from "../../../sim/backup/changing-source.ts";
import type { Checkpoint } from "../../../src/backup/checkpoint.ts";
import { holesIn, isAccidental } from "../../../src/backup/holes.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { clones, lastOf, purged } from "../../support/backup/clone-pair.ts";

function reporting(source: ChangingSource, fields: Partial<Checkpoint>): ChangingSource {
  const checkpoint = source.checkpoint.bind(source);
  source.checkpoint = async () => ({ ...(await checkpoint()), ...fields });
  return source;
}

test("series that the log connects have no hole", async () => {
  const { archive, take, original } = clones(0);
  for (const isFull of [true, false, true, true]) await take(original.write(30), { isFull });
  expect((await take(original, { isFull: true })).holes).toEqual([]);
  expect(holesIn(await archive.catalog())).toEqual([]);
});

test("a member that has received a snapshot leaves a hole, and does not pass for a copy", async () => {
  const { archive, take, original: leader, clone: member } = clones(0);
  await take(leader.create("/a"), {});
  const { holes } = await take(purged(member.create("/a").create("/b")), {});
  const ends = [lastOf(leader).zxid, lastOf(member).zxid];
  expect(holes.map(({ before, after }) => [before.to.zxid, after.to.zxid])).toEqual([ends]);
  expect(holes.every(isAccidental)).toBe(true);
  for (const isFull of [false, true]) {
    await take(member.write(1), { isFull });
    const { choice } = await restoreBackup(archive);
    expect(choice).toContain("after a hole");
    expect(choice).not.toMatch(/copied|original/);
  }
});

test("the hole of a restore is no accident, and a later restore offers the earlier data", async () => {
  const { archive, take, original, clone } = clones(0);
  await take(original, {});
  const { holes } = await take(purged(reporting(clone, { restoreId: "1" }).create("/a")), {});
  expect(holes.map(isAccidental)).toEqual([false]);
  expect((await restoreBackup(archive)).choice).toContain("its original");
});

test("a later hole does not hide a copy", async () => {
  const { archive, take, original, clone, newSource } = clones(0);
  await take(original.create("/original"), {});
  await take(purged(clone.create("/a").create("/b")), {});
  await take(purged(newSource("3").create("/a").create("/b").create("/c")), {});
  expect((await restoreBackup(archive)).choice).toContain(
    `its original at ${zxidText(lastOf(original).zxid)} (`,
  );
});

test("a missing part ends its series, and deleted series are no accident", async () => {
  const { archive, take, original } = clones(0);
  const [full] = (await take(original, {})).added;
  const [lost] = (await take(original.create("/a"), {})).added;
  const [second] = (await take(original.create("/b"), { isFull: true })).added;
  await archive.store.remove([lost!.name]);
  expect(holesIn(await archive.catalog())).toMatchObject([{ before: full, after: second }]);
  await take(original, { isFull: true });
  await archive.store.remove([second!.name]);
  expect(holesIn(await archive.catalog()).map(isAccidental)).toEqual([false]);
});
