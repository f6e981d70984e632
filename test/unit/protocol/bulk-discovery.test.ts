import { expect, test } from "vitest";
import { BULK_READS, decodeOffer, encodeOffer } from "../../../src/protocol/bulk-discovery.ts";

test("an offer lists its opcodes, and a reply without data offers none", () => {
  expect([...decodeOffer(encodeOffer(BULK_READS))]).toEqual(BULK_READS);
  expect(decodeOffer(null).size).toBe(0);
});
