import { expect, it, onTestFinished, vi } from "vitest";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { SnapshotDecoder } from "../../../../src/storage/snapshot/snapshot-decoder.ts";
import { newDatabase } from "../../../support/data/tree.ts";

it("a large znode that arrives in small chunks is not copied again for each chunk", () => {
  const writer = new JuteWriter(1024);
  // No sessions, no ACLs, and the empty path of the root.
  for (const count of [0, 0, 0]) writer.writeInt(count);
  writer.writeBuffer(new Uint8Array(500_000));
  const bytes = writer.bytes();
  const decoder = new SnapshotDecoder(newDatabase(), { isBare: true });
  const allocate = vi.spyOn(Buffer, "allocUnsafe");
  onTestFinished(() => allocate.mockRestore());
  for (let at = 0; at < bytes.length; at += 5000) decoder.push(bytes.subarray(at, at + 5000));
  const allocatedBytes = allocate.mock.calls.reduce((sum, [size]) => sum + size, 0);
  expect(allocatedBytes).toBeGreaterThan(bytes.length / 2);
  expect(allocatedBytes).toBeLessThan(bytes.length * 8);
});
