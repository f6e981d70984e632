import { expect, test } from "vitest";
import { unpooledCopy } from "../../../src/base/unpooled-copy.ts";

test("a copy keeps only its own bytes alive", () => {
  expect(new Uint8Array(unpooledCopy(Buffer.of(1, 2, 3).subarray(1)).buffer)).toEqual(Uint8Array.of(2, 3));
});
