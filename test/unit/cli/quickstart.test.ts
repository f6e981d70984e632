import { expect, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";

test.each([
  ["--port abc --admin-port 0", /^argument: --port=abc: For input string: "abc" .*\n$/],
  ["--port 0 --admin-port 70000", /^argument: --admin-port=70000: is out of range .*\n$/],
])("names the invalid option: %s", async (flags, message) => {
  const { code, err } = await runMenagerie(`server --quickstart --data-dir /none ${flags}`.split(" "));
  expect(code).toBe(2);
  expect(err).toMatch(message);
});
