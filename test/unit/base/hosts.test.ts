import { expect, test } from "vitest";
import { isLoopback } from "../../../src/base/hosts.ts";

test("only the spellings of this machine are loopback", () => {
  const own = ["LocalHost", "127.1.2.3", "::1", "0:0:0:0:0:0:0:1", "::ffff:127.0.0.1"];
  expect(
    [...own, "localhost.test", "127.0.0.1.test", "fe80::1", "::", "::11", "0.0.0.0"].filter(isLoopback),
  ).toEqual(own);
});
