import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { GroupCommit } from "../../../bench/ceiling/group-commit.ts";

it("the bare server replies to a request only after the disk write that contains it", async () => {
  const writes: { bytes: Buffer; done: () => void }[] = [];
  const log = new GroupCommit((bytes, done) => writes.push({ bytes, done }));
  let answered = "";
  const request = (text: string): void => {
    log.append(Buffer.from(text));
    log.whenDurable(() => (answered += text));
  };
  request("a");
  request("b");
  await nextTurn();
  request("c");
  await nextTurn();
  expect([writes.length, String(writes[0]!.bytes), answered]).toEqual([1, "ab", ""]);
  writes[0]!.done();
  await nextTurn();
  expect([String(writes[1]!.bytes), answered]).toEqual(["c", "ab"]);
  writes[1]!.done();
  expect(answered).toBe("abc");
});
