import { expect, test } from "vitest";
import { valuePreviewOf } from "../../../src/admin/value-preview.ts";

test.each([0, 1, 256, 257])("a preview of %i bytes has their length and at most 256 of them", (length) => {
  const data = Buffer.alloc(length, 0xfe);
  expect(valuePreviewOf(data)).toEqual({ start: data.toString("base64", 0, 256), length });
});

test("null data has no preview", () => {
  expect(valuePreviewOf(null)).toBeUndefined();
});
