import { expect, test } from "vitest";
import { ignoreCode, isCode } from "../../../src/protocol/is-code.ts";

test("only the client's errors with one of the codes are ignored", async () => {
  const ignore = ignoreCode("NONODE", "NOAUTH");
  expect(ignore({ code: "NOAUTH", codeNumber: -102 })).toBeUndefined();
  for (const error of [{ code: "NOAUTH" }, { code: "NOTEMPTY", codeNumber: -111 }, "NOAUTH", null]) {
    expect(isCode(error, "NOAUTH")).toBe(false);
    await expect(Promise.reject(error).catch(ignore)).rejects.toBe(error);
  }
});
