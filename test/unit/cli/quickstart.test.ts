import { expect, test } from "vitest";
import { server } from "../../../src/cli/commands/server.ts";

test.each([
  [{ port: "abc" }, /^argument: --port=abc: For input string: "abc" .*\n$/],
  [{ adminPort: "70000" }, /^argument: --admin-port=70000: is out of range .*\n$/],
])("names the invalid option: %j", async (options, message) => {
  let reported = "";
  const output = { out: () => undefined, err: (text: string) => void (reported += text) };
  const provided = {
    quickstart: true,
    data: "/none",
    port: "0",
    adminPort: "0",
    define: [],
    ...options,
  } as const;
  expect(await server([], provided, {}, output)).toBe(2);
  expect(reported).toMatch(message);
});
