import { expect, test } from "vitest";
import { matchesPath } from "../../../../dashboard-ui/values/path-filter.ts";

const PATHS = ["/app/orders", "/app/orders/1", "/app/orders-old", "/other/app/orders"];

test.each([
  ["/app/orders", PATHS.slice(0, 2)],
  [" /app/orders/ ", PATHS.slice(0, 2)],
  ["/", PATHS],
  ["", PATHS],
  ["App/orders", PATHS],
  ["-old", ["/app/orders-old"]],
])("the filter %j selects %j", (filter, expected) => {
  expect(PATHS.filter((path) => matchesPath(path, filter))).toEqual(expected);
});
