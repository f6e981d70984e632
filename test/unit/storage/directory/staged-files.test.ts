import { expect, test } from "vitest";
import { VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { type FileContent, StagedFiles } from "../../../../src/storage/directory/staged-files.ts";

const file = (name: string, text: string): FileContent => ({ name, bytes: Buffer.from(text) });
const textOf = (disk: VirtualDisk, name: string): string => Buffer.from(disk.get(`/d/${name}`)!).toString();

function setUp(seed = 1): { disk: VirtualDisk; files: StagedFiles; flushes: string[] } {
  const flushes: string[] = [];
  const disk = new VirtualDisk({
    rng: createPrng(seed),
    delay: async (operation) => void (operation.startsWith("sync") && flushes.push(operation)),
  });
  for (const name of ["a", "b"]) disk.put(`/d/${name}`, Buffer.from("9"));
  return { disk, files: new StagedFiles(disk, "/d"), flushes };
}

test("staged files are replaced with one flush, and not before", async () => {
  const { disk, files, flushes } = setUp();
  const next = [file("a", "10"), file("b", "10")];
  for (const each of next) await files.stage(each);
  expect(textOf(disk, "a")).toBe("9");
  flushes.length = 0;
  await files.replace(next);
  expect([flushes, textOf(disk.reboot("lost"), "b")]).toEqual([["syncDirectory"], "10"]);
});

test.each<[string, (disk: VirtualDisk, files: StagedFiles) => unknown]>([
  ["was mispredicted", (_disk, files) => void files.stage(file("a", "11"))],
  ["was deleted", (disk) => disk.remove("/d/safety.next.a")],
  ["was changed", (disk) => disk.put("/d/safety.next.a", Buffer.from("3"))],
  [
    "could not be flushed",
    (disk, files) => {
      disk.inject({ operation: "sync", code: "EIO", times: 1 });
      disk.inject({ operation: "remove", code: "EIO", times: 1 });
      return files.stage(file("a", "10"));
    },
  ],
])("a staged file that %s is written again", async (_name, fault) => {
  const { disk, files } = setUp();
  await files.stage(file("a", "10"));
  await fault(disk, files);
  await files.replace([file("a", "10")]);
  expect(textOf(disk.reboot("lost"), "a")).toBe("10");
});

test("a replacement reports a failed flush, and changes no file", async () => {
  const { disk, files } = setUp();
  disk.inject({ operation: "sync", path: /b$/, code: "EIO" });
  await expect(files.replace([file("a", "10"), file("b", "10")])).rejects.toThrow("EIO");
  expect([textOf(disk, "a"), textOf(disk, "b")]).toEqual(["9", "9"]);
});

test.each(["lost", "kept", "torn", "reordered"] as const)(
  "a power failure (%s) leaves whole files in order, also while the next content is staged",
  async (kind) => {
    for (let cutAt = 0, isCut = true; isCut; cutAt++) {
      const { disk, files } = setUp(cutAt);
      disk.cutPowerAt(cutAt);
      void files.stage(file("a", "10"));
      const allowed = files.replace([file("a", "10"), file("b", "10")]).then(
        () => ["10 10"],
        () => ["9 9", "10 9", "10 10"],
      );
      await files.stage(file("a", "11"));
      isCut = disk.isOff;
      const rebooted = disk.reboot(kind);
      expect(await allowed).toContain(`${textOf(rebooted, "a")} ${textOf(rebooted, "b")}`);
    }
  },
);
