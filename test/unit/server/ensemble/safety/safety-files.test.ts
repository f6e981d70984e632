import { describe, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../../sim/virtual/virtual-clock.ts";
import type { Disk } from "../../../../../src/base/ports.ts";
import { EpochStore } from "../../../../../src/server/ensemble/epoch-store.ts";
import { CommitRecorder } from "../../../../../src/server/ensemble/safety/commit-recorder.ts";
import { SafetyFiles } from "../../../../../src/server/ensemble/safety/safety-files.ts";
import { SILENT_LOG } from "../../../../../src/server/start-server.ts";
import { EpochFiles } from "../../../../../src/storage/directory/epoch-files.ts";
import { recordedCommit } from "../../../../../src/storage/directory/safety-record.ts";
import { membershipOf } from "../../../../support/core/membership.ts";
import { newDisk, zx } from "../../../../support/data/storage.ts";
import { override } from "../../../../support/override.ts";
import { newPeer, newPorts } from "../../../../support/servers/server-parts.ts";

const LINEAGE = {
  epochs: [1, 2, 4].map((epoch) => ({ epoch, base: zx(0), id: epoch, isUnverified: false })),
  joined: [1],
};
const filesOf = (disk: Disk, ids = [1, 2, 3]) =>
  new SafetyFiles(disk, "/data", SILENT_LOG, { sid: 2, members: membershipOf(ids) });

describe("the lineage that server 2 of three has stored", () => {
  function stored() {
    const disk = newDisk();
    const { name, bytes } = filesOf(disk).lineageFile(LINEAGE, membershipOf([1, 2, 3]));
    disk.put(`/data/${name}`, bytes);
    return disk;
  }

  test.each([
    [4, 4, [1, 2, 4]],
    [2, 4, [1, 2, 4]],
    [2, 2, [1, 2]],
    [3, 3, []],
    [5, 5, []],
    [0, 4, []],
  ])("with currentEpoch %i and acceptedEpoch %i has the epochs %j", async (current, accepted, expected) => {
    const { lineage } = await filesOf(stored()).read({ current, accepted });
    expect(lineage.epochs.map(({ epoch }) => epoch)).toEqual(expected);
  });

  test.each([
    [[2, 3, 4], "member", true],
    [[2, 4, 5], "member", false],
    [[1, 3, 4], "non-member", false],
  ])("counts among the servers %j as that of a %s (native: %s)", async (ids, provenance, isNative) => {
    expect(await filesOf(stored(), ids).read({ current: 4, accepted: 4 })).toMatchObject({
      provenance,
      isNative,
    });
  });
});

test("the stored epochs are those of the leader, whichever were prepared for the election", async () => {
  const disk = newDisk();
  disk.put("/data/safety.standalone", Buffer.of(1));
  const peer = newPeer({
    acceptedEpoch: 0,
    lineage: { latest: LINEAGE },
    view: { committed: membershipOf([1, 2, 3]) },
    promises: {},
  });
  const store = new EpochStore(disk, "/data", filesOf(disk), peer);
  const durable = async () => {
    const files = new EpochFiles(disk, "/data");
    return [await files.readAccepted(), await files.readCurrent()];
  };
  let previous: number | undefined;
  for (const epoch of [1, 2, 4]) {
    store.candidateSeen(7);
    override(peer, { acceptedEpoch: epoch });
    await store.store({ accepted: epoch });
    expect(await durable()).toEqual([epoch, previous]);
    expect(disk.paths().includes("/data/safety.standalone")).toBe(epoch === 1);
    void store.probe();
    await store.store({ current: epoch, lineage: { ...LINEAGE, joined: [epoch] } });
    expect(await durable()).toEqual([epoch, epoch]);
    expect((await filesOf(disk).read({ current: epoch, accepted: epoch })).lineage.joined).toEqual([epoch]);
    previous = epoch;
  }
  await store.settled();
});

describe("the commit record", () => {
  async function recording() {
    const [disk, timer] = [newDisk(), new VirtualClock()];
    await disk.makeDirectory("/data");
    await disk.syncDirectory("/");
    const recorder = new CommitRecorder(newPorts({ disk, timer, log: SILENT_LOG }), "/data", {
      committed: zx(0),
    });
    const commit = async (from: number, through: number) => {
      for (let zxid = from; zxid <= through; zxid++) {
        recorder.record({ committed: zx(zxid) });
        await timer.advance(100);
      }
    };
    return {
      disk,
      timer,
      recorder,
      commit,
      afterPowerFailure: () => recordedCommit(disk.reboot("lost"), "/data"),
    };
  }

  test("is at most a second behind under constant load", async () => {
    const { commit, afterPowerFailure } = await recording();
    await commit(1, 35);
    expect(await afterPowerFailure()).toBeGreaterThanOrEqual(25);
  });

  test.each(["pause", "stop"])("is durable after a %s", async (end) => {
    const { commit, afterPowerFailure, recorder, timer } = await recording();
    await commit(1, 3);
    recorder.record({ committed: zx(4) });
    await (end === "stop" ? recorder.stop() : timer.advance(200));
    expect(await afterPowerFailure()).toBe(4);
  });

  test.each(["rename", "openWrite"] as const)("is written again after a failed %s", async (call) => {
    const { commit, disk } = await recording();
    vi.spyOn(disk, call).mockRejectedValueOnce(new Error("the disk is full"));
    await commit(1, 3);
    expect(await recordedCommit(disk, "/data")).toBe(3);
  });
});
