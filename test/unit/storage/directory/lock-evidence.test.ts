import { expect, test, vi } from "vitest";
import {
  type LockSystem,
  lockDirectory,
  respondingHolderOf,
} from "../../../../src/storage/directory/directory-lock.ts";
import { RecordedLog } from "../../../support/servers/test-server.ts";

const OTHER = "menagerie.lock.9.x";

/** A directory with one file of another process, about which the system knows only `evidence`. */
function systemWith(evidence: Partial<LockSystem>, name = OTHER) {
  const self = { pid: 1, startTicks: "", scope: "", host: "a", kernel: "" };
  return {
    self,
    uniqueSuffix: () => "x",
    list: async () => [name],
    read: async () => JSON.stringify({ ...self, pid: 9, device: "1" }),
    publish: async () => {},
    deviceOf: async () => "1",
    listen: async () => undefined,
    isListening: async () => undefined,
    startTicksOf: async () => undefined,
    heartbeat: () => () => {},
    modifiedAt: async () => 0,
    sleep: async () => {},
    ...evidence,
    remove: vi.fn(async () => {}),
  };
}

test.each([1, -1])("without ids of the kernel, an mtime that moves by %i proves life, once", async (step) => {
  let reads = 0;
  const system = systemWith({ isListening: async () => false, modifiedAt: async () => step * reads++ });
  await expect(lockDirectory(system, "/d", new RecordedLog())).rejects.toMatchObject({ code: "EBUSY" });
  expect(reads).toBe(2);
});

test.each<[string, Partial<LockSystem>]>([
  ["menagerie.alive.9.x", {}],
  [`${OTHER}.tmp`, {}],
  [OTHER, { read: async () => undefined, isListening: async () => true }],
])("%s of a process that starts or stops neither blocks nor is removed", async (name, evidence) => {
  const system = systemWith(evidence, name);
  await lockDirectory(system, "/d", new RecordedLog());
  expect(system.remove).not.toHaveBeenCalled();
});

test.each([
  [true, 9],
  [false, undefined],
  [undefined, undefined],
])("if listening is %s, the responding holder is %s", async (answer, pid) => {
  expect((await respondingHolderOf(systemWith({ isListening: async () => answer }), "/d"))?.pid).toBe(pid);
});
