import { expect, test } from "vitest";
import { auditLine } from "../../../src/admin/audit-log.ts";

test.each([
  ["", ""],
  ["a\r\n\tb", "a\\r\\n\\tb"],
  ["\0\x1f \x7f\x9fé", "\\x00\\x1f \\x7f\\x9fé"],
  ["\u2028\u2029", "\\u2028\\u2029"],
])("a user is written on one line (%#)", (user, text) => {
  expect(auditLine({ result: "success", operation: "endSession", user })).toBe(
    `user=${text}\toperation=endSession\tresult=success`,
  );
});
