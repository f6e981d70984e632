import { expect, test } from "vitest";
import { ZooKeeperError } from "../../../src/base/misuse-error.ts";
import { reasonFor } from "../../../src/base/setting-problem.ts";
import { InvalidDataError } from "../../../src/base/values/invalid-data-error.ts";

test("an error names only the outermost call, and keeps its cause", () => {
  const error = new InvalidDataError("why", "/a", [], "cause");
  error.nameCall("get", "/a");
  error.nameCall("getMany", undefined);
  expect(error).toMatchObject({ message: "getMany: why", messageWithoutCall: "why", cause: "cause" });
});

test("instanceof takes any value, and tells an application's subclass apart", () => {
  class OwnError extends InvalidDataError {}
  const [plain, own] = [new InvalidDataError("", "/"), new OwnError("", "/")];
  const values: unknown[] = [null, undefined, "text", new Error(), plain, own];
  expect(values.filter((value) => value instanceof ZooKeeperError)).toEqual([plain, own]);
  expect(values.filter((value) => value instanceof OwnError)).toEqual([own]);
});

test.each([
  [true, "split it"],
  [false, "store less"],
])("a request that is too large (a multi: %s) gets the advice to %s", (isMulti, advice) => {
  expect(reasonFor({ code: "REQUEST_TOO_LARGE", request: "it", isMulti, limitBytes: 1 }).message).toContain(
    advice,
  );
});
