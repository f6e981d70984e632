// The small files of a data directory.
import { deepStrictEqual, ok } from "node:assert";
import { DiskError } from "../../../src/base/ports.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { holderOf, type LockSystem, lockDirectory } from "../../../src/storage/directory/directory-lock.ts";
import { EpochFiles } from "../../../src/storage/directory/epoch-files.ts";
import { openEpochs } from "../../../src/storage/directory/epoch-rules.ts";
import { StartRejectedError } from "../../../src/storage/start-rejected-error.ts";
import { newDisk } from "../../../test/support/data/storage.ts";
import { joinRecords, splitRecords, type Target, texts } from "../target.ts";

/** `acceptedEpoch` and `currentEpoch`. A second start must find the epochs that the first one has accepted. */
export function epochFiles(): Target {
  const saved = [Buffer.from("\ufeff12\r\n"), Buffer.from("\ufeff1\n")];
  return {
    seeds: [texts("7", "7"), texts("1000", "3 damaged"), texts("2"), saved].map(joinRecords),
    rejections: [StartRejectedError],
    async read(input) {
      const [accepted, current] = splitRecords(input);
      const disk = newDisk();
      disk.put("/data/acceptedEpoch", accepted!);
      if (current !== undefined) disk.put("/data/currentEpoch", current);
      const files = new EpochFiles(disk, "/data");
      const open = () => openEpochs(files, "/data", makeZxid(2, 1));
      await files.isFenced();
      const epochs = await open();
      ok(epochs.accepted >= epochs.current && epochs.current >= 2, "the epochs are out of order");
      deepStrictEqual(await open().catch(String), epochs);
    },
  };
}

const SELF = { pid: 1, startTicks: "10", scope: "boot pids", host: "here", kernel: "boot" };

/** A system with one lock held by another process, without a heartbeat. No process is looked up, and no time passes. */
function systemWith(lockFile: string, isListening: boolean | undefined): LockSystem {
  return {
    self: SELF,
    uniqueSuffix: () => "own",
    list: async () => ["menagerie.lock.2.other"],
    read: async () => lockFile,
    async publish() {},
    async remove() {},
    deviceOf: async () => "5",
    listen: async () => undefined,
    isListening: async () => isListening,
    startTicksOf: async (pid) => (pid === SELF.pid ? SELF.startTicks : undefined),
    heartbeat: () => () => {},
    modifiedAt: async () => 0,
    async sleep() {},
  };
}

/**
 * The lock file of another process. Whatever it contains, a process that responds on its socket keeps the directory.
 */
export function lockFiles(): Target {
  const other = { ...SELF, pid: 2, device: "5", isHeld: true };
  return {
    seeds: texts(JSON.stringify(other), JSON.stringify({ pid: 3, host: "there" })),
    async read(input) {
      for (const isListening of [true, false, undefined]) {
        const system = systemWith(input.toString(), isListening);
        await holderOf(system, "/data");
        try {
          await lockDirectory(system, "/data", { info() {} });
          ok(isListening !== true, "the directory was taken from a live process");
        } catch (error) {
          if (!(error instanceof DiskError && error.code === "EBUSY")) throw error;
        }
      }
    },
  };
}
