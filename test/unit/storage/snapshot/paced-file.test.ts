import { expect, test, vi } from "vitest";
import { PacedFile } from "../../../../src/storage/snapshot/paced-file.ts";
import { nextTurn } from "../../../support/held-calls.ts";

const BYTES = Buffer.alloc(10);

/** A file that is flushed after every write, and whose flushes the test ends. */
function heldFlushes(pausesWrites: boolean) {
  const flushes: { resolve: () => void; reject: (error: Error) => void }[] = [];
  const write = vi.fn(async () => {});
  const sync = () => new Promise<void>((resolve, reject) => flushes.push({ resolve, reject }));
  const file = { write, sync, truncate: vi.fn(), close: vi.fn() };
  return { flushes, write, paced: new PacedFile(file, { afterBytes: BYTES.length, pausesWrites }) };
}

test("a flush that pauses writes holds back the next one", async () => {
  const { flushes, write, paced } = heldFlushes(true);
  await paced.write(BYTES);
  const second = paced.write(BYTES);
  await nextTurn();
  expect(write).toHaveBeenCalledOnce();
  flushes[0]!.resolve();
  await second;
  expect(write).toHaveBeenCalledTimes(2);
});

test("writes continue during a background flush, and the end waits for it", async () => {
  const { flushes, paced } = heldFlushes(false);
  for (const _ of [1, 2, 3]) await paced.write(BYTES);
  const finished = vi.fn();
  void paced.finish().then(finished);
  await nextTurn();
  expect(flushes).toHaveLength(1);
  expect(finished).not.toHaveBeenCalled();
  flushes[0]!.resolve();
  await nextTurn();
  expect(finished).toHaveBeenCalledWith(30);
});

test("a failed background flush fails the file, and no later flush hides it", async () => {
  const { flushes, paced } = heldFlushes(false);
  await paced.write(BYTES);
  await nextTurn();
  flushes[0]!.reject(new Error("EIO"));
  await nextTurn();
  await paced.write(BYTES);
  await nextTurn();
  flushes[1]?.resolve();
  await expect(paced.finish()).rejects.toThrow("EIO");
});

test("a failed write is reported only after the background flush, because the file is closed next", async () => {
  const { flushes, write, paced } = heldFlushes(false);
  await paced.write(BYTES);
  write.mockRejectedValueOnce(new Error("ENOSPC"));
  await paced.write(BYTES);
  const failed = vi.fn();
  void paced.finish().catch(failed);
  await nextTurn();
  expect(failed).not.toHaveBeenCalled();
  flushes[0]!.resolve();
  await nextTurn();
  expect(failed).toHaveBeenCalledWith(new Error("ENOSPC"));
});
