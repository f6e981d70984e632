import { expect, test } from "vitest";
import { VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { type FileContent, StagedFiles } from "../../../../src/storage/directory/staged-files.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";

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
  expect(flushes).toEqual(["syncDirectory"]);
  expect(textOf(disk.reboot("lost"), "b")).toBe("10");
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

/** Holds the first disk operation of this kind. */
function holding(kind: string) {
  const held = new HeldCalls();
  const disk = newDisk(1, {
    delay: async (operation) => (operation === kind && held.count === 0 ? held.call() : undefined),
  });
  disk.put("/d/a", Buffer.from("0"));
  const textOf = (name: string) => Buffer.from(disk.get(`/d/${name}`)!).toString();
  return { files: new StagedFiles(disk, "/d"), disk, held, textOf };
}

test.each(["create", "write", "sync"])(
  "a prediction outlasts an earlier one with a slow %s",
  async (kind) => {
    const { files, held, textOf } = holding(kind);
    void files.stage(file("a", "1"));
    await nextTurn();
    void files.stage(file("a", "2"));
    expect(await hasSettled(files.settled())).toBe(false);
    await held.resolve(0);
    await files.settled();
    expect(textOf("safety.next.a")).toBe("2");
  },
);

test("a pending replacement does not publish the next prediction", async () => {
  const { files, held, textOf } = holding("rename");
  await hasSettled(files.replace([file("a", "1")]));
  await hasSettled(files.stage(file("a", "2")));
  await held.resolve(0);
  expect(textOf("a")).toBe("1");
});

test("a replacement fails only when all its writes have ended, and the next prediction succeeds", async () => {
  const { files, disk, held } = holding("sync");
  disk.inject({ operation: "write", path: /b$/, code: "EIO" });
  const replaced = files.replace([file("a", "1"), file("b", "1")]);
  expect(await hasSettled(replaced)).toBe(false);
  await held.resolve(0);
  await expect(replaced).rejects.toThrow("EIO");
  expect(await files.stage(file("a", "2"))).toBe(true);
});
