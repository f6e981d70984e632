import { describe, expect, it } from "vitest";
import { shortLivedCopy, shortLivedWriter } from "../../../src/protocol/short-lived.ts";

describe("short-lived memory", () => {
  it("keeps every range intact, also when the output is much longer than expected", () => {
    const ranges = [0, 1, 1000, 8192, 8193, 200_000].flatMap((length) =>
      Array.from({ length: 20 }, (_, fill) => {
        const bytes = Buffer.alloc(length, fill);
        const writer = shortLivedWriter(10);
        const start = writer.length;
        writer.writeRaw(bytes);
        return { bytes, written: writer.range(start), copied: shortLivedCopy(bytes) };
      }),
    );
    for (const { bytes, written, copied } of ranges)
      expect([written.equals(bytes), copied.equals(bytes)]).toEqual([true, true]);
  });
});
