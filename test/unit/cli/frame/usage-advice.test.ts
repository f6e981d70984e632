import { expect, test } from "vitest";
import { runMenagerie } from "../../../support/cli/run-menagerie.ts";

test.each([
  ["get /a -server host:1", "(Did you mean --server?)"],
  ["server --data=x", "(Did you mean --data-dir?)"],
  ["ensemble --dir x", "(Did you mean --data-dir?)"],
  ["delete -r /a", "(Did you mean -R?)"],
  ["log x --from 0x1", "(Did you mean --since?)"],
  ["snapshot x --from 0x1", "(Did you mean --since?)"],
  ["get /a --sever host:1", "(Did you mean --server?)"],
  ["get -w /a", "Remove it, or see menagerie get --help."],
  ["get -r /a", "Remove it, or see menagerie get --help."],
  ["acl get -w /a", "Remove it, or see menagerie acl get --help."],
  ["set /a -Xmx1g", "If it is the data, write -- before it, after all options. See menagerie set --help."],
  [
    "create /a -----BEGIN",
    "If it is the data, write -- before it, after all options. See menagerie create --help.",
  ],
  ["ls /a /b", "Remove the surplus ones, or quote an argument that has spaces. See menagerie ls --help."],
  ["watch -- /a", "Write it before --, which begins your command."],
])("%s is answered with its next step", async (line, advice) => {
  const { code, err } = await runMenagerie(line.split(" "));
  expect(code).not.toBe(0);
  expect(err.split("\n")).toEqual([expect.stringMatching(/^error: /), advice, ""]);
});

test("the error has the step as JSON too", async () => {
  const { err } = await runMenagerie(["delete", "--json", "-r", "/a"]);
  expect(JSON.parse(err).error.message).toBe("error: unknown option '-r'\n(Did you mean -R?)");
});
