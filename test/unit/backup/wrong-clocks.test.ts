import { describe, expect, test, vi } from "vitest";
import { modelOf } from "../../../sim/backup/changing-source.ts";
import { type BackupArchive, isReadable } from "../../../src/backup/backup-archive.ts";
import { damaged } from "../../../src/backup/backup-rejected-error.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import type { BackupPolicy } from "../../../src/backup/take-backup.ts";
import { decodeTxn, encodeTxn } from "../../../src/protocol/txn.ts";
import { type Zxid, zxidText } from "../../../src/protocol/zxid.ts";
import { clones, HOUR_MS, lastOf, purged, YEAR_MS } from "../../support/backup/clone-pair.ts";

const DAY_MS = 24 * HOUR_MS;
const START_MS = Date.parse("2030-01-31");

async function zxidAt(archive: BackupArchive, timeMs: number): Promise<Zxid> {
  return (await restoreBackup(archive, { timeMs })).position.zxid;
}

/** A source whose clock is `offsetMs` from the real one. Each step takes a real minute. */
async function serverWithClock() {
  const { archive, clock, take, original } = clones(0);
  const checkpoint = original.checkpoint.bind(original);
  // The stamps are part of the digest, so the source reports none.
  original.checkpoint = async () => ({ ...(await checkpoint()), digest: null });
  const time = { realMs: START_MS, offsetMs: 0 };
  const step = (): number => {
    time.realMs += 60_000;
    clock.nowMs = time.realMs + time.offsetMs;
    return clock.nowMs;
  };
  const write = () => {
    const written = lastOf(original.create(`/${original.written.length}`));
    const txn = decodeTxn(written.bytes);
    const timeMs = step();
    return Object.assign(written, {
      timeMs,
      bytes: encodeTxn({ ...txn, header: { ...txn.header, time: timeMs } }),
    });
  };
  const backUp = (policy: BackupPolicy = {}) => {
    step();
    return take(original, policy);
  };
  await backUp();
  return { archive, original, time, write, backUp };
}

describe.each([
  ["a year ahead", YEAR_MS],
  ["in 2000", Date.parse("2000-01-01") - START_MS],
])("after the clock was %s", (_, offsetMs) => {
  test.each(["no", "an incremental", "a full"])(
    "during %s backup, a time restores the last txn before it",
    async (kind) => {
      const { archive, time, write, backUp } = await serverWithClock();
      const right = [write(), write()];
      time.offsetMs = offsetMs;
      write();
      if (kind !== "no") await backUp({ isFull: kind === "a full" });
      write();
      time.offsetMs = 0;
      right.push(write(), write());
      await backUp();
      right.push(write());
      await backUp();
      // The second txn is followed by the jump, whose real time nothing records.
      for (const { zxid, timeMs, model } of right.toSpliced(1, 1)) {
        const { database, position } = await restoreBackup(archive, { timeMs: timeMs + 1000 });
        expect([position, modelOf(database)]).toEqual([{ zxid, timeMs }, model]);
      }
      for (const timeMs of [START_MS - HOUR_MS, time.realMs + HOUR_MS])
        await expect(zxidAt(archive, timeMs)).rejects.toMatchObject({ kind: "out-of-range" });
    },
  );

  test("a time within a hole, or after the last backup, is rejected", async () => {
    const { archive, original, time, write, backUp } = await serverWithClock();
    time.offsetMs = offsetMs;
    write();
    await backUp();
    time.offsetMs = 0;
    write();
    await backUp();
    const lost = write();
    purged(original);
    await backUp();
    const kept = write();
    await backUp();
    for (const timeMs of [lost.timeMs, time.realMs + 1])
      await expect(zxidAt(archive, timeMs)).rejects.toMatchObject({ kind: "out-of-range" });
    expect(await zxidAt(archive, kept.timeMs)).toBe(kept.zxid);
  });

  test("the schedule keeps its period, and deletes what is older", async () => {
    const { archive, time, write, backUp } = await serverWithClock();
    const schedule = { keepCount: 3, fullIntervalMs: DAY_MS, intervalMs: HOUR_MS };
    const days: Zxid[] = [];
    for (let day = 1; day <= 12; day++) {
      time.realMs += DAY_MS;
      days.push(write().zxid);
      await backUp(schedule);
      for (const isWrong of day === 4 ? [true, false] : []) {
        time.offsetMs = isWrong ? offsetMs : 0;
        write();
        await backUp(schedule);
      }
      // A clock that is ahead deletes early, while it lasts.
      const isIntact = day >= 3 && (offsetMs < 0 || day < 4 || day > 6);
      if (isIntact) await restoreBackup(archive, { zxid: days.at(-3)! });
    }
    const fulls = (await archive.catalog()).filter(isReadable).filter(({ parent }) => parent === null);
    expect(fulls.map(({ to }) => to.zxid)).toEqual(days.slice(-3));
  });
});

test("a time that a running clock has passed twice is rejected with both zxids", async () => {
  const { archive, time, write, backUp } = await serverWithClock();
  const rounds = [];
  for (const offsetMs of [0, -5 * 60_000]) {
    time.offsetMs = offsetMs;
    rounds.push([write(), write(), write(), write()]);
    await backUp();
  }
  const [first, second] = rounds.map((round) => round[1]!);
  await expect(zxidAt(archive, first!.timeMs)).rejects.toMatchObject({
    kind: "out-of-range",
    message: expect.stringContaining(`after ${zxidText(first!.zxid)}, and after ${zxidText(second!.zxid)}`),
  });
});

test.each([false, true])(
  "a backup from a slightly slow clock does not hide the txns before it (full: %s)",
  async (isFull) => {
    const { archive, time, write, backUp } = await serverWithClock();
    const right = Array.from({ length: 10 }, write);
    time.offsetMs = -5 * 60_000;
    await backUp({ isFull });
    await backUp();
    time.offsetMs = 0;
    write();
    await backUp();
    for (const { zxid, timeMs } of right) expect(await zxidAt(archive, timeMs + 1000)).toBe(zxid);
  },
);

test("a time is found without reading distant backups, even if clocks differ by seconds", async () => {
  const { archive, time, write, backUp } = await serverWithClock();
  write();
  await backUp();
  time.offsetMs = -62_000;
  await backUp({ isFull: true });
  time.offsetMs = 0;
  const written = [];
  for (let series = 0; series < 20; series++) {
    written.push(write());
    await backUp({ isFull: true });
  }
  const read = vi.spyOn(archive, "read");
  expect(await zxidAt(archive, written[10]!.timeMs)).toBe(written[10]!.zxid);
  expect(read.mock.calls.length).toBeLessThan(8);
});

test("damage in the series before a time does not affect its restore", async () => {
  const { archive, write, backUp } = await serverWithClock();
  write();
  const last = write();
  const { added, checkpoint } = await backUp({ isFull: true });
  write();
  await backUp();
  const read = archive.read.bind(archive);
  vi.spyOn(archive, "read").mockImplementation((part, activity) => {
    if (part.name < added[0]!.name) throw damaged("broken", part.name, "a checksum is wrong");
    return read(part, activity);
  });
  for (const timeMs of [checkpoint.timeMs, checkpoint.timeMs + 1000])
    expect(await zxidAt(archive, timeMs)).toBe(last.zxid);
});
