// A file is staged or replaced while an earlier disk operation is still running.
import { expect, test } from "vitest";
import { StagedFiles } from "../../../../src/storage/directory/staged-files.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";

const file = (name: string, text: string) => ({ name, bytes: Buffer.from(text) });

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
