import { expect, test } from "vitest";
import { NO_QUOTA, parseQuota } from "../../../src/protocol/quota-text.ts";

test.each([
  ["count=0,", { count: 0 }],
  ["count=,bytes=+5000000000=;other=1;byteHardLimit=0;", { bytes: 5e9, byteHardLimit: 0 }],
  ["count", undefined],
  ["count=1.5", undefined],
])("the quota %s means %j", (text, limits) => {
  expect(parseQuota(Buffer.from(text))).toEqual(limits && { ...NO_QUOTA, ...limits });
});
