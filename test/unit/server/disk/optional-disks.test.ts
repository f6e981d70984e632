import { expect, onTestFinished, test } from "vitest";
import type { Disk } from "../../../../src/base/ports.ts";
import { optionalDisksOf } from "../../../../src/server/disk/optional-disks.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";

const BYTES = Uint8Array.of(1);

/** Each call on this disk and its files is recorded, and stays pending. */
function slowDisk() {
  const held = new HeldCalls();
  // The process keeps one list of all running calls, which later tests would see.
  onTestFinished(async () => {
    for (let call = 0; call < held.count; call++) await held.resolve(call);
  });
  const calls: unknown[][] = [];
  const method =
    (name: unknown) =>
    (...args: unknown[]) => {
      calls.push([name, ...args]);
      return held.call().then(() => target);
    };
  const target: Disk = new Proxy(newDisk(), {
    get: (_, name) => (name === "then" ? undefined : method(name)),
  });
  return { held, calls, disks: optionalDisksOf(target) };
}

const invoke = (target: object, name: string, args: unknown[]): Promise<object> =>
  Reflect.get(target, name)(...args);

test.each([
  ...[
    "list",
    "makeDirectory",
    "size",
    "readFile",
    "openRead",
    "createDurable",
    "openWrite",
    "remove",
    "syncDirectory",
  ].map((name): [string, unknown[]] => [name, ["/a"]]),
  ["create", ["/a", 0o600]],
  ["rename", ["/a", "/b"]],
  ["link", ["/a", "/b"]],
])("%s waits for a thread, even one whose call fails, and keeps its arguments", async (name, args) => {
  const { held, calls, disks } = slowDisk();
  await hasSettled(disks.backups.list("/"));
  await hasSettled(invoke(disks.backups, name, args));
  expect(held.count).toBe(1);
  await held.reject(0, new Error("failed"));
  expect(calls[1]).toEqual([name, ...args]);
});

test.each(["create", "createDurable", "openWrite", "openRead"])(
  "the calls on a file from %s share that thread",
  async (open) => {
    const { held, calls, disks } = slowDisk();
    const opening = invoke(disks.backups, open, ["/a"]);
    await nextTurn();
    await held.resolve(0);
    const file = await opening;
    const methods =
      open === "openRead"
        ? { read: [BYTES, 7], close: [] }
        : { write: [BYTES, 7], sync: [], truncate: [3], close: [] };
    for (const [name, args] of Object.entries(methods)) await hasSettled(invoke(file, name, args));
    for (const [name, args] of Object.entries(methods)) {
      expect(calls.at(-1)).toEqual([name, ...args]);
      await held.resolve(held.count - 1);
    }
  },
);

test("each kind of work has its own threads", async () => {
  const { calls, disks } = slowDisk();
  for (const [work, disk] of Object.entries(disks)) for (let call = 0; call < 3; call++) void disk.list(work);
  await nextTurn();
  expect(calls.map(([, work]) => work).sort()).toEqual([
    "backups",
    "certificates",
    "history",
    "history",
    "listings",
  ]);
});
