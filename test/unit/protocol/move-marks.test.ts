import { expect, it } from "vitest";
import { FRAME_HEADER_BYTES } from "../../../src/protocol/frame.ts";
import { encodeMoveProbe, hasMoveMarks } from "../../../src/protocol/move-wire.ts";

it("a connection that begins with a probe uses the extension, because a move may follow", () => {
  expect(hasMoveMarks(encodeMoveProbe().subarray(FRAME_HEADER_BYTES))).toBe(true);
});
