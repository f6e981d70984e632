import { expect, onTestFinished, test, vi } from "vitest";
import { writeFromPage } from "../../../../src/dashboard/shared/page-import.ts";
import { MARKER_INTERVAL_MS } from "../../../../src/protocol/operation-marker.ts";
import { NEVER_ABORTED } from "../../../support/clients/action-world.ts";

test.each([
  ["/", "begin write write progress write write end"],
  [null, "begin write write write write"],
])(
  "an import anchored at %s marks its progress by the clock, and outlasts lost markers",
  async (anchor, expected) => {
    let nowMs = 0;
    const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
    onTestFinished(() => clock.mockRestore());
    const calls: string[] = [];
    async function call(name: string, { marker }: { marker?: string }) {
      calls.push(marker ?? name.replace("import", "").toLowerCase());
      if (marker) throw new Error("lost");
      nowMs += MARKER_INTERVAL_MS / 2;
      return { since: "0x1", anchor };
    }
    const writes = [1, 2, 3, 4].map((depth) => ({ path: "/a".repeat(depth), data: "" }));
    await writeFromPage(
      vi.fn().mockImplementation(call),
      "/a",
      {
        counts: { created: 4, updated: 0, unchanged: 0, kept: 0 },
        writes,
        raises: [],
        warnings: [],
        expected: [],
      },
      {
        signal: NEVER_ABORTED,
      },
    );
    expect(calls.join(" ")).toBe(expected);
  },
);
